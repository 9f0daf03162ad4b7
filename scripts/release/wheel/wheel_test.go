package main

import "testing"

func TestGoVersionIsConvertedToPEP440(t *testing.T) {
	for version, want := range map[string]string{
		"v1.2.3":                                     "1.2.3",
		"v1.2.3-rc.1":                                "1.2.3rc1",
		"v1.2.3-beta2":                               "1.2.3b2",
		"v1.2.3-Nightly-7":                           "1.2.3.dev0+nightly.7",
		"v0.0.0-20270102030405-012345678901":         "0.0.0.dev20270102030405+g012345678901",
		"v1.2.4-0.20270102030405-abcdef012345":       "1.2.4.dev20270102030405+gabcdef012345",
		"v1.2.3-rc.10.0.20270102030405-abcdef012345": "1.2.3rc10.post0.dev20270102030405+gabcdef012345",
		"1.2": "",
	} {
		if got, err := pythonVersion(version); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v, want %q", version, got, err, want)
		}
	}
}

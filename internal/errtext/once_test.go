package errtext

import "testing"

func TestShortenedDialErrorDoesNotRepeatAddress(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"registry http://10.0.0.1:1: dial tcp 10.0.0.1:1: connect: connection refused": "registry http://10.0.0.1:1: connection refused",
		"registry https://a.example: dial tcp [::1]:443: i/o timeout":                  "registry https://a.example: [::1]:443: i/o timeout",
		"unix:a.sock: dial unix a.sock: connect: permission denied":                    "unix:a.sock: permission denied",
		"dial tcp a:1: connect: no; and dial tcp b:1: connect: no":                     "a:1: no; and b:1: no",
		"dial tcp: lookup a.example: no such host":                                     "dial tcp: lookup a.example: no such host",
	} {
		if got := ShortenDialErrors(text); got != want {
			t.Errorf("Once(%q) = %q, want %q", text, got, want)
		}
	}
}

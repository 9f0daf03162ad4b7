package operatorcmd

import "testing"

func TestCheckpointFlagAcceptsLineFromTrustFile(t *testing.T) {
	t.Parallel()
	const key = "xa.example/xa+01234567+AQ"
	for line, want := range map[string]string{
		key:                                   key,
		"log " + key:                          key,
		key + " https://xa.example":           key,
		"log " + key + " https://xa.example/": key,
		// A line with two keys is left intact and rejected later, so that neither key is silently dropped.
		key + " " + key: key + " " + key,
	} {
		if got := keyOfLogLine(line); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

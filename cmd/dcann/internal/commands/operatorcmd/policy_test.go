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
		key + " " + key:                       key + " " + key, // left intact and rejected later, so that no key is silently dropped
	} {
		if got := keyOfLogLine(line); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

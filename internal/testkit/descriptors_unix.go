//go:build unix

package testkit

import (
	"strings"
	"syscall"
	"testing"
)

// withoutDescriptors calls do() with the open file limit set to 0, and returns that call's error.
func withoutDescriptors(t *testing.T, do func() error) error {
	t.Helper()
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}); err != nil {
		t.Fatal(err)
	}

	defer func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
			t.Fatal(err)
		}
	}()
	return do()
}

// ExpectOpenFileLimitError calls operation() with the open file limit set to 0, so the test must not be parallel. It expects an
// error that says "too many open files". The error must not claim corruption, or advise discarding data.
func ExpectOpenFileLimitError(t *testing.T, operation func() error) {
	t.Helper()
	err := withoutDescriptors(t, operation)
	if err == nil || !strings.Contains(err.Error(), "too many open files") {
		t.Fatalf("got %v, want too many open files", err)
	}

	for _, word := range []string{"damaged", "reset", "restore", "remove", "delete", "away"} {
		if strings.Contains(err.Error(), word) {
			t.Errorf("got %q, want no %q for an error that may pass", err, word)
		}
	}
}

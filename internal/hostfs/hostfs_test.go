package hostfs

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

func TestOnlyFileInUseErrorsAreRetried(t *testing.T) {
	tests := map[string]struct {
		fault, want     error
		lasts, wantWait time.Duration
	}{
		"sharing violation": {fault: errSharingViolation, lasts: time.Second, wantWait: time.Second},
		"access denied":     {fault: errAccessDenied, lasts: time.Second, wantWait: time.Second},
		"stays in use":      {fault: errSharingViolation, lasts: time.Hour, want: errSharingViolation, wantWait: retryTimeout},
		"missing":           {fault: fs.ErrNotExist, lasts: time.Second, want: fs.ErrNotExist},
	}

	for name, tc := range tests {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := retryWhileInUse(func() error {
				if time.Since(began) < tc.lasts {
					return &os.LinkError{Op: "rename", Err: tc.fault}
				}
				return nil
			})

			waited := time.Since(began)
			if !errors.Is(err, tc.want) || (waited-tc.wantWait).Abs() > maxPause {
				t.Errorf("%s: got %v after %v, want %v after %v", name, err, waited, tc.want, tc.wantWait)
			}
		})
	}
}

func TestGlobMatchesLikeWindows(t *testing.T) {
	t.Chdir(t.TempDir())
	files := fstest.MapFS{"a.pdf": {}, "B.PDF": {}, "._a.pdf": {}, ".hidden.pdf": {}, "[1]/c.pdf": {}, "[1]/Thumbs.db": {}, "1/d.pdf": {}}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}

	for pattern, want := range map[string][]string{
		"*.pdf":   {"B.PDF", "a.pdf"},
		"a.pd?":   {"a.pdf"},
		".*":      {".hidden.pdf"},
		"[1]/*":   {"[1]/c.pdf"},
		"[1]*":    {"[1]"},
		"*/d.pdf": {"1/d.pdf"},
		"1/.":     {"1/."},
		"*.txt":   nil,
	} {
		if got := glob(pattern); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", pattern, got, want)
		}
	}
}

func TestInvalidWindowsFileNamesAreRejected(t *testing.T) {
	for name, want := range map[string]bool{"a b/.c.d": true, "a.": false, "a /b": false, "10:30": false, "why?": false} {
		if got := validOnWindows(name); got != want {
			t.Errorf("%q: got valid = %t, want %t", name, got, want)
		}
	}
}

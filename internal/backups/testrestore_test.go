package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/errtag"
)

func newTestRestore(dir string) *TestRestore {
	return &TestRestore{
		Env: quiet, Dir: dir, Log: slog.New(slog.DiscardHandler),
		Report: func(TestRestoreResult, string, time.Duration) error { return nil },
		free:   func(string) (uint64, error) { return DefaultMinFreeBytes, nil },
	}
}

// runTestRestore runs a test restore in dir, for a server whose data directory is "data". The restore is a fake that writes the
// file "copy". It returns "problem" as TestRestoreResult.Problem, and "failure" as its error. Either may be nil.
func runTestRestore(t *testing.T, dir, data string, problem, failure error) error {
	return newTestRestore(dir).Run(t.Context(), data, func(_ context.Context, dir string) (TestRestoreResult, error) {
		check(t, os.WriteFile(filepath.Join(dir, "copy"), nil, 0o600))
		return TestRestoreResult{Problem: problem}, failure
	})
}

// A test restore needs an empty directory that does not overlap the server's data, not even through a symlink.
func TestScratchDirectoryMustBeEmptyAndSeparate(t *testing.T) {
	data := t.TempDir()
	link := filepath.Join(t.TempDir(), "link")
	check(t, os.Symlink(data, link))
	file := fileWith(t, "precious")

	// Each value of --rehearse maps to a substring of the expected error.
	for dir, want := range map[string]string{"": "is empty", data: "overlaps", link + "/scratch": "overlaps",
		filepath.Dir(file): "is not empty", file: "not a directory"} {
		err := runTestRestore(t, dir, data, nil, io.ErrUnexpectedEOF)
		if !errors.As(err, new(errtag.UsageError)) || !strings.Contains(fmt.Sprint(err), want) || !exists(file) {
			t.Errorf("--rehearse %q: %v: expected a usage error with %q, and no change", dir, err, want)
		}
	}
}

// The free space falls below the minimum once the copy exists. The test restore must then stop, and remove the copy.
func TestTestRestoreStopsIfDiskIsNearlyFull(t *testing.T) {
	r := newTestRestore(t.TempDir())
	copied := filepath.Join(r.Dir, "copy")
	r.free = func(string) (uint64, error) {
		if exists(copied) {
			return DefaultMinFreeBytes - 1, nil
		}
		return DefaultMinFreeBytes, nil
	}

	err := r.Run(t.Context(), "", func(ctx context.Context, _ string) (TestRestoreResult, error) {
		check(t, os.WriteFile(copied, nil, 0o600))
		<-ctx.Done()
		return TestRestoreResult{}, ctx.Err()
	})
	if !strings.Contains(fmt.Sprint(err), "too full") || exists(copied) {
		t.Errorf("got %v: expected that the disk is too full, and no copy", err)
	}
}

func TestScratchCopyIsKeptOnlyIfRestoreFinishes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "scratch")
	damage := errors.New("damaged")
	if err := runTestRestore(t, dir, "", nil, damage); err != damage || exists(dir+"/copy") {
		t.Errorf("a failed restore gives %v: expected its error, and no copy", err)
	}
	if err := runTestRestore(t, dir, "", damage, nil); err != damage || !exists(dir+"/copy") {
		t.Errorf("a copy with a problem gives %v: expected that problem, and the copy", err)
	}
}

func TestTestRestoreRequiresRecentUsableBackup(t *testing.T) {
	now := time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		point   time.Time
		maxAge  time.Duration
		data    string
		failure error
		want    string // substring of the expected error; empty for success
	}{
		"recent":          {point: now.Add(-time.Hour)},
		"too old":         {point: now.Add(-61 * time.Minute), want: "is 1h1m0s old"},
		"a longer limit":  {point: now.Add(-61 * time.Minute), maxAge: 2 * time.Hour},
		"in the future":   {point: now.Add(time.Hour), want: "check the clocks"},
		"no copy":         {want: "no usable copy"},
		"a failure":       {failure: errors.New("damaged"), want: "damaged"},
		"beside a server": {point: now, data: filepath.Dir(fileWith(t, "state")), want: "has a server's data"},
	} {
		scratch := t.TempDir()
		metrics := filepath.Join(t.TempDir(), "rehearsal.prom")
		if test.data == "" { // simulate the copy that a killed test restore leaves behind
			check(t, os.MkdirAll(filepath.Join(scratch, unattendedDir, "copy", "state"), 0o700))
		}

		r := newTestRestore(scratch)
		r.Unattended = true
		r.Began = now
		r.MaxAge = test.maxAge
		r.MetricsFile = metrics

		err := r.Run(t.Context(), test.data, func(_ context.Context, dir string) (TestRestoreResult, error) {
			check(t, os.Mkdir(filepath.Join(dir, "state"), 0o700))
			return TestRestoreResult{RecoveryPoints: []RecoveryPoint{{DataName: "the registry", Time: test.point, MaxAge: time.Hour}}}, test.failure
		})
		err = r.WriteMetrics(t.Context(), "registry", err)

		success := `dcann_rehearsal_success{server="registry"} 0`
		if test.want == "" {
			check(t, err)
			success = `dcann_rehearsal_success{server="registry"} 1`
		}
		if text, _ := os.ReadFile(metrics); !strings.Contains(string(text), success) || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, and the metrics %q: expected %q and %s", name, err, text, test.want, success)
		}
		if left, _ := os.ReadDir(scratch); len(left) > 0 {
			t.Errorf("%s: it leaves %v: expected nothing", name, left)
		}
	}
}

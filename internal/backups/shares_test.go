package backups

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// A backup removes another backup's partial file only if the file has been idle for longer than abandonedAfter.
func TestOnlyAbandonedPartialFilesAreRemoved(t *testing.T) {
	dir := t.TempDir()

	// A fast clock on this machine must not make the files seem idle.
	clockAhead := &machine{t: t, data: t.TempDir(), dir: dir, timeline: ownTimeline, offset: 400 * day}

	for name, test := range map[string]struct {
		idle  time.Duration
		stays bool
	}{
		"running" + PartialFileInfix + "1":                  {stays: true},
		"waiting for its node" + PartialFileInfix + "1":     {idle: 11 * time.Hour, stays: true},
		"killed" + PartialFileInfix + "1":                   {idle: 13 * time.Hour},
		"of 0.21.0" + PartialFileInfix + "0123456789ab-9-1": {idle: day},
		"another program's file":                            {idle: day, stays: true},
	} {
		path := filepath.Join(dir, name)
		check(t, os.WriteFile(path, nil, 0o600))
		check(t, os.Chtimes(path, time.Time{}, time.Now().Add(-test.idle)))

		clockAhead.mustBackUp(1)
		if exists(path) != test.stays {
			t.Errorf("%s: the file exists: %t: expected %t", name, !test.stays, test.stays)
		}
	}
}

// racingDraft simulates a concurrent job that takes the first file name just before the commit.
type racingDraft struct {
	draft
	dir   string
	taken string
}

func (d *racingDraft) commit(name string) error {
	if d.taken == "" {
		d.taken = filepath.Join(d.dir, name)
		if err := os.WriteFile(d.taken, []byte("theirs"), 0o600); err != nil {
			return err
		}
	}
	return d.draft.commit(name)
}

func TestBackupIsSavedUnderAnotherNameIfNameIsTaken(t *testing.T) {
	dir := t.TempDir()
	j := job{store: newDirectory(quiet, dir, 0)}
	file, err := j.store.create(t.Context(), "backup", "", 0)
	check(t, err)
	defer file.discard()
	check(t, writeRows(file))

	racing := &racingDraft{draft: file, dir: dir}
	ours, _, err := j.commitUnderFreeName(t.Context(), racing, time.Now(), BackupMetadata{Series: "a"}, 0)
	check(t, err)

	for path, want := range map[string]string{racing.taken: "theirs", ours.Path(): "rows"} {
		if got, err := os.ReadFile(path); string(got) != want || racing.taken == ours.Path() {
			t.Errorf("%s has %q, %v: expected %q", path, got, err, want)
		}
	}
}

// If nobody reads its standard output, a backup must fail after stallLimit. After an interrupt, it must fail within cancelGrace.
func TestBackupTimesOutWhenStdoutIsNotRead(t *testing.T) {
	for interruptAfter, want := range map[time.Duration]time.Duration{day: stallLimit, time.Minute: time.Minute + cancelGrace} {
		testkit.RunInVirtualTime(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), interruptAfter)
			defer cancel()
			unread, stdout := io.Pipe()
			defer unread.Close()

			began := time.Now()
			output := Output{To: "-", Stdout: stdout}
			_, err := output.Save(ctx, sourceOf([]byte("rows"), Good, nil))
			if !strings.Contains(fmt.Sprint(err), "standard output has not responded") || time.Since(began) != want {
				t.Errorf("after %s: %v: expected an error after %s", time.Since(began), err, want)
			}
		})
	}
}

func TestBackupTimesOutWhenDirectoryHangs(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		output := Output{Env: quiet, Dir: t.TempDir()}
		j, err := output.newJob(sourceOf([]byte("rows"), Good, nil), 0)
		check(t, err)

		// One call hangs, as it would on a dead network share.
		_ = j.store.(*directory).disk.do(t.Context(), func() error {
			<-t.Context().Done()
			return os.ErrDeadlineExceeded
		})
		if _, err := j.saveInDir(t.Context()); !strings.Contains(fmt.Sprint(err), j.Dir+" has not responded") {
			t.Errorf("got %v: expected that the directory has not responded", err)
		}
	})
}

// Neither a starting server nor a restore from another location needs backup-dir. They must not wait long if that directory
// hangs.
func TestHungBackupDirectoryCausesOnlyBriefDelay(t *testing.T) {
	defer func() { readDir = os.ReadDir }()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		readDir = func(string) ([]os.DirEntry, error) {
			<-t.Context().Done()
			return nil, os.ErrDeadlineExceeded
		}

		began := time.Now()
		if _, err := ListFileNames(t.Context(), quiet, "share", ""); err == nil || time.Since(began) != startupWait {
			t.Errorf("a start got %v after %s: expected an error after %s", err, time.Since(began), startupWait)
		}

		for retry, want := range map[time.Duration]time.Duration{LongRetry: ShortRetry, 0: startupWait} {
			var said strings.Builder
			env := envWith(time.Now, &said).WithDefaultRetryPeriod(retry)
			choice := RestoreSelector{Input: &Input{Env: env}, Destination: "copies", BackupDir: "share"}
			began = time.Now()
			choice.ListExtraFilesInBackupDir(t.Context(), Catalog{})
			if time.Since(began) != want || !strings.Contains(said.String(), "share has not responded") {
				t.Errorf("a restore said %q after %s: expected a warning after %s", said.String(), time.Since(began), want)
			}
		}
	})
}

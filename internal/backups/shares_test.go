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

// An SMB share refuses writes through a descriptor that lacks the file's lock.
func TestWritingDescriptorHasTheLock(t *testing.T) {
	f, err := createPartial(t.TempDir(), "backup")
	check(t, err)
	defer f.discard()

	if !isLocked(f.file.Name()) {
		t.Error("another descriptor gets the lock: expected a refusal")
	}
	if err := tryLock(f.file); err != nil {
		t.Errorf("the writing descriptor does not have the lock: %v", err)
	}
}

// A backup removes another backup's partial file only if that is unlocked, and its writer is dead on this host or has been
// idle for long on another.
func TestOnlyAbandonedFilesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	scope, err := lockScope(dir)
	check(t, err)

	// The end of a name with a process ID that does not exist. scope identifies this host, and 0123456789ab another.
	const noProcess = "-999999999-1"

	// A fast clock on this machine must not make the files seem idle.
	clockAhead := &machine{t: t, data: t.TempDir(), dir: dir, timeline: ownTimeline, offset: 400 * day}

	for name, test := range map[string]struct {
		writer        string // the end of the partial file's name, which identifies the host and process that write it
		idle          time.Duration
		locked, stays bool
	}{
		"killed here":                   {writer: scope + noProcess},
		"about to be renamed":           {writer: fmt.Sprint(scope, "-", os.Getpid(), "-1"), stays: true},
		"in another container":          {writer: scope + noProcess, locked: true, stays: true},
		"running elsewhere":             {writer: "0123456789ab" + noProcess, idle: time.Hour, stays: true},
		"killed elsewhere":              {writer: "0123456789ab" + noProcess, idle: day},
		"paused elsewhere":              {writer: "0123456789ab" + noProcess, idle: day, locked: true, stays: true},
		"running in an earlier release": {writer: "1", stays: true},
	} {
		file, err := os.Create(filepath.Join(dir, name+Partial+test.writer))
		check(t, err)
		check(t, os.Chtimes(file.Name(), time.Time{}, time.Now().Add(-test.idle)))
		if test.locked {
			check(t, tryLock(file))
		}

		clockAhead.mustBackUp(1)
		if exists(file.Name()) != test.stays {
			t.Errorf("%s: the file exists: %t: expected %t", name, !test.stays, test.stays)
		}
		check(t, file.Close())
	}
}

// racingDraft lets another job take the first name just before its commit.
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

func TestCommitTakesAnotherNameAfterCollision(t *testing.T) {
	dir := t.TempDir()
	j := job{store: newDirectory(quiet, dir, 0)}
	file, err := j.store.create(t.Context(), "backup", "", 0)
	check(t, err)
	defer file.discard()
	check(t, writeRows(file))

	racing := &racingDraft{draft: file, dir: dir}
	ours, _, err := j.commitUnderFreeName(t.Context(), racing, time.Now(), Result{Series: "a"}, 0)
	check(t, err)

	for path, want := range map[string]string{racing.taken: "theirs", ours.Path(): "rows"} {
		if got, err := os.ReadFile(path); string(got) != want || racing.taken == ours.Path() {
			t.Errorf("%s has %q, %v: expected %q", path, got, err, want)
		}
	}
}

// If nobody reads its output, a backup must end: after stallLimit, or cancelGrace after an earlier interrupt.
func TestHungReaderEndsBackup(t *testing.T) {
	for interruptAfter, want := range map[time.Duration]time.Duration{day: stallLimit, time.Minute: time.Minute + cancelGrace} {
		testkit.Virtual(t, func(t *testing.T) {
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

func TestHungDirectoryEndsBackup(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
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

// A server's start, and a restore from other files, can both do without backup-dir.
func TestHungBackupDirDelaysOnlyBriefly(t *testing.T) {
	defer func() { readDir = os.ReadDir }()
	testkit.Virtual(t, func(t *testing.T) {
		readDir = func(string) ([]os.DirEntry, error) {
			<-t.Context().Done()
			return nil, os.ErrDeadlineExceeded
		}

		began := time.Now()
		if _, err := ListNames(t.Context(), quiet, "share", ""); err == nil || time.Since(began) != startupWait {
			t.Errorf("a start got %v after %s: expected an error after %s", err, time.Since(began), startupWait)
		}

		for retry, want := range map[time.Duration]time.Duration{LongRetry: shortRetry, 0: startupWait} {
			var said strings.Builder
			env := envWith(time.Now, &said).WithDefaultRetry(retry)
			choice := Choice{Input: &Input{Env: env}, Destination: "copies", BackupDir: "share"}
			began = time.Now()
			choice.ListBackupDir(t.Context(), Catalog{})
			if time.Since(began) != want || !strings.Contains(said.String(), "share has not responded") {
				t.Errorf("a restore said %q after %s: expected a warning after %s", said.String(), time.Since(began), want)
			}
		}
	})
}

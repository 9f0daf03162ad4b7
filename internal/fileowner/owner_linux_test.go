//go:build e2e

package fileowner_test

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
)

// These tests run a command as root in a directory of the service's user. The service must still be able to work there afterwards.

const nobody = 65534

var quiet = slog.New(slog.DiscardHandler)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serviceDir returns a directory owned by the user "nobody", which stands in for the service's user.
func serviceDir(t *testing.T) string {
	testkit.FailUnlessRoot(t)
	dir, err := os.MkdirTemp("", "dcann-owner-") // only root may enter the parent of t.TempDir
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	must(t, os.Chown(dir, nobody, nobody))
	return dir
}

// asService runs the callback with the file permissions of the user "nobody", on an OS thread that exits afterwards.
func asService(do func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		_, _, _ = syscall.RawSyscall(syscall.SYS_SETFSUID, nobody, 0, 0) // setfsuid does not report errors
		result <- do()
	}()
	return <-result
}

// The function publish locks a zone directory and writes its timestamp file, as the zone's keeper does.
func publish(dir, text string) error {
	unlock, err := federation.Dir(dir).Lock(0o755)
	if err != nil {
		return err
	}
	defer unlock()
	return federation.Dir(dir).Write(federation.File{Name: federation.TimestampFile, Text: []byte(text)})
}

func TestServiceUserCanPublishZoneAfterRootUsedDirectory(t *testing.T) {
	// Each value names a file that root has left behind. If the value is empty, root publishes the zone under a strict umask.
	for name, leftover := range map[string]string{
		"publish":                        "",
		"the lock of an earlier release": ".lock",
		"a crash":                        ".new",
	} {
		t.Run(name, func(t *testing.T) {
			dir := serviceDir(t)
			if leftover != "" {
				must(t, os.WriteFile(filepath.Join(dir, leftover), nil, 0o644))
			} else {
				before := syscall.Umask(0o077)
				err := publish(dir, "root's")
				syscall.Umask(before)
				must(t, err)
			}
			must(t, asService(func() error { return publish(dir, "the keeper's") }))
		})
	}
}

func TestErrorSuggestsChownIfLockIsUnreadable(t *testing.T) {
	dir := serviceDir(t)
	must(t, os.WriteFile(filepath.Join(dir, ".lock"), nil, 0o600))
	err := asService(func() error { return publish(dir, "the keeper's") })
	if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "chown -R nobody: "+dir) {
		t.Errorf("publish with root's unreadable lock: got %v, want a permission error that suggests chown", err)
	}
}

func TestServiceUserCanStartAfterRootUsedDirectory(t *testing.T) {
	dir := serviceDir(t)
	elsewhere := filepath.Join(t.TempDir(), "secret")
	old := filepath.Join(dir, "old.pem")
	made := filepath.Join(dir, "state", "file")

	start := func() error {
		lock, err := httpservice.LockDir(dir, quiet)
		if err == nil {
			err = lock.Release()
		}
		return err
	}

	must(t, asService(start))
	must(t, errors.Join(os.WriteFile(old, nil, 0o600), os.Chtimes(old, time.Time{}, time.Now().Add(-time.Hour))))

	// Root locks the directory. It creates a file there, and a symlink and a hard link to a file outside the directory.
	lock, err := httpservice.LockDir(dir, quiet)
	must(t, err)
	must(t, errors.Join(os.Mkdir(filepath.Dir(made), 0o700), os.WriteFile(made, nil, 0o600), os.WriteFile(elsewhere, nil, 0o600),
		os.Symlink(elsewhere, filepath.Join(dir, "soft")), os.Link(elsewhere, filepath.Join(dir, "hard"))))

	// While root holds the lock, the service cannot start. It would get the same error if root's process had been killed here.
	if err := asService(start); err == nil || !strings.Contains(err.Error(), "chown -R nobody: "+dir) {
		t.Errorf("while root has the directory: got %v, want an error that suggests chown", err)
	}

	// Releasing the lock chowns the new files to the service's user. Older files and the targets of links keep their owner.
	must(t, lock.Release())
	must(t, asService(func() error { return errors.Join(start(), os.WriteFile(made, nil, 0o600), os.Remove(made)) }))
	for _, path := range []string{old, elsewhere} {
		if info, err := os.Stat(path); err != nil || info.Sys().(*syscall.Stat_t).Uid != 0 {
			t.Errorf("%s: got %v, want it to stay root's", path, err)
		}
	}
}

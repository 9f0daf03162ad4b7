//go:build e2e && linux

package httpservice

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// A node accepts a root-owned data directory that the node's group can write to, but not another user's directory. A node that
// runs as root accepts any owner.
func TestLockDirChecksDirectoryOwner(t *testing.T) {
	t.Parallel()
	testkit.FailUnlessRoot(t)
	const node, other = 54321, 54322

	tests := []struct {
		what        string
		owner, user int
		mode        os.FileMode
		refused     string // expected error text; empty if LockDir succeeds
		warned      string
	}{
		{what: "a volume for a group", owner: 0, user: node, mode: os.ModeSetgid | 0o775, warned: "the group of the data directory"},
		{what: "root's, for everybody", owner: 0, user: node, mode: 0o777, refused: "chmod go-w"},
		{what: "another user's", owner: other, user: node, mode: 0o755, refused: "belongs to user 54322"},
		{what: "a user's, and the node is root", owner: other, user: 0, mode: 0o755, warned: "belongs to another user"},
	}

	for _, c := range tests {
		parent, err := os.MkdirTemp("", "dcann") // t.TempDir lies in a directory that only this user can enter
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { os.RemoveAll(parent) })

		dir := parent + "/data"
		err = errors.Join(os.Chmod(parent, 0o755), os.Mkdir(dir, 0o700), os.Chown(dir, c.owner, node), os.Chmod(dir, c.mode))
		if err != nil {
			t.Fatal(err)
		}
		var logged bytes.Buffer
		runAsUser(t, c.user, func() {
			l, err := LockDir(dir, slog.New(slog.NewTextHandler(&logged, nil)))
			switch {
			case c.refused == "" && err != nil:
				t.Errorf("%s: got %v, want success", c.what, err)
			case c.refused != "" && (!errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), c.refused)):
				t.Errorf("%s: got %v: expected to be told %q", c.what, err, c.refused)
			}
			if err == nil {
				_ = l.Release()
			}
		})

		if !strings.Contains(logged.String(), c.warned) {
			t.Errorf("%s: the log says %q, want %q", c.what, logged.String(), c.warned)
		}
	}
}

func TestLockDirRejectsDirectoryWithOtherUsersFiles(t *testing.T) {
	t.Parallel()
	testkit.FailUnlessRoot(t)
	dir := t.TempDir()
	theirs := filepath.Join(dir, "theirs")
	if err := errors.Join(os.WriteFile(theirs, nil, 0o600), os.Chown(theirs, 12345, 12345)); err != nil {
		t.Fatal(err)
	}
	expectSharedDirRefused(t, dir, 0o777)
}

// runAsUser runs f with the given user ID, and the same group ID. Linux tracks these IDs per thread, so f runs on its own OS
// thread, which exits afterwards.
func runAsUser(t *testing.T, user int, f func()) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		const unchanged = ^uintptr(0)
		for _, call := range []uintptr{syscall.SYS_SETRESGID, syscall.SYS_SETRESUID} {
			if _, _, errno := syscall.RawSyscall(call, unchanged, uintptr(user), unchanged); errno != 0 {
				t.Errorf("become user %d: %v", user, errno)
				return
			}
		}
		f()
	}()
	<-done
}

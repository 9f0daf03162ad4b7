package httpservice

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

func TestLockDirIsExclusive(t *testing.T) {
	t.Parallel()
	dir := t.TempDir() + "/new"
	first, err := LockDir(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	_, err = LockDir(dir, slog.New(slog.DiscardHandler))
	if !errors.Is(err, registry.Unavailable) || !strings.Contains(fmt.Sprint(err), fmt.Sprintf("process %d", os.Getpid())) || !strings.Contains(err.Error(), dir) {
		t.Errorf("second LockDir: got %v, want Unavailable with the process ID and the directory", err)
	}
	if err := first.Release(); err != nil {
		t.Fatal(err)
	}

	again, err := LockDir(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatalf("LockDir after Release: %v", err)
	}
	if err := again.Release(); err != nil {
		t.Fatal(err)
	}
}

func TestUncleanExitIsReportedOnlyIfLockWasNotReleased(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	lock := func(wantWarning bool) *DirLock {
		t.Helper()
		l, err := LockDir(dir, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}

		var log bytes.Buffer
		l.WarnIfLastShutdownUnclean(slog.New(slog.NewTextHandler(&log, nil)))
		if (log.Len() > 0) != wantWarning {
			t.Errorf("got the log %q, want a warning: %t", &log, wantWarning)
		}
		return l
	}

	os.WriteFile(dir+"/LOCK", []byte("123\n"), 0o600) // a lock file left by an earlier release
	lock(false).Release()
	lock(false).file.Close() // simulates a killed process
	lock(true).Release()
	lock(false).Release()
}

// With umask 002, for example, a new data directory is group-writable. LockDir must remove that permission.
func TestLockedDirectoryIsWritableOnlyByOwner(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for mode, want := range map[os.FileMode]os.FileMode{
		0o775:                 0o755,
		0o777:                 0o755,
		0o722:                 0o700,
		os.ModeSetgid | 0o770: os.ModeSetgid | 0o750,
	} {
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
		var logged bytes.Buffer
		l, err := LockDir(dir, slog.New(slog.NewTextHandler(&logged, nil)))
		if err != nil {
			t.Errorf("mode %v: %v", mode, err)
			continue
		}
		if err := l.Release(); err != nil {
			t.Errorf("Release: %v", err)
		}
		if info, err := os.Stat(dir); err != nil || info.Mode() != os.ModeDir|want || !strings.Contains(logged.String(), "level=WARN") {
			t.Errorf("mode %v became %v, %v, and the log says %q, want %v and a warning", mode, info.Mode(), err, logged.String(), want)
		}
	}
}

// LockDir rejects a shared directory such as /tmp and leaves its mode alone. Making it private would stop every other
// user from writing there.
func TestLockDirRejectsStickyDirectory(t *testing.T) {
	t.Parallel()
	expectSharedDirRefused(t, t.TempDir(), os.ModeSticky|0o777)
}

// expectSharedDirRefused sets the mode of dir, and checks that LockDir rejects dir and leaves the mode unchanged.
func expectSharedDirRefused(t *testing.T, dir string, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(dir, mode); err != nil {
		t.Fatal(err)
	}
	if _, err := LockDir(dir, slog.New(slog.DiscardHandler)); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "needs its own data directory") {
		t.Errorf("mode %v: got %v, want Invalid with the advice to use a directory of its own", mode, err)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode() != os.ModeDir|mode {
		t.Errorf("mode %v became %v, %v, want it unchanged", mode, info.Mode(), err)
	}
}

// The admin socket's directory may be group-writable, but not world-writable.
func TestListenAdminRejectsWorldWritableDirectory(t *testing.T) {
	t.Parallel()
	dir := testkit.SocketDir(t)

	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if l, err := ListenAdmin("unix:" + dir + "/s"); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "chmod o-w "+dir) {
		t.Errorf("world-writable directory: got %v, %v, want Invalid with the chmod command", l, err)
	}
	if err := os.Chmod(dir, 0o775); err != nil {
		t.Fatal(err)
	}

	l, err := ListenAdmin("unix:" + dir + "/s")
	if err != nil {
		t.Fatalf("group-writable directory: got %v, want success", err)
	}
	l.Close()
}

// A second node must not take over a running node's admin socket, but must replace a socket whose process has exited.
func TestListenAdminReplacesOnlyStaleSocket(t *testing.T) {
	t.Parallel()
	dir := testkit.SocketDir(t)

	address := "unix:" + dir + "/s"
	first, err := ListenAdmin(address)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ListenAdmin(address); !errors.Is(err, ErrAddressInUse) || !strings.Contains(err.Error(), address) {
		t.Errorf("socket in use: got %v, want ErrAddressInUse with the address", err)
	}

	first.(*net.UnixListener).SetUnlinkOnClose(false) // as after a crash
	first.Close()
	second, err := ListenAdmin(address)
	if err != nil {
		t.Fatalf("stale socket: got %v, want success", err)
	}
	second.Close()
}

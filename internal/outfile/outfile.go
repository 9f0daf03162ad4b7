// Package outfile writes the copies, backups, exports and downloads of commands. Each is written beside its target, synced
// and checked, and only then takes the name. So nothing good is replaced by something unchecked.
//
// The caller knows the format, and supplies the check. This package decides nothing about content.
package outfile

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/hostfs"
)

// Existing says what becomes of a file that has the target's name.
type Existing int

// The choices for an existing file.
const (
	Refuse   Existing = iota // it stays, and Commit fails with fs.ErrExist
	Replace                  // it is lost, and the new file takes its owner and mode
	Keep                     // it keeps its name, and the new file gets Verdict.Time in its own
	SetAside                 // it gets Verdict.Time in its name
)

// Verdict is the result of a check that a draft has passed.
type Verdict struct {
	Existing Existing
	Time     time.Time
}

// Check judges a finished draft, which it can read at path. After an error, no file changes.
type Check func(path string) (Verdict, error)

// Streamed is the Check for content that was verified while it was written. err is the result of that.
func Streamed(err error, existing Existing) Check {
	return func(string) (Verdict, error) { return Verdict{Existing: existing}, err }
}

// Draft is a file that does not have its name yet. It is not safe for concurrent use.
type Draft struct {
	file   *os.File
	target string
	failed error // the first failed write
}

// Begin creates a draft beside target, with mode 0600. The caller calls Discard. A crash leaves a file named .new-….
func Begin(target string) (*Draft, error) {
	file, err := os.OpenFile(beside(target), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return Adopt(file, target), nil
}

// Adopt makes a draft of an open file in the directory of target, for a caller that locks or resumes its drafts.
func Adopt(file *os.File, target string) *Draft { return &Draft{file: file, target: target} }

func beside(target string) string { return filepath.Join(filepath.Dir(target), ".new-"+rand.Text()) }

// Write appends to the draft. After a failure, Commit fails too.
func (d *Draft) Write(p []byte) (n int, _ error) {
	if d.failed == nil {
		n, d.failed = d.file.Write(p)
	}
	return n, d.failed
}

// Discard removes the draft. It does nothing after a successful Commit.
func (d *Draft) Discard() {
	d.file.Close()
	hostfs.Remove(d.file.Name())
}

// Commit syncs, closes and checks the draft, and gives it its name. With Keep or SetAside, it returns the name with the time.
func (d *Draft) Commit(check Check) (dated string, _ error) {
	d.inheritAccess(d.target)
	unsynced := d.file.Sync()
	verdict, err := d.finish(check, unsynced)
	if err != nil {
		return "", err
	}

	switch verdict.Existing {
	case Refuse:
		return "", RenameToNew(d.file.Name(), d.target)
	case Keep:
		return renameToDated(d.file.Name(), d.target, verdict.Time)
	case SetAside:
		if dated, err = renameToDated(d.target, d.target, verdict.Time); err != nil {
			return "", err
		}
	}
	return dated, durable.Rename(d.file.Name(), d.target)
}

// finish closes the draft, and decides whether it may get a name. unsynced is the error of its sync.
func (d *Draft) finish(check Check, unsynced error) (Verdict, error) {
	if err := errors.Join(d.failed, unsynced, d.file.Close()); err != nil {
		return Verdict{}, fmt.Errorf("write %s: %w", d.target, err)
	}
	return check(d.file.Name())
}

// Save writes content to target. content verifies itself: it must fail before its end if it is not whole.
func Save(target string, content io.Reader, existing Existing) error {
	d, err := Begin(target)
	if err != nil {
		return err
	}
	defer d.Discard()
	_, err = io.Copy(d, content)
	_, err = d.Commit(Streamed(err, existing))
	return err
}

// Rewrite replaces the content of an existing regular file, also through a symbolic link.
func Rewrite(path string, content []byte) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New(path + " is not a regular file")
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return err
	}
	return Save(path, bytes.NewReader(content), Replace)
}

// RenameToNew fails with fs.ErrExist if the name is taken. A hard link makes that atomic, where the file system has them.
func RenameToNew(from, to string) error {
	if os.Link(from, to) == nil {
		if err := durable.SyncDir(filepath.Dir(to)); err != nil {
			return err
		}
		return hostfs.Remove(from)
	}
	if _, err := os.Lstat(to); err == nil {
		return &fs.PathError{Op: "write", Path: to, Err: fs.ErrExist}
	}
	return durable.Rename(from, to)
}

// renameToDated gives a file a free name that is target with a time before its extension.
func renameToDated(from, target string, t time.Time) (string, error) {
	extension := filepath.Ext(target)
	stem := strings.TrimSuffix(target, extension) + t.UTC().Format(".20060102T150405Z")
	name := stem + extension
	for n := 2; ; n++ {
		if err := RenameToNew(from, name); !errors.Is(err, fs.ErrExist) {
			return name, err
		}
		name = fmt.Sprintf("%s-%d%s", stem, n, extension)
	}
}

// Package outfile writes the output files of commands: copies, backups, exports and downloads. The output goes to a temporary
// file beside its target. That file is renamed only after it has been synced and checked, so an unchecked file never replaces a
// good one.
//
// The caller knows the format, and supplies the check. This package never inspects the content.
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

// OverwritePolicy says what to do if the target file already exists.
type OverwritePolicy int

// The choices for an existing file.
const (
	Refuse   OverwritePolicy = iota // keep the old file; Commit fails with fs.ErrExist
	Replace                         // overwrite the old file; the new file inherits its owner and mode
	KeepBoth                        // keep the old file; add CheckResult.Time to the new file's name
	SetAside                        // rename the old file, adding CheckResult.Time to its name
)

// CheckResult is the result of a successful FileCheckFunc. It tells Commit what to do if the target already exists.
type CheckResult struct {
	Existing OverwritePolicy
	Time     time.Time
}

// FileCheckFunc validates the finished draft at path. If it returns an error, Commit changes no file.
type FileCheckFunc func(path string) (CheckResult, error)

// NewAlreadyVerifiedCheck returns a FileCheckFunc that does not read the file, and just returns ifExists and verifyErr. Use it
// for content that was verified while it was written.
func NewAlreadyVerifiedCheck(verifyErr error, ifExists OverwritePolicy) FileCheckFunc {
	return func(string) (CheckResult, error) { return CheckResult{Existing: ifExists}, verifyErr }
}

// PendingFile is a draft: a temporary file that Commit renames to its target. It is not safe for concurrent use.
type PendingFile struct {
	file   *os.File
	target string
	failed error // the first failed write
}

// NewPendingFile creates a draft beside target, with mode 0600. The caller must call Discard. A crash leaves a file named .new-….
func NewPendingFile(target string) (*PendingFile, error) {
	file, err := os.OpenFile(beside(target), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return NewPendingFileFrom(file, target), nil
}

// NewPendingFileFrom wraps an open file as a PendingFile. The file must be in the target's directory. NewPendingFileFrom is for
// callers that lock or resume the temporary file themselves.
func NewPendingFileFrom(file *os.File, target string) *PendingFile {
	return &PendingFile{file: file, target: target}
}

func beside(target string) string { return filepath.Join(filepath.Dir(target), ".new-"+rand.Text()) }

// Write appends to the draft. After a failure, Commit fails too.
func (d *PendingFile) Write(p []byte) (n int, _ error) {
	if d.failed == nil {
		n, d.failed = d.file.Write(p)
	}
	return n, d.failed
}

// Discard removes the draft. It does nothing after a successful Commit.
func (d *PendingFile) Discard() {
	d.file.Close()
	hostfs.Remove(d.file.Name())
}

// Commit syncs, closes and checks the draft, and renames it to its target. With KeepBoth, Commit returns the timestamped name of
// the new file. With SetAside, it returns the timestamped name of the old file.
func (d *PendingFile) Commit(check FileCheckFunc) (timestampedName string, _ error) {
	d.inheritAccess(d.target)
	unsynced := d.file.Sync()
	verdict, err := d.finish(check, unsynced)
	if err != nil {
		return "", err
	}

	switch verdict.Existing {
	case Refuse:
		return "", RenameNoReplace(d.file.Name(), d.target)
	case KeepBoth:
		return renameToDated(d.file.Name(), d.target, verdict.Time)
	case SetAside:
		if timestampedName, err = renameToDated(d.target, d.target, verdict.Time); err != nil {
			return "", err
		}
	}
	return timestampedName, durable.Rename(d.file.Name(), d.target)
}

// The method finish closes the draft, and then runs the "check" callback. It skips the check if a write or the close failed, or
// if "unsynced", the error from the caller's sync, is not nil.
func (d *PendingFile) finish(check FileCheckFunc, unsynced error) (CheckResult, error) {
	if err := errors.Join(d.failed, unsynced, d.file.Close()); err != nil {
		return CheckResult{}, fmt.Errorf("write %s: %w", d.target, err)
	}
	return check(d.file.Name())
}

// Save writes content to path. The content reader must verify its own data, and return an error instead of io.EOF if the data
// is incomplete.
func Save(path string, content io.Reader, ifExists OverwritePolicy) error {
	d, err := NewPendingFile(path)
	if err != nil {
		return err
	}
	defer d.Discard()
	_, err = io.Copy(d, content)
	_, err = d.Commit(NewAlreadyVerifiedCheck(err, ifExists))
	return err
}

// ReplaceContent replaces the content of an existing regular file. The path may be a symbolic link to the file.
func ReplaceContent(path string, content []byte) error {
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

// RenameNoReplace renames a file, but fails with fs.ErrExist if the new name exists. This is atomic if the file system supports
// hard links.
func RenameNoReplace(oldPath, newPath string) error {
	if os.Link(oldPath, newPath) == nil {
		if err := durable.SyncDir(filepath.Dir(newPath)); err != nil {
			return err
		}
		return hostfs.Remove(oldPath)
	}
	if _, err := os.Lstat(newPath); err == nil {
		return &fs.PathError{Op: "write", Path: newPath, Err: fs.ErrExist}
	}
	return durable.Rename(oldPath, newPath)
}

// renameToDated renames a file to target, with the time t inserted before the extension. It adds a counter if that name is taken.
func renameToDated(from, target string, t time.Time) (string, error) {
	extension := filepath.Ext(target)
	stem := strings.TrimSuffix(target, extension) + t.UTC().Format(".20060102T150405Z")
	name := stem + extension
	for n := 2; ; n++ {
		if err := RenameNoReplace(from, name); !errors.Is(err, fs.ErrExist) {
			return name, err
		}
		name = fmt.Sprintf("%s-%d%s", stem, n, extension)
	}
}

package federation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/gofrs/flock"
	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
)

// Source provides the files of the root zone, the signed list of all registries. The zone is a repository of The Update Framework
// (TUF). It has one signed metadata file for each TUF role. Its only TUF "target" is the list itself, countries.json. A Source
// need not be trusted, because all files are verified.
type Source interface {
	// Open opens a file. The error is fs.ErrNotExist only if the source reports that the file does not exist.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
}

// Names of the zone's timestamp file and of its only TUF target.
const (
	TimestampFile = "timestamp.json"
	Target        = "countries.json"
)

// RoleFile returns the file name of one version of a TUF role: root, targets or snapshot.
func RoleFile(tufRole string, version int64) string {
	return fmt.Sprintf("%d.%s.json", version, tufRole)
}

// TargetFile returns the published file name of a countries.json, given the SHA-256 hash of its content.
func TargetFile(contentSHA256 []byte) string { return fmt.Sprintf("%x.%s", contentSHA256, Target) }

// fileName matches the names of all files of a zone.
var fileName = regexp.MustCompile(`^(timestamp|[1-9][0-9]{0,18}\.(root|targets|snapshot)|[0-9a-f]{64}\.countries)\.json$`)

// MaxRole is the maximum size in bytes of a TUF role's file. It applies to every file except countries.json.
const MaxRole = 64 << 10

// Read returns the content of a file. The error's kind is Unverifiable if the file is too long, and Unavailable if it
// cannot be read.
func Read(ctx context.Context, source Source, fileName string) ([]byte, error) {
	return readAtMost(ctx, source, fileName, unknownLength)
}

// unknownLength is passed to readAtMost when no signed metadata gives the file's length.
const unknownLength = 0

// readAtMost is like Read, but also rejects a file that exceeds the given length. That length comes from signed metadata.
func readAtMost(ctx context.Context, from Source, name string, length int64) ([]byte, error) {
	limit := MaxRole
	if strings.HasSuffix(name, Target) {
		limit = MaxCountries
	}
	if length > 0 && length < int64(limit) {
		limit = int(length)
	}

	f, err := from.Open(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("%s is %w: %w", name, registry.Unavailable, err)
	}
	defer f.Close()

	text, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if err != nil {
		return nil, fmt.Errorf("%s is %w: %w", name, registry.Unavailable, err)
	}
	if len(text) > limit {
		return nil, unverifiable("%s is too long: expected at most %d bytes", name, limit)
	}
	return text, nil
}

// Dir is a directory with the files of a zone.
type Dir string

// Open implements Source. It opens only names that a zone's files can have, so the name may come from untrusted input.
func (d Dir) Open(_ context.Context, name string) (io.ReadCloser, error) {
	if !fileName.MatchString(name) {
		return nil, fs.ErrNotExist
	}
	return hostfs.Open(filepath.Join(string(d), name))
}

// Lock takes the directory's file lock, and blocks while another process holds it. It creates a missing directory with
// newDirMode.
func (d Dir) Lock(newDirMode fs.FileMode) (unlock func(), err error) {
	if err := durable.MakeDir(string(d), newDirMode); err != nil {
		return nil, err
	}

	path := filepath.Join(string(d), ".lock")
	lock, err := lockedfile.OpenFile(path, fileowner.LockFileOpenFlags, 0o666)
	if err == nil {
		fileowner.ChownToDirOwner(path) // in case the superuser has created the file
		return func() { _ = lock.Close() }, nil
	}

	// The lock file may belong to another user. It can still be locked through a read-only descriptor.
	if errors.Is(err, fs.ErrPermission) {
		readOnly := flock.New(path, flock.SetFlag(os.O_RDONLY))
		if readOnly.Lock() == nil {
			return func() { _ = readOnly.Close() }, nil
		}
	}
	return nil, fileowner.ExplainOpenError(path, err)
}

// File is the name and content of one file of the root zone.
type File struct {
	Name string
	Text []byte
}

// Write writes files durably and in order. It skips a file whose content is unchanged. The caller must hold the lock.
func (d Dir) Write(files ...File) error {
	for _, f := range files {
		old, _ := Read(context.Background(), d, f.Name)
		if bytes.Equal(old, f.Text) {
			continue
		}
		if err := durable.WriteFile(filepath.Join(string(d), f.Name), f.Text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func unverifiable(format string, args ...any) error {
	return registry.Errorf(registry.Unverifiable, format, args...)
}

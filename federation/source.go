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

	"github.com/dcann/dcann/internal/plumbing/owner"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
)

// Source has the files of a zone. It need not be trusted.
type Source interface {
	// Open returns a file. The error is fs.ErrNotExist only if the source says that it has none of this name.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
}

// The names of files.
const (
	TimestampFile = "timestamp.json"
	Target        = "countries.json"
)

// RoleFile returns the name of a version of root, targets or snapshot.
func RoleFile(role string, version int64) string { return fmt.Sprintf("%d.%s.json", version, role) }

// TargetFile returns the name of the countries.json with this SHA-256.
func TargetFile(sum []byte) string { return fmt.Sprintf("%x.%s", sum, Target) }

var fileName = regexp.MustCompile(`^(timestamp|[1-9][0-9]{0,18}\.(root|targets|snapshot)|[0-9a-f]{64}\.countries)\.json$`)

// MaxRole is the maximum size of any file but countries.json, in bytes.
const MaxRole = 64 << 10

// Read returns a whole file of a source. The error's kind is Unverifiable for one that is too long.
func Read(ctx context.Context, from Source, name string) ([]byte, error) {
	return readAtMost(ctx, from, name, 0)
}

// readAtMost is Read for a file whose length a signed file has stated. 0 means that none has.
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

// Open implements Source. It opens nothing but files of a zone, so name may come from a stranger.
func (d Dir) Open(_ context.Context, name string) (io.ReadCloser, error) {
	if !fileName.MatchString(name) {
		return nil, fs.ErrNotExist
	}
	return os.Open(filepath.Join(string(d), name))
}

// Lock waits until no other process writes to the directory. If that is missing, it is made with this mode.
func (d Dir) Lock(mode fs.FileMode) (unlock func(), err error) {
	if err := durable.MakeDir(string(d), mode); err != nil {
		return nil, err
	}
	path := filepath.Join(string(d), ".lock")
	lock, err := lockedfile.OpenFile(path, owner.LockFlags, 0o666)
	if err == nil {
		owner.Give(path)
		return func() { _ = lock.Close() }, nil
	}
	// The file of another user can be locked without the permission to write.
	if errors.Is(err, fs.ErrPermission) {
		readOnly := flock.New(path, flock.SetFlag(os.O_RDONLY))
		if readOnly.Lock() == nil {
			return func() { _ = readOnly.Close() }, nil
		}
	}
	return nil, owner.Explain(path, err)
}

// File is a file of a zone.
type File struct {
	Name string
	Text []byte
}

// Write durably writes files, in their order. The caller holds the lock.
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

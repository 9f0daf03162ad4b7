package backups

import (
	"context"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/s3"
)

// Input opens backup files for reading, and decrypts them.
type Input struct {
	Env
	Stdin    io.Reader
	KeyFiles []string // paths of age key files, for encrypted backups; "-" is Stdin
	// ReadKeyFile may prompt the user, so it is not called until a backup file is read.
	ReadKeyFile func(path string) ([]age.Identity, error)

	keys     []age.Identity // read from KeyFiles on first use
	warnedOf sync.Map       // the paths of the unencrypted files that have already caused a warning
	stores   []store        // opened by ListBackups
}

// Close closes the connections to buckets.
func (in *Input) Close() {
	for _, s := range in.stores {
		s.close()
	}
}

// Open opens the backup at a path or in a bucket, or standard input for "-". It reads the header of an encrypted backup, so a
// wrong identity fails before a restore has written anything. Reads fail once ctx is done. The caller closes the Reader.
func (in *Input) Open(ctx context.Context, pathOrURL string) (*Reader, error) {
	switch {
	case pathOrURL == "-" && slices.Contains(in.KeyFiles, "-"):
		return nil, Usagef("the backup and --identity cannot both come from standard input: name a file for one of them")
	case pathOrURL == "-":
		return in.openBackup(ctx, io.NopCloser(in.Stdin), 0)
	case s3.IsURL(pathOrURL):
		return in.openObject(ctx, pathOrURL)
	}

	file, err := os.Open(pathOrURL)
	if err != nil {
		return nil, Usagef("%w", err)
	}
	var size int64
	if info, err := file.Stat(); err == nil {
		size = info.Size()
	}
	return in.openBackup(ctx, file, size)
}

// ParentLocation returns the directory or bucket prefix that contains the file at the given location.
func ParentLocation(location string) string {
	if s3.IsURL(location) {
		return strings.TrimSuffix(location, path.Base(location))
	}
	return filepath.Dir(location)
}

func (in *Input) openObject(ctx context.Context, location string) (*Reader, error) {
	from, err := openBucket(in.Env, ParentLocation(location))
	if err != nil {
		return nil, err
	}

	name := path.Base(location)
	files, err := from.listOriginals(ctx, name)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 || files[0].Name != name {
		return nil, Usagef("%s has no such file: dcann backup list shows what it has", from.path(""))
	}

	saved, err := files[0].open(ctx)
	if err != nil {
		return nil, unreadableError{err}
	}
	return in.openBackup(ctx, saved, files[0].Size)
}

// ErrNotEncrypted means that a file's name ends in .age, but its content is plain. No job writes such a file.
var ErrNotEncrypted = errors.New("the file is not encrypted, although its name says so: check who has written it. " +
	"If it is yours, remove .age from its name")

// OpenCatalogFile is like Open, for a file from a Catalog. It returns ErrNotEncrypted if the file's name ends in .age but its
// content is not encrypted.
func (in *Input) OpenCatalogFile(ctx context.Context, f File) (*Reader, error) {
	saved, err := f.open(ctx)
	if err != nil {
		return nil, unreadableError{err}
	}
	r, err := in.newReader(ctx, saved, f.Size)
	if err != nil || r.encrypted {
		return r, err
	}

	if f.IsEncrypted() {
		r.Close()
		return nil, ErrNotEncrypted
	}
	in.warnOfPlainFile(f)
	return r, nil
}

// expectsEncrypted reports whether f should be encrypted, because it is in a bucket or because --identity was given.
func (in *Input) expectsEncrypted(f File) bool { return f.IsInBucket() || len(in.KeyFiles) > 0 }

// warnOfPlainFile warns once about an unencrypted file where encrypted ones are expected. Anyone with write access to the
// destination could have created it.
func (in *Input) warnOfPlainFile(f File) {
	if !in.expectsEncrypted(f) {
		return
	}
	if _, repeated := in.warnedOf.LoadOrStore(f.Path(), true); repeated {
		return
	}

	if f.IsInBucket() {
		in.Say("WARNING: %s is not encrypted, so no backup job has put it into the bucket: check who has", f.Path())
		return
	}
	in.Say("WARNING: %s is not encrypted, so the key of --identity was not tried: check who has written it", f.Path())
}

// sayWarnings prints a plan's warnings. It names each unencrypted file that the restore plans to use, and only counts the other
// unencrypted files. If the restore falls back to one of the counted files, OpenCatalogFile warns about that file.
func (in *Input) sayWarnings(p RestorePlan) {
	for _, warning := range p.Warnings {
		in.Say("WARNING: %s", warning)
	}
	if len(p.Backups) == 0 { // the planning has failed
		return
	}

	best := p.Backups[0]
	planned := map[string]bool{best.Path(): true}
	for _, f := range follow(best.Index, p.Changes) {
		planned[f.Path()] = true
	}

	var unused []File
	for _, f := range slices.Concat(FilesOf(p.Backups), FilesOf(p.Changes)) {
		switch {
		case f.IsEncrypted() || !in.expectsEncrypted(f):
		case planned[f.Path()]:
			in.warnOfPlainFile(f)
		default:
			unused = append(unused, f)
		}
	}
	if len(unused) > 0 {
		in.Say("WARNING: unencrypted files that the restore does not plan to use: %d, such as %s", len(unused), unused[0].Path())
	}
}

func (in *Input) openBackup(ctx context.Context, saved io.ReadCloser, size int64) (*Reader, error) {
	r, err := in.newReader(ctx, saved, size)
	if err != nil {
		return nil, err
	}

	if len(in.keys) > 0 && !r.encrypted {
		in.Say("WARNING: this file is not encrypted, so the key of --identity was not tried")
	}
	return r, nil
}

// Read opens a file, passes its decrypted content to the given function, and closes the file.
func (in *Input) Read(ctx context.Context, f File, readContent func(io.Reader) error) error {
	r, err := in.OpenCatalogFile(ctx, f)
	if err != nil {
		return err
	}

	defer r.Close()
	return r.UnderlyingReadError(readContent(r))
}

// CheckCanDecrypt checks that the keys from --identity, if any, can decrypt a file. It reads only the start of the file.
func (in *Input) CheckCanDecrypt(ctx context.Context, f File) error {
	if err := in.LoadDecryptionKeys(); err != nil || len(in.keys) == 0 {
		return err
	}
	if err := in.Read(ctx, f, func(io.Reader) error { return nil }); IsAccessError(err) || errors.Is(err, ErrNotEncrypted) {
		return err
	}
	return nil
}

// LoadDecryptionKeys loads the keys from KeyFiles (--identity). It caches them, so the operator is prompted for a key or a passphrase only
// once.
func (in *Input) LoadDecryptionKeys() error {
	if len(in.keys) > 0 {
		return nil
	}

	for _, name := range in.KeyFiles {
		identities, err := in.ReadKeyFile(name)
		if err != nil {
			return err
		}
		in.keys = append(in.keys, identities...)
	}
	return nil
}

// newReader returns a Reader for the stored content. On an error, it closes that content.
func (in *Input) newReader(ctx context.Context, saved io.ReadCloser, size int64) (*Reader, error) {
	if err := in.LoadDecryptionKeys(); err != nil {
		_ = saved.Close()
		return nil, err
	}

	r := &Reader{Size: size, saved: saved, pipe: interruptible(ctx, saved)}
	if err := r.begin(in.keys); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

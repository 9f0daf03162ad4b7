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

	"github.com/dcann/dcann/internal/plumbing/s3"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/process"
)

// Input has the flags of a command that reads a backup.
type Input struct {
	Settings process.BackupSettings // for files in a bucket

	identityFiles []string
	keys          []age.Identity   // of those files, once they are read
	session       *program.Session // that has read them
	warnedOf      sync.Map         // the paths of plain files
}

// AddTo gives a command the flags.
func (in *Input) AddTo(c program.Command) {
	c.Flags().StringArrayVar(&in.identityFiles, "identity", nil,
		"`file` with the age key that opens an encrypted backup, or - for standard input; can be repeated")
}

// Open opens the backup at a path or in a bucket, or standard input for "-". It reads the header of an encrypted backup, so a
// wrong identity fails before a restore has written anything. Reads fail once ctx is done. The caller calls Close.
func (in *Input) Open(ctx context.Context, s *program.Session, location string) (*Reader, error) {
	switch {
	case location == "-" && slices.Contains(in.identityFiles, "-"):
		return nil, program.Usagef("the backup and --identity cannot both come from standard input: name a file for one of them")
	case location == "-":
		return in.openBackup(ctx, s, io.NopCloser(s.Stdin), 0)
	case s3.IsURL(location):
		f, err := in.findObject(ctx, s, location)
		if err != nil {
			return nil, err
		}
		return in.OpenFile(ctx, s, f)
	}

	file, err := os.Open(location)
	if err != nil {
		return nil, program.Usage(err)
	}
	var size int64
	if info, err := file.Stat(); err == nil {
		size = info.Size()
	}
	return in.openBackup(ctx, s, file, size)
}

// Parent returns the directory or bucket of a file.
func Parent(location string) string {
	if s3.IsURL(location) {
		return strings.TrimSuffix(location, path.Base(location))
	}
	return filepath.Dir(location)
}

func (in *Input) findObject(ctx context.Context, s *program.Session, location string) (File, error) {
	from, err := openBucket(s, in.Settings, Parent(location))
	if err != nil {
		return File{}, err
	}

	name := path.Base(location)
	files, err := from.listOriginals(ctx, name)
	if err != nil {
		return File{}, err
	}
	if len(files) == 0 || files[0].Name != name {
		return File{}, program.Usagef("%s has no such file: dcann backup list shows what it has", from.path(""))
	}
	return files[0], nil
}

// OpenFile is Open for a file of a Catalog.
func (in *Input) OpenFile(ctx context.Context, s *program.Session, f File) (*Reader, error) {
	if err := in.ReadKeys(s); err != nil {
		return nil, err
	}
	return in.openFile(ctx, f)
}

func (in *Input) openFile(ctx context.Context, f File) (*Reader, error) {
	saved, err := f.open(ctx)
	if err != nil {
		return nil, unreadableError{err}
	}
	r, err := in.newReader(ctx, saved, f.Size)
	if err != nil || r.encrypted {
		return r, err
	}

	in.warnOfPlainFile(in.session, f)
	if f.IsEncrypted() && slices.ContainsFunc(f.substitutes, File.IsEncrypted) {
		r.Close()
		return nil, unreadableError{postponedError{errors.New("it is not encrypted, although its name says so")}}
	}
	return r, nil
}

// warnOfPlainFile warns once of a plain file where encrypted ones are expected: in a bucket, or with --identity. Anybody who can
// write there could have made it. s is needed only with --identity.
func (in *Input) warnOfPlainFile(s *program.Session, f File) {
	b, inBucket := f.store.(*bucket)
	if !inBucket && len(in.identityFiles) == 0 {
		return
	}
	if _, repeated := in.warnedOf.LoadOrStore(f.Path(), true); repeated {
		return
	}

	if inBucket {
		b.session.Say("WARNING: %s is not encrypted, so no backup job has put it into the bucket: check who has", f.Path())
		return
	}
	s.Say("WARNING: %s is not encrypted, so the key of --identity was not tried: check who has written it", f.Path())
}

// SayWarnings prints a plan's warnings, and names its plain files.
func (in *Input) SayWarnings(s *program.Session, p Plan) {
	for _, warning := range p.Warnings {
		s.Say("WARNING: %s", warning)
	}

	for _, b := range p.Backups {
		if !b.IsEncrypted() {
			in.warnOfPlainFile(s, b.File)
		}
	}
	for _, f := range p.Changes {
		if !f.IsEncrypted() {
			in.warnOfPlainFile(s, f.File)
		}
	}
}

// HasKeys reports whether ReadKeys has found a key.
func (in *Input) HasKeys() bool { return len(in.keys) > 0 }

func (in *Input) openBackup(ctx context.Context, s *program.Session, saved io.ReadCloser, size int64) (*Reader, error) {
	if err := in.ReadKeys(s); err != nil {
		_ = saved.Close()
		return nil, err
	}
	r, err := in.newReader(ctx, saved, size)
	if err != nil {
		return nil, err
	}

	if in.HasKeys() && !r.encrypted {
		s.Say("WARNING: this file is not encrypted, so the key of --identity was not tried")
	}
	return r, nil
}

// Read calls use with the content of a file, after Open or ReadKeys.
func (in *Input) Read(ctx context.Context, f File, use func(io.Reader) error) error {
	r, err := in.openFile(ctx, f)
	if err != nil {
		return err
	}

	defer r.Close()
	return r.Cause(use(r))
}

// TryKeys checks that the keys of --identity, if there are any, open a file. It reads only the file's beginning.
func (in *Input) TryKeys(ctx context.Context, s *program.Session, f File) error {
	if err := in.ReadKeys(s); err != nil || len(in.keys) == 0 {
		return err
	}
	if err := in.Read(ctx, f, func(io.Reader) error { return nil }); IsUnreadable(err) {
		return err
	}
	return nil
}

// ReadKeys reads the files of --identity. It asks for a key or a passphrase only once.
func (in *Input) ReadKeys(s *program.Session) error {
	if len(in.keys) > 0 {
		return nil
	}

	for _, name := range in.identityFiles {
		if process.IsAgeSecret(name) {
			return program.Usagef("--identity is a secret key: expected the name of a file that has the key")
		}

		identities, err := readIdentities(s, name)
		if err != nil {
			return program.Usagef("--identity %s: %w", name, err)
		}
		in.keys = append(in.keys, identities...)
		in.session = s
	}
	return nil
}

// newReader closes saved if it fails.
func (in *Input) newReader(ctx context.Context, saved io.ReadCloser, size int64) (*Reader, error) {
	r := &Reader{Size: size, saved: saved, pipe: interruptible(ctx, saved)}
	if err := r.begin(in.keys); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

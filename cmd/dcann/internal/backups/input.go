package backups

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"filippo.io/age"
	"filippo.io/age/armor"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// Input has the flags of a command that reads a backup.
type Input struct {
	identityFiles []string
	keys          []age.Identity // as Open has read them
}

// AddTo gives a command the flags.
func (in *Input) AddTo(c *cobra.Command) {
	c.Flags().StringArrayVar(&in.identityFiles, "identity", nil,
		"`file` with the age key that opens an encrypted backup, or - for standard input; can be repeated")
}

// Reader reads a backup, and decrypts it if it is encrypted.
type Reader struct {
	Size int64 // of the file, in bytes; 0 if unknown

	file      *os.File       // nil for standard input
	pipe      *io.PipeReader // the bytes as they are saved
	plain     io.Reader
	encrypted bool
	failure   error // of a read
}

// Open opens the backup at path, or standard input for "-". It reads the header of an encrypted backup, so a wrong identity
// fails before a restore has written anything. Reads fail once ctx is done. The caller calls Close.
func (in *Input) Open(ctx context.Context, s *cli.Session, path string) (*Reader, error) {
	if path == "-" && slices.Contains(in.identityFiles, "-") {
		return nil, cli.Usagef("the backup and --identity cannot both come from standard input: name a file for one of them")
	}

	identities, err := in.identities(s)
	if err != nil {
		return nil, err
	}
	in.keys = identities

	r := new(Reader)
	saved := s.Stdin
	if path != "-" {
		r.file, err = os.Open(path)
		if err != nil {
			return nil, cli.Usage(err)
		}
		if info, err := r.file.Stat(); err == nil {
			r.Size = info.Size()
		}
		saved = r.file
	}

	r.pipe = interruptible(ctx, saved)
	if err := r.begin(identities); err != nil {
		r.Close()
		return nil, err
	}

	if len(identities) > 0 && !r.encrypted {
		s.Say("WARNING: this file is not encrypted, so the key of --identity was not tried")
	}
	return r, nil
}

// ReadMore calls use with the content of a further file, after Open. It does not ask for a key or a passphrase again.
func (in *Input) ReadMore(ctx context.Context, path string, use func(io.Reader) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}

	r := &Reader{file: file, pipe: interruptible(ctx, file)}
	defer r.Close()
	if err := r.begin(in.keys); err != nil {
		return err
	}
	return r.Cause(use(r))
}

func (in *Input) identities(s *cli.Session) (all []age.Identity, _ error) {
	for _, path := range in.identityFiles {
		if isSecretKey(path) {
			return nil, cli.Usagef("--identity is a secret key: expected the name of a file that has the key")
		}

		identities, err := readIdentities(s, path)
		if err != nil {
			return nil, cli.Usagef("--identity %s: %w", path, err)
		}
		all = append(all, identities...)
	}
	return all, nil
}

// begin finds out whether the backup is encrypted, and sets r.plain.
func (r *Reader) begin(identities []age.Identity) error {
	buffered := bufio.NewReader(r.pipe)
	start, _ := buffered.Peek(2 * len(armor.Header)) // the pipe repeats its error at the next read

	r.encrypted = isEncrypted(start)
	if !r.encrypted {
		r.plain = buffered
		return nil
	}
	if len(identities) == 0 {
		return cli.Usagef("the backup is encrypted: give the file with its age key as --identity")
	}

	var ciphertext io.Reader = buffered
	if isArmored(start) {
		ciphertext = armor.NewReader(buffered)
	}

	plain, err := age.Decrypt(ciphertext, identities...)
	if _, wrong := errors.AsType[*age.NoIdentityMatchError](err); wrong {
		return errors.New("the key of --identity does not open this backup: give the key of a recipient that it was encrypted to")
	}
	if err != nil {
		return r.describe(err)
	}

	r.plain = plain
	return nil
}

func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.plain.Read(p)
	if err != nil && err != io.EOF {
		r.failure = r.describe(err)
		return n, r.failure
	}
	return n, err
}

// describe tells damage from a failure to read.
func (r *Reader) describe(err error) error {
	_, ofFile := errors.AsType[*fs.PathError](err)
	if !r.encrypted || ofFile || errors.Is(err, context.Canceled) {
		return fmt.Errorf("cannot read the backup: %w", err)
	}
	return fmt.Errorf("the encrypted backup is damaged or cut off: use another copy (%v)", err)
}

// Cause returns the failed read behind a parser's error, or else that error. A parser that gets no bytes would say that the
// file is no backup at all.
func (r *Reader) Cause(err error) error {
	if err != nil && r.failure != nil {
		return r.failure
	}
	return err
}

// Close closes the file.
func (r *Reader) Close() {
	_ = r.pipe.Close()
	if r.file != nil {
		_ = r.file.Close()
	}
}

// interruptible returns a reader of r that ends when ctx is done, even while a read of r blocks. The
// goroutine that reads r then remains until that read returns.
func interruptible(ctx context.Context, r io.Reader) *io.PipeReader {
	out, in := io.Pipe()
	stop := context.AfterFunc(ctx, func() { in.CloseWithError(ctx.Err()) })

	go func() {
		defer stop()
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return out
}

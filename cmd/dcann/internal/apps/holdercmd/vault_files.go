package holdercmd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// fileView is the output of a command that acts on a file in a vault.
type fileView struct {
	Strand  string `json:"strand"`
	Name    string `json:"name,omitzero"`
	File    string `json:"file,omitzero"`    // local path
	Skipped bool   `json:"skipped,omitzero"` // the local file and the vault's file were identical
}

// A transfer is one file of a batch.
type transfer struct {
	fileView
	size  int64      // size at the source; -1 for a stream
	there vault.Item // the vault's listing entry for this name, if any
	below string     // for a download, the slash-separated path relative to --out
	named bool       // true if the command line names this file, and not just its folder
	done  bool
	fault error // why the file was left out
}

// filesAtOnce is the number of concurrent transfers. It is high enough for a gate to commit several small files together, and
// well below the gate's per-key limit.
const filesAtOnce = 16

// A batch uploads or downloads several files concurrently, and shows their progress.
type batch struct {
	session *program.Session
	files   []*transfer

	mu            sync.Mutex // guards the fields below and the session's messages
	progress      *program.Progress
	copied, total int64
	left          int // number of files left out
}

// The method run calls the "copy" function for each file. An error that affects only one file is reported, and the batch
// continues. Any other error stops the batch.
func (b *batch) run(ctx context.Context, copy func(context.Context, *transfer) error) error {
	what := text.CountWithNoun(len(b.files), "file", "files")
	if len(b.files) == 1 {
		what = b.files[0].Name
	}
	for _, t := range b.files {
		b.total += max(t.size, 0)
	}
	b.progress = b.session.NewProgress(what)
	defer b.progress.ClearLine()

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(filesAtOnce)
	alone := len(b.files)+b.left == 1
	for _, t := range b.files {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error {
			err := copy(ctx, t)
			t.done = err == nil
			switch {
			case t.Skipped:
				b.count(t.size)
			case err == nil || alone:
				return err
			case affectsOneFile(err):
				t.fault = err
				b.leaveOut(t.Strand+"/"+t.Name, err)
			default:
				return fmt.Errorf("%s/%s: %w", t.Strand, t.Name, err)
			}
			return nil
		})
	}

	interrupted := ctx.Err() // call ctx.Err first, because Wait cancels ctx
	if err := group.Wait(); err != nil {
		return err
	}
	return interrupted
}

// fileError is a local error that affects only one file.
type fileError struct{ error }

func (e fileError) Unwrap() error { return e.error }

// affectsOneFile reports whether err is specific to one file, so that the rest of the batch can continue.
func affectsOneFile(err error) bool {
	switch grant.ReasonOf(err) {
	case vault.Damaged, vault.NotFound, vault.Invalid, vault.TooLarge, vault.Conflict:
		return true
	}
	_, local := errors.AsType[fileError](err)
	return local
}

func (b *batch) say(format string, args ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.progress != nil {
		b.progress.ClearLine()
	}
	b.session.Say(format, args...)
}

func (b *batch) leaveOut(name string, cause error) {
	b.say("WARNING: %s is left out: %v", name, cause)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.left++
}

func (b *batch) count(bytes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.copied += bytes
	if b.total > 0 {
		b.copied = min(b.copied, b.total) // cap the count, because a retried upload is counted twice
	}
	b.progress.SetBytesDone(b.copied, b.total)
}

// Write adds len(p) to the progress count, so that a batch can be the writer of an io.TeeReader.
func (b *batch) Write(p []byte) (int, error) {
	b.count(int64(len(p)))
	return len(p), nil
}

// The method finish prints the result, and returns an error if any file was left out. If a failed file was named on the command
// line, the method prints nothing and returns that file's error, which then decides the exit code.
func (b *batch) finish(verb string) error {
	views := []fileView{}
	skipped := 0
	unnamed := len(b.files) == 0
	for _, t := range b.files {
		if t.named && t.fault != nil {
			return fmt.Errorf("%s/%s: %w", t.Strand, t.Name, t.fault)
		}
		unnamed = unnamed || !t.named
		if t.done {
			views = append(views, t.fileView)
		}
		if t.Skipped {
			skipped++
		}
	}

	if unnamed {
		b.say("%s %s; %d unchanged", verb, text.CountWithNoun(len(views)-skipped, "file", "files"), skipped)
	}
	err := b.session.Show(views, func(io.Writer) {})
	if b.left > 0 {
		return errors.Join(err, fmt.Errorf("%s left out: see the warnings above", text.CountWithNoun(b.left, "file is", "files are")))
	}
	return err
}

// digestOf returns a file's SHA-256 in hex, as in vault.Item.
func digestOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return digestOfContent(f)
}

func digestOfContent(content io.Reader) (string, error) {
	hash := sha256.New()
	_, err := io.Copy(hash, content)
	return hex.EncodeToString(hash.Sum(nil)), err
}

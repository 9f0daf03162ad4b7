package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
)

// This file writes one file of any kind: it is streamed, encrypted and verified, and only then published.

// job is one run of a backup command.
type job struct {
	*Output
	session   *cli.Session
	source    Source
	encryptTo []age.Recipient
	store     store // the caller of newJob closes it
}

func (o *Output) newJob(s *cli.Session, from Source) (_ job, err error) {
	j := job{Output: o, session: s, source: from}
	j.encryptTo, err = o.readRecipients()
	if err != nil {
		return j, cli.Usage(err)
	}

	if o.to != "" {
		j.store = newDirectory(s, filepath.Dir(o.to), 0)
		return j, nil
	}
	if process.IsURL(o.dir) && !j.encrypted() {
		return j, cli.Usagef("backups in a bucket must be encrypted: add an age public key to the setting backup-recipients")
	}
	j.store, err = openStore(s, o.settings, o.dir, o.minFree)
	return j, err
}

func (j job) encrypted() bool { return len(j.encryptTo) > 0 }

// newFile describes a file for job.put.
type newFile struct {
	kind string                  // begins its temporary name
	copy func(w io.Writer) error // writes the plain content, and verifies it

	// name chooses a free name, and may do I/O. It is called after copy, and again if another job takes the name first. But a
	// bucket calls it only once for a large file, during copy.
	name func() (string, error)

	// prepare, unless nil, is called just before the file is published.
	prepare func(name string, size int64) error
}

// put stores a file, and returns its name. If it fails, there is no new file.
func (j job) put(ctx context.Context, f newFile) (string, error) {
	var name string
	chooseName := func() (_ string, err error) {
		name, err = f.name()
		return name, err
	}

	file, err := j.store.create(ctx, f.kind, chooseName)
	if err != nil {
		return "", err
	}
	defer file.discard()

	size, err := j.write(file, f.copy)
	if err == nil && name == "" {
		_, err = chooseName()
	}
	if err != nil {
		return "", err
	}

	for {
		if f.prepare != nil {
			if err := f.prepare(name, size); err != nil {
				return "", err
			}
		}
		err := file.commit(name)
		if !errors.Is(err, fs.ErrExist) {
			return name, err
		}

		taken := name
		if _, nameErr := chooseName(); nameErr != nil || name == taken {
			return "", cmp.Or(nameErr, err)
		}
	}
}

// write copies a file to w, and returns its size there. An error of w comes first, because the source mistakes it for a backup
// that was cut off.
func (j job) write(w io.Writer, copyTo func(io.Writer) error) (size int64, err error) {
	out := &trackingWriter{next: w}
	if j.encrypted() {
		err = j.writeEncrypted(out, copyTo)
	} else {
		err = copyTo(out)
	}

	if out.err != nil {
		return 0, fmt.Errorf("cannot write the backup: %w. Earlier backups are unchanged", out.err)
	}
	return out.size, err
}

// writeEncrypted writes age's last chunk only after the backup has passed its check. So age refuses the output of a
// failed backup, also if that went into a pipe.
func (j job) writeEncrypted(w io.Writer, copyTo func(io.Writer) error) error {
	plain, err := age.Encrypt(w, j.encryptTo...)
	if err != nil {
		return cli.Usagef("cannot encrypt to these recipients: %w", err)
	}

	if err := copyTo(plain); err != nil {
		return err
	}
	return plain.Close()
}

// record adds a file to the node's manifest. The file is worth keeping even if that fails: the node may just have been lost.
func (j job) record(name string, size int64) {
	if j.source.Record == nil {
		return
	}
	if err := j.source.Record(name, size); err != nil {
		j.session.Say("WARNING: the node has not recorded %s, so its change files will begin anew with a full backup: %v", name, err)
	}
}

// trackingWriter counts the bytes of a writer, and stops at its first error.
type trackingWriter struct {
	next io.Writer
	size int64
	err  error
}

func (w *trackingWriter) Write(p []byte) (n int, _ error) {
	if w.err == nil {
		n, w.err = w.next.Write(p)
		w.size += int64(n)
	}
	return n, w.err
}

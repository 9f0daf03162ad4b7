package backups

import (
	"context"
	"io"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/plumbing/s3"
	"github.com/dcann/dcann/internal/program"
)

// job is one run of a backup command.
type job struct {
	*Output
	session   *program.Session
	source    Source
	encryptTo []age.Recipient
	store     store // the caller of newJob closes it
}

// newJob reads the recipients, and opens the destination. Without --retry, the job waits for a bucket as long as retry.
func (o *Output) newJob(s *program.Session, from Source, retry time.Duration) (_ job, err error) {
	j := job{Output: o, session: s, source: from}
	j.encryptTo, err = o.readRecipients()
	if err != nil {
		return j, program.Usage(err)
	}

	if o.to != "" {
		j.store = newDirectory(s, filepath.Dir(o.to), 0)
		return j, nil
	}
	if s3.IsURL(o.dir) && !j.encrypted() {
		return j, program.Usagef("backups in a bucket must be encrypted: add an age public key to the setting backup-recipients")
	}

	settings := o.settings
	settings.DefaultRetry = retry
	j.store, err = openStore(s, settings, o.dir, o.minFree)
	return j, err
}

func (j job) encrypted() bool { return len(j.encryptTo) > 0 }

// put stores a file whose name does not depend on its content. copyTo writes that content, and verifies it. If put fails, there
// is no new file. The error is fs.ErrExist if another run has stored one with that name.
func (j job) put(ctx context.Context, kind, name string, copyTo func(io.Writer) error) error {
	file, err := j.store.create(ctx, kind, name)
	if err != nil {
		return err
	}
	defer file.discard()

	out := newEncoder(file, j.encryptTo)
	if err := out.finish(copyTo(out)); err != nil {
		return err
	}
	return file.commit(name)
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

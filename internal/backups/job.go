package backups

import (
	"context"
	"io"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/s3"
)

// A job is one run of a backup command.
type job struct {
	*Output
	source    BackupSource
	encryptTo []age.Recipient
	store     store // the caller of newJob closes it
}

// newJob reads the recipients, and opens the destination. The retry parameter is the default for --retry.
func (o *Output) newJob(from BackupSource, retry time.Duration) (_ job, err error) {
	j := job{Output: o, source: from}
	if o.Recipients != nil {
		j.encryptTo, err = o.Recipients()
	}
	if err != nil {
		return j, Usagef("%w", err)
	}

	if o.To != "" {
		j.store = newDirectory(o.Env, filepath.Dir(o.To), 0)
		return j, nil
	}
	if s3.IsURL(o.Dir) && !j.encrypted() {
		return j, Usagef("backups in a bucket must be encrypted: add an age public key to the setting backup-recipients")
	}

	j.store, err = openStore(o.WithDefaultRetryPeriod(retry), o.Dir, o.MinFree)
	return j, err
}

func (j job) encrypted() bool { return len(j.encryptTo) > 0 }

// The method put stores a file whose name is known in advance. The copyTo function writes and verifies the content. A failure
// leaves no new file. The error is fs.ErrExist if another run has stored a file with that name.
func (j job) put(ctx context.Context, kind, name string, copyTo func(io.Writer) error) error {
	file, err := j.store.create(ctx, kind, name, 0)
	if err != nil {
		return err
	}
	defer file.discard()

	out := newEncoder(file, j.encryptTo)
	if err := out.finish(copyTo(out)); err != nil {
		return err
	}
	if changesName.MatchString(name) { // the manifest omits companion files and journal change files
		j.record(name, out.size())
	}
	return file.commit(name)
}

// The method record adds a file to the node's manifest. A failure is only a warning, because the node may have died. The backup
// is needed most in that case, so it must still be stored.
func (j job) record(name string, size int64) {
	if j.source.RecordFile == nil {
		return
	}
	if err := j.source.RecordFile(name, size); err != nil {
		j.Say("WARNING: the node has not recorded %s, so its change files will begin anew with a full backup: %v", name, err)
	}
}

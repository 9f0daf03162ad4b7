package backups

import (
	"context"
	"io"
	"time"

	"github.com/dcann/dcann/registry"
)

// Destination gives direct access to an Output's directory or bucket, for a server that stores its own small files next to its
// backups.
type Destination struct{ job job }

// OpenDestination opens the output's directory or bucket. It fails if backups in this country must be encrypted and no recipient
// is set. defaultRetryFor is the default for --retry. The caller must call Close.
func (o *Output) OpenDestination(source BackupSource, country registry.Country, defaultRetryFor time.Duration) (Destination, error) {
	j, err := o.newJob(source, defaultRetryFor)
	if err != nil {
		return Destination{}, err
	}
	if err := j.checkEncryption(country); err != nil {
		j.store.close()
		return Destination{}, err
	}
	return Destination{j}, nil
}

// Close closes the connections to a bucket.
func (d Destination) Close() { d.job.store.close() }

// IsEncrypted reports whether WriteNewFile encrypts the files that it stores.
func (d Destination) IsEncrypted() bool { return d.job.encrypted() }

// ListFiles returns the files whose names have the given prefix and sort later than afterName, sorted by name.
func (d Destination) ListFiles(ctx context.Context, namePrefix, afterName string) ([]File, error) {
	return d.job.store.list(ctx, namePrefix, afterName)
}

// CheckServerForRollback sends the names of the newest files to the server, and fails if the server's data is older than they are.
func (d Destination) CheckServerForRollback(files []File) error { return d.job.compare(files) }

// MeasureStoredSize returns the size that the file would have, after any encryption, if WriteNewFile were called with
// writeContent.
func (d Destination) MeasureStoredSize(writeContent func(io.Writer) error) (int64, error) {
	trial := newEncoder(io.Discard, d.job.encryptTo)
	err := trial.finish(writeContent(trial))
	return trial.size(), err
}

// WriteNewFile stores the output of writeContent under fileName, and returns the file's path. A failure leaves no new file. The error is
// fs.ErrExist if the name is taken.
func (d Destination) WriteNewFile(ctx context.Context, fileName string, writeContent func(io.Writer) error) (string, error) {
	return d.job.store.path(fileName), d.job.put(ctx, "changes", fileName, writeContent)
}

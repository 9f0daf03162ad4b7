package backups

import (
	"context"
	"io"
	"time"

	"github.com/dcann/dcann/registry"
)

// Destination is Output's directory or bucket, for a server that stores small files of its own beside its backups.
type Destination struct{ job job }

// OpenDestination fails if the files of a server in this country must be encrypted, and would not be. retry is the default for
// --retry. The caller calls Close.
func (o *Output) OpenDestination(from Source, country registry.Country, retry time.Duration) (Destination, error) {
	j, err := o.newJob(from, retry)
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

// IsEncrypted reports whether Put encrypts.
func (d Destination) IsEncrypted() bool { return d.job.encrypted() }

// List returns the files whose names start with prefix and sort later than after, sorted by name.
func (d Destination) List(ctx context.Context, prefix, after string) ([]File, error) {
	return d.job.store.list(ctx, prefix, after)
}

// Compare shows the server the newest of these files. It fails if the server is behind them.
func (d Destination) Compare(files []File) error { return d.job.compare(files) }

// Measure returns the size of the file that Put would store.
func (d Destination) Measure(copyTo func(io.Writer) error) (int64, error) {
	trial := newEncoder(io.Discard, d.job.encryptTo)
	err := trial.finish(copyTo(trial))
	return trial.size(), err
}

// Put stores what copyTo writes, and returns the path. A failure leaves no new file. It is fs.ErrExist if the name is taken.
func (d Destination) Put(ctx context.Context, name string, copyTo func(io.Writer) error) (string, error) {
	return d.job.store.path(name), d.job.put(ctx, "changes", name, copyTo)
}

package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/plumbing/s3"
	"github.com/dcann/dcann/registry/durable"
)

// This file maintains a plain, append-only copy of a gate's journal in a directory, which scripts for 0.14.0 read. A copy is
// never truncated or overwritten. A journal that is new or was rolled back continues no existing copy, so it gets a new one.

var journalName = regexp.MustCompile(`^journal-\d{8}T\d{6}Z$`)

// comparedBytes is how many bytes at each end of a copy must match the journal. The first line has the journal's
// random ID.
const comparedBytes = 4096

// CopyJournal appends the new entries of the journal at path to its plain copy. It does nothing for a bucket.
func (o *Output) CopyJournal(ctx context.Context, path string) error {
	if s3.IsURL(o.Dir) {
		return nil
	}

	destination := disk{name: o.Dir}
	err := destination.do(ctx, func() error {
		journal, err := os.Open(path)
		if err != nil {
			return err
		}
		defer journal.Close()

		target, err := copyOf(journal, o.Dir, o.Now())
		if err != nil {
			return err
		}
		return appendRest(target, journal)
	})
	if err != nil {
		return fmt.Errorf("cannot copy the journal: %w", err)
	}
	return nil
}

// journalCopies returns the paths of the copies in dir, the oldest first.
func journalCopies(dir string) (paths []string, _ error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if journalName.MatchString(entry.Name()) && entry.Type().IsRegular() {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths, err
}

// copyOf returns the path of the copy that the journal continues. It creates a new copy if there is none.
func copyOf(journal *os.File, dir string, now time.Time) (string, error) {
	copies, err := journalCopies(dir)
	if err != nil {
		return "", err
	}
	for _, path := range slices.Backward(copies) {
		if ok, err := continues(journal, path); ok || err != nil {
			return path, err
		}
	}

	start, err := io.ReadAll(io.NewSectionReader(journal, 0, comparedBytes))
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "journal-"+now.UTC().Format(timeLayout))
	return path, durable.Create(path, start, 0o600)
}

// continues reports whether the first and last bytes of the copy at path match the journal at the same offsets.
func continues(journal *os.File, path string) (bool, error) {
	copied, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer copied.Close()

	size, err := copied.Seek(0, io.SeekEnd)
	if err != nil {
		return false, err
	}

	length := min(size, comparedBytes)
	for _, offset := range []int64{0, size - length} {
		inCopy, err := io.ReadAll(io.NewSectionReader(copied, offset, length))
		if err != nil {
			return false, err
		}
		inJournal, err := io.ReadAll(io.NewSectionReader(journal, offset, length))
		if err != nil || !bytes.Equal(inCopy, inJournal) {
			return false, err
		}
	}
	return true, nil
}

// appendRest appends the rest of the journal to the copy. It writes at the journal's own offsets,
// so concurrent runs write identical bytes.
func appendRest(path string, journal *os.File) (err error) {
	copied, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, copied.Close()) }()

	size, err := copied.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if _, err := io.Copy(copied, io.NewSectionReader(journal, size, math.MaxInt64-size)); err != nil {
		return err
	}
	return copied.Sync()
}

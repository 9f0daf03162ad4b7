package table

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/outfile"
)

// Output is a resumable file of per-row results. It appears at its path only when it is complete. Until then the results are in
// PATH.partial, and PATH.resume records the progress, so that a later run can resume.
type Output struct {
	Progress

	// Discarded says why the results of an earlier run were thrown away. It is empty if none were.
	Discarded string

	path string
	lock *flock.Flock
	file *os.File
	sum  hash.Hash
}

// Progress is the content of PATH.resume.
type Progress struct {
	V      int            `json:"v"`
	Began  time.Time      `json:"began"`
	Saved  time.Time      `json:"saved"`  // when the last result was added; absent before 0.15.0
	Rows   int            `json:"rows"`   // number of rows that have a result
	Sum    []byte         `json:"sum"`    // hash of the task and of the rows that have a result
	Bytes  int64          `json:"bytes"`  // total size of the saved results
	Counts map[string]int `json:"counts"` // the caller's counters
}

const progressVersion = 1

// maxPause is how long a run stays resumable after its last result. It is well below a day, so that a nightly job does not
// deliver the previous night's results.
const maxPause = 6 * time.Hour

// CreateOutput opens the output at path. taskDescription covers everything that the results depend on, apart from the rows.
//
// If an earlier run left results, CreateOutput calls nextRow to skip the rows that already have a result. It discards the earlier
// results if they are too old, or if the task or the rows have changed. In that case it sets Discarded, and the caller must
// restart from the first row.
func CreateOutput(path, taskDescription string, now time.Time, nextRow func() (Row, error)) (*Output, error) {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}

	lock := flock.New(path+lockSuffix(), flock.SetFlag(fileowner.LockFileOpenFlags))
	// Ignore an error from TryLock, because the file system may not support locks.
	if locked, err := lock.TryLock(); !locked && err == nil {
		return nil, fmt.Errorf("another dcann is writing %s", path)
	}

	o := &Output{Progress: Progress{V: progressVersion, Began: now}, path: path, lock: lock, sum: sha256.New()}
	var err error
	if o.file, err = os.OpenFile(path+".partial", fileowner.LockFileOpenFlags, 0o600); err != nil {
		return nil, errors.Join(fileowner.ExplainOpenError(path+".partial", err), o.unlock())
	}
	// Give the file to the directory's owner, so that a trial run as root does not break the job's later runs.
	fileowner.ChownToDirOwner(o.file.Name())

	if err := o.resume(taskDescription, nextRow); err != nil {
		return nil, errors.Join(err, o.file.Close(), o.unlock())
	}
	return o, nil
}

// lockSuffix returns the suffix of the lock file. Windows needs a separate lock file, because there a locked file cannot be
// written or renamed through another handle.
func lockSuffix() string {
	if runtime.GOOS == "windows" {
		return ".lock"
	}
	return ".partial"
}

func (o *Output) unlock() error {
	err := o.lock.Close()
	if o.lock.Path() != o.path+".partial" {
		_ = hostfs.Remove(o.lock.Path()) // fails if the next run has already opened the lock file
	}
	return err
}

func (o *Output) resume(task string, next func() (Row, error)) error {
	size, err := o.file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}

	o.resetSum(task)
	text, err := hostfs.ReadFile(o.path + ".resume")
	if err == nil && size > 0 {
		o.Discarded, err = o.skip(text, size, next)
		if err != nil {
			return err
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if o.Rows == 0 {
		o.resetSum(task)
		if err := hostfs.Remove(o.path + ".resume"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	if _, err := o.file.Seek(o.Bytes, io.SeekStart); err != nil {
		return err
	}
	return o.file.Truncate(o.Bytes)
}

// The method skip parses an earlier run's saved progress, and consumes the rows that already have results. It either resumes from
// that progress, or returns the reason why the progress must be discarded.
func (o *Output) skip(text []byte, size int64, next func() (Row, error)) (reason string, _ error) {
	if err := formatversion.CheckJSON(o.path+".resume", text, progressVersion); err != nil {
		return "", err
	}
	var earlier Progress
	if json.Unmarshal(text, &earlier) != nil || earlier.Bytes > size {
		return "the files of the interrupted run are damaged", nil
	}

	stopped := cmp.Or(earlier.Saved, earlier.Began)
	if o.Began.Sub(stopped).Abs() > maxPause {
		return fmt.Sprintf("the interrupted run stopped at %s, which is not within the last %.0f hours",
			stopped.UTC().Format(time.RFC3339), maxPause.Hours()), nil
	}

	for range earlier.Rows {
		row, err := next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return "", err
		}
		o.add(row)
	}
	if !bytes.Equal(o.sum.Sum(nil), earlier.Sum) {
		return "the interrupted run had another list, or other flags", nil
	}

	o.Progress = earlier
	return "", nil
}

func (o *Output) resetSum(task string) {
	o.sum.Reset()
	fmt.Fprintf(o.sum, "%q\n", task)
}

func (o *Output) add(row Row) { fmt.Fprintf(o.sum, "%d %q\n", row.Line, row.Cells) }

func (o *Output) Write(p []byte) (int, error) { return o.file.Write(p) }

// SaveProgress durably records that results have been written for the given rows, in addition to the rows saved earlier.
func (o *Output) SaveProgress(finishedRows []Row, callerCounters map[string]int, now time.Time) (err error) {
	if len(finishedRows) > 0 { // only a new result restarts the maxPause period
		o.Saved = now
	}
	for _, row := range finishedRows {
		o.add(row)
	}
	o.Rows += len(finishedRows)
	o.Sum = o.sum.Sum(nil)
	o.Counts = callerCounters
	o.Bytes, err = o.file.Seek(0, io.SeekCurrent)
	if err != nil || o.Rows == 0 {
		return err
	}

	if err := o.file.Sync(); err != nil {
		return err
	}
	text, err := json.Marshal(o.Progress)
	if err != nil {
		return err
	}
	defer fileowner.ChownToDirOwner(o.path + ".resume")
	return durable.WriteViaTempFile(o.path+".resume.new", o.path+".resume", bytes.NewReader(text), 0o600)
}

// Close ends the run. If allRowsDone is true, the results replace the file at the output's path.
func (o *Output) Close(allRowsDone bool) (err error) {
	defer func() { err = errors.Join(err, o.unlock()) }()
	if allRowsDone {
		_, err := outfile.NewPendingFileFrom(o.file, o.path).Commit(outfile.NewAlreadyVerifiedCheck(nil, outfile.Replace))
		if errors.Is(err, syscall.EBUSY) {
			err = o.copyInPlace()
		}
		if err != nil || o.Rows == 0 {
			return err
		}
		return hostfs.Remove(o.path + ".resume")
	}
	if err := o.file.Close(); err != nil || o.Rows > 0 {
		return err
	}
	return hostfs.Remove(o.file.Name())
}

// copyInPlace copies the results over a path that rename cannot replace, such as a single file mounted into a container. If the
// copy fails, the results are kept for the next run.
func (o *Output) copyInPlace() error {
	results, err := hostfs.Open(o.file.Name())
	if err != nil {
		return err
	}
	defer results.Close()

	target, err := os.OpenFile(o.path, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, results)
	if err := errors.Join(err, target.Sync(), target.Close()); err != nil {
		return err
	}
	return hostfs.Remove(results.Name())
}

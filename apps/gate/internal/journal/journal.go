package journal

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gofrs/flock"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
)

// File is one gate's append-only file of revocations, deletions and blocks (see Entry). It is kept apart from the
// store, and is replayed into a store that has lost entries. Its lines are:
//
//	dcann-revocations <format> <random id>
//	<entry> <CRC-32 of the entry> ;
//
// A line without its semicolon was torn by a crash or a full disk. Its entry was either written again or never acknowledged.
// Each write begins with a newline, so that a torn line cannot damage the next one.
type File struct {
	file    *os.File
	lock    *flock.Flock
	id      string
	writing chan struct{}         // a semaphore, so that a hung disk blocks only a limited number of goroutines
	failure atomic.Pointer[error] // the result of the last append
}

const journalHeader = "dcann-revocations %d %s\n"

// Open opens and locks the journal at path, and creates it if necessary.
func Open(path string, log *slog.Logger) (*File, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if err := durable.Create(path, fmt.Appendf(nil, journalHeader, rows.FormatFirst, rows.RandomName()), 0o600); err != nil {
			return nil, fmt.Errorf("cannot create the revocation journal: %w", err)
		}
	}

	f, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		return nil, fmt.Errorf("cannot open the revocation journal: %w", fileowner.ExplainOpenError(path, err))
	}
	id, err := ReadIDFromHeader(bufio.NewReader(f))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}

	// Gates of every release lock this separate file, not the journal itself.
	lock := flock.New(path+".lock", flock.SetFlag(fileowner.LockFileOpenFlags))
	if locked, err := lock.TryLock(); err != nil {
		log.Warn("the revocation journal cannot be locked: make sure that no other gate uses it", "error", err)
	} else if !locked {
		return nil, errors.Join(fmt.Errorf("the journal %s is in use by another gate: stop that gate, "+
			"or name another file in the setting 'revocations'",
			path), f.Close())
	}

	// When running as root, chown the files to the owner of their directory.
	fileowner.ChownToDirOwner(path)
	fileowner.ChownToDirOwner(lock.Path())
	return &File{file: f, lock: lock, id: id, writing: make(chan struct{}, 64)}, nil
}

// ID returns the random id in the journal's first line.
func (j *File) ID() string { return j.id }

func (j *File) Path() string { return j.file.Name() }

// ReadIDFromHeader reads the first line of a journal, and returns the journal's id.
func ReadIDFromHeader(r *bufio.Reader) (id string, _ error) {
	var version int
	line, _ := r.ReadSlice('\n')
	if _, err := fmt.Sscanf(string(line), journalHeader, &version, &id); err != nil {
		return "", errors.New("this is not a gate's file of revocations: check the path of the journal")
	}
	return id, rows.CheckFormatVersion("the journal", version, rows.FormatFirst)
}

// Append writes the texts of entries, and syncs the file. It waits for at most appendTimeout.
func (j *File) Append(entries ...string) (err error) {
	var lines []byte
	for _, text := range entries {
		lines = fmt.Appendf(lines, "\n%s %s ;\n", text, LineChecksum(text))
	}

	defer func() { j.failure.Store(new(err)) }()
	done := make(chan error, 1)
	timeout := time.After(appendTimeout)
	select {
	case j.writing <- struct{}{}:
		go func() { // on a hung disk this write may never return
			defer func() { <-j.writing }()
			_, err := j.file.Write(lines)
			done <- errors.Join(err, j.file.Sync())
		}()
	case <-timeout:
		return errSlowJournal
	}

	select {
	case err := <-done:
		return err
	case <-timeout:
		return errSlowJournal
	}
}

// appendTimeout is how long a request waits for the journal's disk.
const appendTimeout = 5 * time.Second

var errSlowJournal = errors.New("the write to the revocation journal timed out: its disk does not answer")

// LineChecksum returns the CRC-32 of a line's text, in hexadecimal.
func LineChecksum(line string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(line))) }

func (j *File) Size() (int64, error) {
	info, err := j.file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// LinesAfter returns a reader that starts just after the line that contains the given offset. With offset 0, it skips only the
// header.
func (j *File) LinesAfter(byteOffset int64) io.Reader {
	r := bufio.NewReader(io.NewSectionReader(j.file, byteOffset, math.MaxInt64))
	// The error can be ignored, because the caller's first read will fail in the same way.
	_, _ = r.ReadString('\n')
	return r
}

// Close closes the file, and releases its lock.
func (j *File) Close() error { return errors.Join(j.file.Close(), j.lock.Close()) }

// LineError reports a journal line that cannot be replayed.
type LineError struct {
	line int
	why  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d of the journal: %v", e.line, e.why) }

var errDamagedEntry = errors.New("the entry is damaged: use another copy of the journal, or restore without it")

// ReadEntries calls fn for each entry in r, which starts after the header. It skips lines that it cannot parse. After reading
// everything, it returns a *LineError for the first skipped line. Torn lines do not count as errors.
func ReadEntries(r io.Reader, fn func(Entry) error) error {
	var firstBad error
	lines := bufio.NewReader(r)
	for number := 2; ; number++ { // line 1 is the header
		line, readErr := lines.ReadString('\n')
		if readErr != nil && readErr != io.EOF {
			return fmt.Errorf("cannot read the journal: %w", readErr)
		}

		line, complete := strings.CutSuffix(strings.TrimSpace(line), ";")
		entry, parseErr := parseLine(line)
		if parseErr == nil {
			if err := fn(entry); err != nil {
				return err
			}
		} else if complete && firstBad == nil {
			firstBad = &LineError{number, parseErr}
		}

		if readErr == io.EOF {
			return firstBad
		}
	}
}

// parseLine verifies the checksum of a line without its semicolon, and parses the entry.
func parseLine(line string) (Entry, error) {
	fields := strings.Fields(line)
	last := len(fields) - 1
	if last <= 0 || fields[last] != LineChecksum(strings.Join(fields[:last], " ")) {
		return Entry{}, errDamagedEntry
	}
	return ParseEntry(fields[:last])
}

// LastAppendError returns why the last append failed, or nil.
func (j *File) LastAppendError() error {
	if err := j.failure.Load(); err != nil {
		return *err
	}
	return nil
}

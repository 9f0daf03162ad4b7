package export

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/gofrs/flock"

	"github.com/dcann/dcann/apps/connector/recordtext"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/company"
)

// ProgressFileSuffix is appended to the file name of an unfinished export to form the name of its progress file.
//
// The progress file's first line describes the export. Each further line is "SIZE CRC CUSTOMER". CRC is the CRC-32 of the
// export's first SIZE bytes, and those bytes end with the records of CUSTOMER. A line is written only after those bytes are
// synced. A later run truncates the export to the size in the last complete line, so there are no duplicates or gaps.
const ProgressFileSuffix = ".progress"

// output is the export file and its progress file. It is safe for concurrent use.
type output struct {
	lock    *flock.Flock
	earlier map[registry.ID]bool // the customers that earlier runs exported

	mu             sync.Mutex
	file, progress *os.File
	buffer         *bufio.Writer // the write buffer of the export file
	sum            hash.Hash32
	size           int64
	customers      int
	pending        []byte // progress lines not yet written
	saved          time.Time
	err            error // the error of a failed write. Once it is set, no more progress is recorded.
}

func open(c Config) (*output, error) {
	path := c.File + ProgressFileSuffix
	o := &output{lock: flock.New(path + ".lock"), earlier: map[registry.ID]bool{}, sum: crc32.NewIEEE(), saved: time.Now()}
	switch locked, err := o.lock.TryLock(); {
	case err != nil:
		return nil, registry.Errorf(registry.Invalid, "cannot write in the directory of %s: %v", c.File, err)
	case !locked:
		return nil, registry.Errorf(registry.Conflict, "another export is writing %s: wait until it finishes", c.File)
	}

	if err := o.resume(c, path); err != nil {
		o.release()
		return nil, err
	}

	o.buffer = bufio.NewWriterSize(o.file, 256<<10)
	if o.size == 0 && c.CSV {
		header := bytes.NewBufferString(table.BOM + "dcann_customer,")
		_ = recordtext.NewCSVWriter(header, c.Shape, false)(&company.RecordFile{})
		o.size, o.err = header.WriteTo(io.MultiWriter(o.buffer, o.sum))
	}
	return o, nil
}

// resume opens both files, and truncates them to the last recorded progress.
func (o *output) resume(c Config, path string) (err error) {
	what := fmt.Sprintf("export 1: secret=%.4x shape=%s from=%s to=%s csv=%t\n",
		sha256.Sum256([]byte(c.Secret)), c.Shape.Name, c.Months.From, c.Months.To, c.CSV)
	text, err := os.ReadFile(path)
	switch _, absent := os.Lstat(c.File); {
	case errors.Is(absent, fs.ErrNotExist):
		text = []byte(what)
		err = durable.Replace(path, []byte(what), 0o600)
	case absent != nil:
		return absent
	case errors.Is(err, fs.ErrNotExist):
		return registry.Errorf(registry.Invalid, "%s exists and is not an unfinished export: name another file, or remove it", c.File)
	}
	if err != nil {
		return err
	}

	anew := fmt.Sprintf("To begin anew, remove %s", c.File)
	lines, same := strings.CutPrefix(string(text), what)
	if !same {
		first, _, _ := strings.Cut(string(text), "\n")
		return registry.Errorf(registry.Invalid, "%s belongs to another export (%.200s): to resume it, use the same secret, "+
			"shape and months. %s",
			c.File, first, anew)
	}

	var sum uint32
	whole := len(what)
	for line := range strings.Lines(lines) {
		var id registry.ID
		var size int64
		var crc uint32
		if _, err := fmt.Sscanf(line, "%d %x %s\n", &size, &crc, &id); err != nil || !strings.HasSuffix(line, "\n") {
			break // a crash truncated the line
		}
		o.size = size
		sum = crc
		o.earlier[id] = true
		whole += len(line)
	}
	o.customers = len(o.earlier)

	if o.file, err = os.OpenFile(c.File, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	switch _, err := io.CopyN(o.sum, o.file, o.size); {
	case err == io.EOF, err == nil && o.sum.Sum32() != sum:
		return registry.Errorf(registry.Invalid, "%s was changed since the last run. %s", c.File, anew)
	case err != nil:
		return err
	}

	if err := os.Truncate(path, int64(whole)); err != nil {
		return err
	}
	if o.progress, err = os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return err
	}
	truncateErr := o.file.Truncate(o.size)
	syncErr := durable.SyncDir(filepath.Dir(path))
	return errors.Join(truncateErr, syncErr)
}

func (o *output) had(id registry.ID) bool { return o.earlier[id] }

func (o *output) add(id registry.ID, records io.WriterTo) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.err != nil {
		return o.err
	}

	n, err := records.WriteTo(io.MultiWriter(o.buffer, o.sum))
	o.err = err
	if err != nil {
		return err
	}

	o.size += n
	o.customers++
	o.pending = fmt.Appendf(o.pending, "%d %08x %s\n", o.size, o.sum.Sum32(), id)
	if time.Since(o.saved) > time.Second {
		o.save()
	}
	return o.err
}

func (o *output) save() {
	note := func() error {
		_, err := o.progress.Write(o.pending)
		return err
	}
	for _, step := range []func() error{o.buffer.Flush, o.file.Sync, note, o.progress.Sync} {
		if o.err == nil {
			o.err = step()
		}
	}
	o.pending = o.pending[:0]
	o.saved = time.Now()
}

// close saves the progress. It removes the progress file if the export is finished.
func (o *output) close(finished bool) error {
	defer o.release()
	o.save()
	o.progress.Close()
	if o.err == nil && finished {
		return os.Remove(o.progress.Name())
	}
	return o.err
}

func (o *output) release() {
	o.file.Close() // errors do not matter: each file is already synced, or is nil
	o.progress.Close()
	os.Remove(o.lock.Path())
	_ = o.lock.Unlock()
}

// spoolMemory is how many bytes of one customer's records are buffered in memory.
const spoolMemory = 512 << 10

// A spool holds one customer's records until all have arrived. Data beyond spoolMemory spills to a file beside the export.
type spool struct {
	beside string
	memory bytes.Buffer
	file   *os.File
}

func (s *spool) Write(p []byte) (n int, err error) {
	if s.memory.Len()+len(p) > spoolMemory {
		if s.file == nil {
			if s.file, err = os.CreateTemp(filepath.Dir(s.beside), filepath.Base(s.beside)+".spool*"); err != nil {
				return 0, err
			}
			os.Remove(s.file.Name()) // unlink the file now, so that a crash leaves no customer data behind
		}
		if _, err := s.memory.WriteTo(s.file); err != nil {
			return 0, err
		}
	}
	return s.memory.Write(p)
}

func (s *spool) WriteTo(w io.Writer) (int64, error) {
	if s.file == nil {
		return s.memory.WriteTo(w)
	}
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return 0, err
	}
	return io.Copy(w, io.MultiReader(s.file, &s.memory))
}

func (s *spool) reset() {
	s.memory.Reset()
	if s.file != nil {
		s.file.Close()
		s.file = nil
	}
}

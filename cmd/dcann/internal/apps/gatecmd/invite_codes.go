package gatecmd

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/table"
)

// codeFile is the --out file that "dcann gate invite" writes for a list of accounts. It holds the only copy of the codes, so it
// is append-only.
//
// The command generates the codes' secrets itself, and saves each batch in a .pending file before sending it to the gate. The
// command may be killed after the gate has committed a batch, but before the codes are appended. The next run then asks the gate
// which of the pending codes were issued.
type codeFile struct {
	file    *os.File
	list    *table.Table
	pending pendingBatch

	hadCodes bool // the file had codes before this run
}

// pendingBatch is the content of the .pending file. It uses gob, because JSON cannot hold cells that are not UTF-8.
type pendingBatch struct {
	Accounts []account
	Offset   int64 // the size of the output before this batch
}

var codeColumns = []string{"invitation", "valid_until"}

// openCodeFile creates the output file, or reopens the file of an earlier run. That run's list must have had the same columns and
// encoding.
func openCodeFile(path string, list *table.Table, isUTF8 bool) (*codeFile, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, errtag.Usagef("--out: %w", err)
	}

	f := &codeFile{file: file, list: list}
	if err := f.prepare(isUTF8); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// prepare locks the file, checks or writes its header, and loads the pending batch of an interrupted run, if any.
func (f *codeFile) prepare(isUTF8 bool) error {
	path := f.file.Name()
	if err := syscall.Flock(int(f.file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return errtag.Usagef("%s cannot be locked, perhaps because another dcann gate invite is writing it: %w", path, err)
	}
	info, err := f.file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return errtag.Usagef("--out %s is not a regular file", path)
	}

	header := new(bytes.Buffer)
	if isUTF8 {
		header.WriteString(table.BOM)
	}
	w := f.writer(header)
	if err := errors.Join(w.WriteHeader(), w.Flush()); err != nil {
		return err
	}
	start, err := f.read(0, header.Len())
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(header.Bytes(), start) {
		return errtag.Usagef("%s exists, and is not the unedited output for a list with these columns and this encoding: "+
			"name another file. The codes of earlier runs stay valid", path)
	}
	f.hadCodes = info.Size() > int64(header.Len())

	if err := f.file.Chmod(0o600); err != nil {
		return err
	}
	if err := f.append(header.Bytes()[len(start):]); err != nil {
		return err
	}

	saved, err := os.ReadFile(f.pendingPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && gob.NewDecoder(bytes.NewReader(saved)).Decode(&f.pending) != nil {
		return errtag.Usagef("%s exists, and is not from an interrupted dcann gate invite: move it away", f.pendingPath())
	}
	return err
}

func (f *codeFile) pendingPath() string { return f.file.Name() + ".pending" }

func (f *codeFile) writer(to io.Writer) *table.Writer {
	return table.NewWriter(to, f.list.Separator(), f.list.Header.Cells, codeColumns)
}

// begin saves the accounts as the pending batch, before they are sent to the gate.
func (f *codeFile) begin(accounts []account) error {
	size, err := f.file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	f.pending = pendingBatch{Accounts: accounts, Offset: size}
	var saved bytes.Buffer
	if err := gob.NewEncoder(&saved).Encode(f.pending); err != nil {
		return err
	}
	return durable.Replace(f.pendingPath(), saved.Bytes(), 0o600)
}

// The method finish appends a row for each pending account that received a code, and removes the .pending file. It skips any
// bytes that an interrupted run has already written.
func (f *codeFile) finish(results []admin.Invitation) error {
	var rows bytes.Buffer
	last, err := f.read(max(f.pending.Offset-1, 0), 1)
	if err != nil {
		return err
	}
	if string(last) != "\n" { // an editor removed the final newline
		rows.WriteString("\n")
	}

	w := f.writer(&rows)
	for i, result := range results {
		if result.Code == "" {
			continue
		}
		if err := w.Write(f.pending.Accounts[i].Cells, []string{result.Code, result.Until.Format(time.RFC3339)}); err != nil {
			return err
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}

	written, err := f.read(f.pending.Offset, rows.Len())
	if err != nil {
		return err
	}
	rest, continues := bytes.CutPrefix(rows.Bytes(), written)
	// If the bytes on disk are not the start of these rows, the file was edited. Write all the rows, because a repeated
	// row is better than a lost code.
	if !continues {
		rest = append([]byte("\n"), rest...)
	}
	if err := f.append(rest); err != nil {
		return err
	}
	return os.Remove(f.pendingPath())
}

// read returns up to n bytes from an offset.
func (f *codeFile) read(offset int64, n int) ([]byte, error) {
	return io.ReadAll(io.NewSectionReader(f.file, offset, int64(n)))
}

func (f *codeFile) append(text []byte) error {
	if _, err := f.file.Write(text); err != nil {
		return fmt.Errorf("cannot save the codes: %w", err)
	}
	return f.file.Sync()
}

func (f *codeFile) close() { _ = f.file.Close() } // each write was synced

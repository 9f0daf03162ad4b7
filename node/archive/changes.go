package archive

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json/v2"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"time"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/node/state"
)

// This file writes and reads a change file: a range of applied Raft entries. The package comment has the format.

// ChangeFilePrefix is the start of every change file, whatever its format version.
const ChangeFilePrefix = "dcann changes "

const (
	changesMagic = ChangeFilePrefix + "1\n"

	// maxBlock bounds the header and each entry's data, in bytes, so that a corrupt length cannot cause a huge allocation.
	maxBlock = 4 * state.MaxBatchBytes
)

// ChangeFileHeader describes a change file.
type ChangeFileHeader struct {
	Country string `json:"country"`
	Node    string `json:"node"`    // name of the node that wrote the file
	Version string `json:"version"` // version of the release that wrote the file

	// Timeline is the random ID, in hexadecimal, of the timeline that the Raft indexes belong to. The ID is needed because the
	// same indexes also occur in other registries, and are reused after a restore.
	Timeline string `json:"incarnation"`

	After     uint64    `json:"after"`     // the Raft index of the state to which the file's entries apply
	Index     uint64    `json:"index"`     // Raft index of the last entry, or After if there are no entries
	Term      uint64    `json:"term"`      // Raft term at Index
	StateHash string    `json:"stateHash"` // the state hash at Index, in hexadecimal
	Created   time.Time `json:"created"`

	// Stale is true if the node could not confirm that it had applied every acknowledged write.
	Stale bool `json:"stale,omitzero"`
}

// entryPrefix precedes the data of an entry.
type entryPrefix struct {
	Index, Term   uint64
	Configuration bool
}

// WriteChangeFile writes a change file. The entries must be in ascending order, and the last one must have the index h.Index.
// After an error, the output lacks its checksum, so no reader accepts it.
func WriteChangeFile(w io.Writer, h ChangeFileHeader, entries iter.Seq2[state.Entry, error]) error {
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}

	sum := sha256.New()
	// The errors of these first writes can be ignored. After an error, a bufio.Writer fails every later write too.
	out := bufio.NewWriterSize(io.MultiWriter(w, sum), chunk)
	_, _ = out.WriteString(changesMagic)
	if err := writeBlock(out, text); err != nil {
		return err
	}

	for e, err := range entries {
		if err != nil {
			return err
		}
		_ = binary.Write(out, binary.BigEndian, entryPrefix{e.Index, e.Term, e.Configuration})
		if err := writeBlock(out, e.Data); err != nil {
			return err
		}
	}

	if err := out.Flush(); err != nil {
		return err
	}
	_, err = w.Write(sum.Sum(nil))
	return err
}

func writeBlock(w io.Writer, data []byte) error {
	if err := binary.Write(w, binary.BigEndian, uint32(len(data))); err != nil {
		return err
	}
	_, err := w.Write(data)
	return err
}

// ReadChangeFile reads a change file to its end, and verifies it. The optional callback "visit" is called with each entry, and
// may retain the entry. The checksum is verified only after the last entry. A caller that cannot undo its work should therefore
// read the file twice: first to verify it, and then to use the entries.
//
// The error is a *DamagedError if the stream is not a complete change file. Any other error comes from r or from the callback.
func ReadChangeFile(r io.Reader, visit func(state.Entry) error) (ChangeFileHeader, error) {
	in := &changesReader{r: bufio.NewReader(r), sum: sha256.New()}
	h, err := in.header()
	if err != nil {
		return h, err
	}

	for last := h.After; last < h.Index; {
		e, err := in.entry()
		if err != nil {
			return h, err
		}
		if e.Index <= last || e.Index > h.Index {
			return h, in.damaged("an entry has the index %d: expected %d to %d", e.Index, last+1, h.Index)
		}
		last = e.Index

		if visit == nil {
			continue
		}
		if err := visit(e); err != nil {
			return h, err
		}
	}
	return h, in.end()
}

// ReadChangeFileHeader reads the beginning of a change file. The header is not verified, since the checksum comes last.
func ReadChangeFileHeader(r io.Reader) (ChangeFileHeader, error) {
	in := &changesReader{r: bufio.NewReader(r), sum: sha256.New()}
	return in.header()
}

type changesReader struct {
	r      *bufio.Reader
	sum    hash.Hash // hash of all bytes read so far
	offset int64
}

func (in *changesReader) header() (h ChangeFileHeader, _ error) {
	start, err := in.read(len(changesMagic))
	if err != nil {
		return h, err
	}
	if string(start) != changesMagic {
		var version int
		_, _ = fmt.Sscanf(string(start), ChangeFilePrefix+"%d", &version) // version stays 0 if the prefix does not match
		if err := formatversion.Check("the change file", version, 1); err != nil {
			return h, unsupportedFormatError{&DamagedError{Detail: err.Error()}}
		}
		return h, &DamagedError{Detail: fmt.Sprintf("it begins with %q: expected %q", start, changesMagic)}
	}

	text, err := in.block()
	if err != nil {
		return h, err
	}
	if err := json.Unmarshal(text, &h); err != nil {
		return h, in.damaged("the header: %v", err)
	}
	if h.Index < h.After {
		return h, in.damaged("the header's range ends at %d, before its start %d", h.Index, h.After)
	}
	return h, nil
}

func (in *changesReader) entry() (state.Entry, error) {
	var prefix entryPrefix
	raw, err := in.read(binary.Size(prefix))
	if err != nil {
		return state.Entry{}, err
	}
	if _, err := binary.Decode(raw, binary.BigEndian, &prefix); err != nil {
		return state.Entry{}, err
	}

	data, err := in.block()
	return state.Entry{Index: prefix.Index, Term: prefix.Term, Configuration: prefix.Configuration, Data: data}, err
}

// The method end verifies the checksum, and checks that nothing follows the checksum.
func (in *changesReader) end() error {
	offset := in.offset
	got := in.sum.Sum(nil)
	want, err := in.read(sumLen)
	if err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return mismatch(offset, "", got, want)
	}

	_, err = in.r.ReadByte()
	if err == nil {
		return in.damaged("bytes follow the end")
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// The method block returns the next block, which is stored after a 4-byte length.
func (in *changesReader) block() ([]byte, error) {
	raw, err := in.read(4)
	if err != nil {
		return nil, err
	}

	length := binary.BigEndian.Uint32(raw)
	if length > maxBlock {
		return nil, in.damaged("a part has %d bytes: expected at most %d", length, maxBlock)
	}
	return in.read(int(length))
}

func (in *changesReader) read(length int) ([]byte, error) {
	data := make([]byte, length)
	n, err := io.ReadFull(in.r, data)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, truncated(in.offset, "", int64(n), int64(length))
	}
	if err != nil {
		return nil, err
	}

	in.sum.Write(data)
	in.offset += int64(length)
	return data, nil
}

func (in *changesReader) damaged(format string, args ...any) error {
	return &DamagedError{Offset: in.offset, Detail: fmt.Sprintf(format, args...)}
}

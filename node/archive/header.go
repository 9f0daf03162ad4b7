package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/formatversion"
)

// This file defines the header of an archive, and encodes and decodes it. An archive is a stream that holds the files of
// a node's state database, as a backup or as a Raft snapshot. The stream begins with a prefix (the magic and the length
// of the header), the header as JSON, and the header's SHA-256. Each file follows with its SHA-256, and a SHA-256 of
// the whole stream comes last.

// The limits of the format, for writers and readers.
const (
	// MaxHeaderBytes is the maximum size of the header's JSON. It has room for some 200,000 files: six terabytes of 32 MiB Pebble
	// tables.
	MaxHeaderBytes = 8 << 20

	// MaxKindLen is the maximum length of Header.Kind in bytes.
	MaxKindLen = 32

	// MaxNameLen is the maximum length of a file name in bytes.
	MaxNameLen = 128
)

const (
	magic     = "dcann archive 1\n"
	prefixLen = len(magic) + 4
	sumLen    = sha256.Size
)

// Header describes what the archive holds.
type Header struct {
	// Kind is free text of at most MaxKindLen bytes. The registry writes "backup", or "checkpoint" for a Raft snapshot.
	Kind               string    `json:"kind"`
	Country            string    `json:"country"`
	Node               string    `json:"node"`          // name of the node that wrote the archive
	Version            string    `json:"version"`       // version of the release that wrote the archive
	ClusterVersion     uint32    `json:"level"`         // cluster version of the archived state
	Index              uint64    `json:"index"`         // Raft index of the last applied entry
	Term               uint64    `json:"term"`          // Raft term of that entry
	Position           uint64    `json:"position"`      // next position in the registry's log
	StateHash          string    `json:"stateHash"`     // the state hash at Index, in hexadecimal
	Configuration      []byte    `json:"configuration"` // encoded Raft configuration
	ConfigurationIndex uint64    `json:"configurationIndex"`
	Created            time.Time `json:"created"` // UTC

	// AsOf is set only on a stale archive, whose node could not confirm that it was up to date. Such an archive holds every write
	// that was acknowledged before AsOf (UTC), and may lack later ones. If even that time is unknown, AsOf points to the zero
	// time (see unknownAge).
	AsOf *time.Time `json:"asOf,omitzero"`

	// Published is the last signed checkpoint (name, size and root hash) of the registry's transparency log. It is empty
	// if there is none.
	Published string `json:"published,omitzero"`

	Files []FileInfo `json:"files"` // NewSourceDir fills this list, sorted by name
}

// unknownAge represents a zero Header.AsOf in the JSON. The zero time itself is unsuitable: the encoder would omit it, so the
// archive would look current. Earlier releases also reject a header that contains the zero time.
var unknownAge = time.Unix(0, 0).UTC()

type FileInfo struct {
	Name string `json:"name"` // matches [A-Za-z0-9._-]{1,128}, and is neither "." nor ".."
	Size int64  `json:"size"` // bytes
}

// ContentSize returns the total size of the files in bytes.
func (h *Header) ContentSize() (sum int64) {
	for _, f := range h.Files {
		sum += f.Size
	}
	return sum
}

// framingSize returns the size of the archive without the files' contents, in bytes. The argument "encoded" is the size of the
// header's JSON.
func (h *Header) framingSize(encoded int) int64 {
	return int64(prefixLen+encoded+sumLen) + int64(len(h.Files)+1)*int64(sumLen)
}

// check returns an error if the header breaks a rule of the format. Writers and readers call it.
func (h *Header) check() error {
	if len(h.Kind) > MaxKindLen {
		return fmt.Errorf("the field 'kind' in the archive's header has %d bytes: expected at most %d", len(h.Kind), MaxKindLen)
	}

	sum := int64(0)
	for i, f := range h.Files {
		switch {
		case !validName(f.Name):
			return fmt.Errorf("file name %.200q: it must not be . or .., and must have 1 to %d of A-Z a-z 0-9 . _ -", f.Name, MaxNameLen)
		case i > 0 && f.Name == h.Files[i-1].Name:
			return fmt.Errorf("the archive has two files named %s", f.Name)
		case i > 0 && f.Name < h.Files[i-1].Name:
			return fmt.Errorf("file %s comes after %s: the archive's files must be in the order of their names",
				f.Name, h.Files[i-1].Name)
		case f.Size < 0:
			return fmt.Errorf("the archive's header gives file %s a negative size, %d bytes", f.Name, f.Size)
		case f.Size > maxContent-sum:
			return fmt.Errorf("the archive is too large: with file %s, the files total more than %d bytes", f.Name, maxContent)
		}
		sum += f.Size
	}
	return nil
}

// maxContent is the maximum total size of the files. It leaves room for the header and checksums, so that the archive's size
// cannot overflow.
const maxContent = math.MaxInt64 >> 1

func validName(s string) bool {
	if s == "." || s == ".." {
		return false
	}
	if len(s) < 1 || len(s) > MaxNameLen {
		return false
	}
	return !strings.ContainsFunc(s, func(c rune) bool { return !strings.ContainsRune(nameCharacters, c) })
}

const nameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

// encode returns the prefix, the header's JSON and its SHA-256.
func (h *Header) encode() ([]byte, error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	text, err := h.json()
	if err != nil {
		return nil, err
	}
	if len(text) > MaxHeaderBytes {
		return nil, fmt.Errorf("the archive's header of %d files has %d bytes: expected at most %d",
			len(h.Files), len(text), MaxHeaderBytes)
	}

	b := make([]byte, 0, prefixLen+len(text)+sumLen)
	b = append(b, magic...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(text)))
	b = append(b, text...)
	sum := sha256.Sum256(text)
	return append(b, sum[:]...), nil
}

// The method json returns the canonical JSON of the header.
func (h *Header) json() ([]byte, error) {
	canonical := *h
	canonical.Created = h.Created.UTC().Round(0)
	if h.AsOf != nil {
		asOf := h.AsOf.UTC().Round(0)
		if asOf.IsZero() {
			asOf = unknownAge
		}
		canonical.AsOf = &asOf
	}
	text, err := json.Marshal(&canonical)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the archive's header: %w", err)
	}
	return text, nil
}

// decodePrefix checks the magic and the format version, and returns the length of the header.
func decodePrefix(b []byte) (headerLen int, err error) {
	if bytes.HasPrefix(b, []byte(ChangeFilePrefix)) {
		return 0, unsupportedFormatError{&DamagedError{Detail: "this is a change file: expected the full backup that it follows"}}
	}
	if string(b[:len(magic)]) != magic {
		var version int
		_, _ = fmt.Sscanf(string(b[:len(magic)]), "dcann archive %d", &version) // version stays 0 if the prefix does not match
		if err := formatversion.Check("the archive", version, 1); err != nil {
			return 0, unsupportedFormatError{&DamagedError{Detail: err.Error()}}
		}
		return 0, &DamagedError{Detail: fmt.Sprintf("it begins with %q: expected %q", b[:len(magic)], magic)}
	}

	n := binary.BigEndian.Uint32(b[len(magic):])
	if n < 2 || n > MaxHeaderBytes {
		detail := fmt.Sprintf("the header has %d bytes: expected 2 to %d", n, MaxHeaderBytes)
		return 0, &DamagedError{Offset: int64(len(magic)), Detail: detail}
	}
	return int(n), nil
}

// decodeHeader verifies the header's JSON against sum and decodes it. The JSON must be canonical, so that no two readers
// can interpret it differently.
func decodeHeader(text, sum []byte) (Header, error) {
	if got := sha256.Sum256(text); !bytes.Equal(got[:], sum) {
		return Header{}, mismatch(int64(prefixLen), "", got[:], sum)
	}

	var h Header
	err := json.Unmarshal(text, &h, json.RejectUnknownMembers(true))
	if errors.Is(err, json.ErrUnknownName) { // the checksum matched, so the unknown name is not caused by corruption
		detail := fmt.Sprintf("the archive is from a newer release, so upgrade dcann: its header: %v", err)
		return Header{}, unsupportedFormatError{&DamagedError{Offset: int64(prefixLen), Detail: detail}}
	}

	if err == nil {
		err = h.check()
	}
	if err == nil {
		err = h.checkCanonical(text)
	}
	if err != nil {
		return Header{}, &DamagedError{Offset: int64(prefixLen), Detail: fmt.Sprintf("the header: %v", err)}
	}

	if h.AsOf != nil && h.AsOf.Equal(unknownAge) {
		h.AsOf = new(time.Time)
	}
	return h, nil
}

// checkCanonical returns an error unless text is the canonical JSON of h.
func (h *Header) checkCanonical(text []byte) error {
	canonical, err := h.json()
	if err != nil {
		return err
	}
	if !bytes.Equal(canonical, text) {
		return errors.New("the archive's header is not in canonical form")
	}
	return nil
}

// DamagedError is the error for a stream that is not a valid archive: it is truncated, altered, has trailing bytes, or
// is not an archive at all.
type DamagedError struct {
	Offset int64  // where in the stream the damaged part begins
	File   string // name of the file that is damaged, if any
	Detail string // what was found and what was expected
}

func (e *DamagedError) Error() string {
	if e.File != "" {
		return fmt.Sprintf("damaged archive: file %s, at byte %d: %s", e.File, e.Offset, e.Detail)
	}
	return fmt.Sprintf("damaged archive: at byte %d: %s", e.Offset, e.Detail)
}

// unsupportedFormatError reports a file that is undamaged but unusable: it is from a newer release, or is a change file where an
// archive was expected. Its message does not say "damaged". It still unwraps to a *DamagedError, like every error for an
// unreadable stream.
type unsupportedFormatError struct{ cause *DamagedError }

func (e unsupportedFormatError) Error() string { return e.cause.Detail }
func (e unsupportedFormatError) Unwrap() error { return e.cause }

func truncated(offset int64, file string, got, want int64) error {
	return &DamagedError{Offset: offset, File: file,
		Detail: fmt.Sprintf("it ends after %d bytes of this part: expected %d", got, want)}
}

func mismatch(offset int64, file string, got, want []byte) error {
	return &DamagedError{Offset: offset, File: file, Detail: fmt.Sprintf("SHA-256 is %x: the archive says %x", got, want)}
}

package archive

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/node/state"
)

var (
	sampleHeader  = ChangeFileHeader{Country: "xa", Node: "n1", Timeline: "0a", After: 4, Index: 7, Term: 3, StateHash: "ff"}
	sampleEntries = []state.Entry{{Index: 5, Term: 2, Data: []byte("batch")}, {Index: 7, Term: 3, Configuration: true, Data: []byte("c")}}
)

// encodeChanges returns a file with sampleHeader and these entries.
func encodeChanges(t testing.TB, entries ...state.Entry) []byte {
	var file bytes.Buffer
	err := WriteChangeFile(&file, sampleHeader, func(yield func(state.Entry, error) bool) {
		for _, e := range entries {
			yield(e, nil)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// A change file holds Raft entries. Its byte layout is fixed, and it reads back unchanged.
func TestChangeFileIsReadBackUnchanged(t *testing.T) {
	file := encodeChanges(t, sampleEntries...)

	// The file begins with the format's name, the header's length and the header. The first entry follows: index 5, term
	// 2, the configuration flag, the length 5, and the data.
	const stored = "dcann changes 1\n\x00\x00\x00\x8b" + `{"country":"xa","node":"n1","version":"","incarnation":"0a",` +
		`"after":4,"index":7,"term":3,"stateHash":"ff","created":"0001-01-01T00:00:00Z"}` +
		"\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x00\x05batch"
	if !bytes.HasPrefix(file, []byte(stored)) {
		t.Errorf("the file is %q, want the prefix %q", file, stored)
	}

	var got []state.Entry
	h, err := ReadChangeFile(bytes.NewReader(file), func(e state.Entry) error {
		got = append(got, e)
		return nil
	})
	if err != nil || h != sampleHeader || !reflect.DeepEqual(got, sampleEntries) {
		t.Errorf("got %+v, %+v, %v, want %+v, %+v", h, got, err, sampleHeader, sampleEntries)
	}
}

func TestReadChangeFileRejectsDamagedFile(t *testing.T) {
	whole := encodeChanges(t, sampleEntries...)
	bad := [][]byte{
		append(slices.Clone(whole), 0),                                         // a trailing byte
		encodeChanges(t, sampleEntries[0]),                                     // this file ends before it reaches the index in its header
		encodeChanges(t, sampleEntries[0], sampleEntries[0], sampleEntries[1]), // a repeated entry
	}

	// Also truncate the file, and flip a bit, at every offset.
	for i := range whole {
		altered := slices.Clone(whole)
		altered[i] ^= 1
		bad = append(bad, whole[:i], altered)
	}

	for _, file := range bad {
		_, err := ReadChangeFile(bytes.NewReader(file), nil)
		if _, damaged := errors.AsType[*DamagedError](err); !damaged {
			t.Errorf("%q: got %v, want a DamagedError", file, err)
		}
	}
}

// The first line names the format version. This release supports only version 1.
func TestErrorForNewerFormatSuggestsUpgrade(t *testing.T) {
	_, err := ReadChangeFile(strings.NewReader("dcann changes 2\n"), nil)
	if err == nil || !strings.Contains(err.Error(), "upgrade") || strings.HasPrefix(err.Error(), "damaged") {
		t.Errorf("got %v, want the advice to upgrade", err)
	}
}

// ReadChangeFile must either succeed or return a DamagedError, whatever the input.
func FuzzReadChanges(f *testing.F) {
	f.Add(encodeChanges(f, sampleEntries...))
	f.Fuzz(func(t *testing.T, file []byte) {
		_, err := ReadChangeFile(bytes.NewReader(file), nil)
		if _, damaged := errors.AsType[*DamagedError](err); err != nil && !damaged {
			t.Errorf("got %v, want a DamagedError", err)
		}
	})
}

package archive

import (
	"bytes"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Verify, like Receive, accepts a complete archive, and rejects a truncated or altered one.
func TestVerifyAcceptsOnlyIntactArchive(t *testing.T) {
	t.Parallel()
	whole := archiveOf(t, sampleFiles())
	want, err := Receive(vfs.NewMem(), bytes.NewReader(whole), "to", ReceiveLimits{}, nil)
	must(t, err)

	got, err := Verify(bytes.NewReader(whole))
	must(t, err)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("header %+v, want %+v", got, want)
	}

	for i := 0; i < len(whole); i += 13 { // tries a sample of the bytes (TestReceiveDetectsEveryAlteredByte tries all)
		altered := bytes.Clone(whole)
		altered[i] ^= 1
		for what, damaged := range map[string][]byte{"cut": whole[:i], "altered": altered} {
			var e *DamagedError
			if _, err := Verify(bytes.NewReader(damaged)); !errors.As(err, &e) {
				t.Fatalf("%s at byte %d: got %v, want a DamagedError", what, i, err)
			}
		}
	}

	if _, err := Verify(bytes.NewReader(append(whole, 0))); err == nil {
		t.Error("archive with a trailing byte: got nil, want an error")
	}
}

func TestHeaderOfArchiveWithUnknownAgeSurvivesRoundTrip(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	writeFiles(t, fs, "from", sampleFiles())
	header := testHeader()
	header.AsOf = new(time.Time)
	src, err := NewSourceDir(fs, "from", header)
	must(t, err)
	var stream bytes.Buffer
	_, err = src.WriteTo(&stream)
	must(t, err)

	if want := `"asOf":"1970-01-01T00:00:00Z"`; !bytes.Contains(stream.Bytes(), []byte(want)) {
		t.Errorf("the header lacks %s, which earlier releases can read", want)
	}
	got, err := Verify(&stream)
	must(t, err)
	if got.AsOf == nil || !got.AsOf.IsZero() {
		t.Errorf("AsOf is %v, want the zero time", got.AsOf)
	}
}

package storagetest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/dcann/dcann/apps/storage"
)

// NewBlobName returns a random, valid blob name.
func NewBlobName() string { return strings.ToLower(rand.Text())[:26] }

// RunBlobsConformanceTests runs the conformance tests for storage.Blobs. chunkBytes is the size of the pieces in which the store
// writes a blob. The tests use blobs that are both smaller and larger than that.
func RunBlobsConformanceTests(t *testing.T, blobs storage.Blobs, chunkBytes int) {
	content := make([]byte, 2*chunkBytes+3)
	rand.Read(content)

	t.Run("round trip", func(t *testing.T) {
		for _, size := range []int{0, 1, 1000, chunkBytes / 8, chunkBytes, len(content)} {
			roundTrip(t, blobs, content[:size])
		}
	})

	t.Run("a failed upload leaves nothing", func(t *testing.T) {
		// A truncated request body ends with ErrUnexpectedEOF. io.ReadFull returns the same error for a short final read, so a
		// store could mistake the truncation for a normal end.
		for _, cause := range []error{errRefused, io.ErrUnexpectedEOF} {
			for _, size := range []int{0, 1000, chunkBytes + 1000} {
				name := NewBlobName()
				err := blobs.Put(t.Context(), name, io.MultiReader(bytes.NewReader(content[:size]), iotest.ErrReader(cause)))
				if !errors.Is(err, cause) {
					t.Errorf("Put that fails after %d bytes: %v, want %v", size, err, cause)
				}
				absent(t, blobs, name)
			}
		}
	})

	t.Run("ended context", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		name := NewBlobName()
		if err := blobs.Put(ctx, name, strings.NewReader("x")); !errors.Is(err, context.Canceled) {
			t.Errorf("Put: %v", err)
		}
		absent(t, blobs, name)
	})

	t.Run("a listing resumes", func(t *testing.T) { resumesListing(t, blobs) })

	t.Run("bad names", func(t *testing.T) {
		for _, name := range []string{"", "format", "../" + NewBlobName()[3:], strings.ToUpper(NewBlobName()), NewBlobName() + "a"} {
			_, err := blobs.Open(t.Context(), name)
			if err == nil || blobs.Put(t.Context(), name, strings.NewReader("x")) == nil || blobs.Delete(t.Context(), name) == nil {
				t.Errorf("%q passes as a name", name)
			}
		}
	})
}

func resumesListing(t *testing.T, blobs storage.Blobs) {
	for _, first := range "27amz" {
		name := string(first) + NewBlobName()[1:]
		Must(t, blobs.Put(t.Context(), name, strings.NewReader("x")))
		defer func() { Must(t, blobs.Delete(t.Context(), name)) }()
	}
	list := func(from string) (names, positions []string) {
		Must(t, blobs.ListFrom(t.Context(), from, func(name, position string) error {
			names = append(names, name)
			positions = append(positions, position)
			return nil
		}))
		return names, positions
	}

	all, positions := list("")
	middle := len(all) / 2
	for _, from := range []string{positions[middle], positions[middle][:1]} {
		rest, _ := list(from)
		if len(rest) == len(all) || !strings.HasSuffix(strings.Join(rest, " "), strings.Join(all[middle+1:], " ")) {
			t.Errorf("from %q: %v, want the second half of %v", from, rest, all)
		}
	}
}

func roundTrip(t *testing.T, blobs storage.Blobs, content []byte) {
	name := NewBlobName()
	size := int64(len(content))
	Must(t, blobs.Put(t.Context(), name, iotest.HalfReader(bytes.NewReader(content))))
	f, err := blobs.Open(t.Context(), name)
	Must(t, err)

	for _, seek := range []struct {
		offset int64
		whence int
		at     int64
	}{{0, io.SeekEnd, size}, {0, io.SeekStart, 0}, {-size / 3, io.SeekCurrent, size - size/3}, {size / 2, io.SeekStart, size / 2}} {
		at, err := f.Seek(seek.offset, seek.whence)
		Must(t, err)
		got, err := io.ReadAll(f)
		if err != nil || at != seek.at || !bytes.Equal(got, content[at:]) {
			t.Fatalf("a blob of %d bytes, after Seek%v: at %d, %d bytes, %v", size, seek, at, len(got), err)
		}
	}
	Must(t, f.Close())

	Must(t, blobs.Delete(t.Context(), name))
	absent(t, blobs, name)
	Must(t, blobs.Delete(t.Context(), name))
}

func absent(t *testing.T, blobs storage.Blobs, name string) {
	t.Helper()
	if _, err := blobs.Open(t.Context(), name); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("Open of an absent blob: %v", err)
	}
}

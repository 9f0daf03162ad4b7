package gate

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// A backup is the line backupMagic and then frames: a kind, and a key and a value, each after its length as a
// varint.
const backupMagic = "dcann-gate-backup\n"

const (
	frameHeader = 'H' // value: backupHeader; the first
	frameRow    = 'R'
	frameBlob   = 'B' // key: its name; value: a part of it, and an empty one at its end
	frameEnd    = 'E' // value: SHA-256 of all frames before
)

type backupHeader struct {
	Format   int
	Provider registry.ID
	Time     int64
	Files    bool
}

type frameWriter struct {
	w   *bufio.Writer
	sum hash.Hash
	err error
}

func (f *frameWriter) frame(kind byte, key string, value []byte) {
	head := binary.AppendUvarint(append(binary.AppendUvarint([]byte{kind}, uint64(len(key))), key...), uint64(len(value)))
	for _, part := range [][]byte{head, value} {
		if f.sum.Write(part); f.err == nil {
			_, f.err = f.w.Write(part)
		}
	}
}

// writeBackup writes a snapshot of the rows. If h.Files is set, it then writes the blobs that those rows name.
func writeBackup(ctx context.Context, w io.Writer, s store, blobs storage.Blobs, h backupHeader) error {
	header, err := cbor.Marshal(h)
	if err != nil {
		return err
	}
	// The blobs are copied after the snapshot, to keep it short. Their names go to a file, as there may be many.
	names, err := os.CreateTemp("", "dcann-gate-backup-")
	if err != nil {
		return err
	}
	defer os.Remove(names.Name())
	defer names.Close()
	out := &frameWriter{w: bufio.NewWriterSize(w, partBytes), sum: sha256.New()}
	_, out.err = out.w.WriteString(backupMagic)
	out.frame(frameHeader, "", header)
	if err := backUpRows(ctx, s, out, names); err != nil {
		return err
	}
	if h.Files {
		if err := backUpBlobs(ctx, s, blobs, out, names); err != nil {
			return err
		}
	}
	if out.frame(frameEnd, "", out.sum.Sum(nil)); out.err != nil {
		return out.err
	}
	return out.w.Flush()
}

// backUpRows writes the rows to out. For each blob it writes a line to names: the blob's name and its row's key.
func backUpRows(ctx context.Context, s store, out *frameWriter, names io.Writer) error {
	lines := bufio.NewWriter(names)
	return s.Snapshot(ctx, func(r storage.Reader) error {
		t := &rows{reader: r}
		err := r.Scan("", "", func(key string, value []byte) bool {
			if key == keyGate || strings.HasPrefix(key, assertions) {
				return true
			}
			var d deleted
			if strings.HasPrefix(key, files) {
				t.decode(key, value, &d.File)
			} else if strings.HasPrefix(key, deletedOf) {
				t.decode(key, value, &d)
			}
			if d.File.Blob != "" {
				fmt.Fprintln(lines, d.File.Blob, key)
			}
			out.frame(frameRow, key, value)
			return out.err == nil && t.err == nil
		})
		return errors.Join(err, t.err, out.err, lines.Flush())
	})
}

func backUpBlobs(ctx context.Context, s store, blobs storage.Blobs, out *frameWriter, names io.ReadSeeker) error {
	if _, err := names.Seek(0, io.SeekStart); err != nil {
		return err
	}
	lines, part := bufio.NewScanner(names), make([]byte, partBytes)
	for out.err == nil && lines.Scan() {
		name, key, _ := strings.Cut(lines.Text(), " ")
		content, err := blobs.Open(ctx, name)
		if errors.Is(err, storage.ErrNotFound) {
			if still, err := s.read(ctx, key, new(anyValue)); err == nil && !still {
				continue // it was removed for good since the snapshot
			}
		}
		if err != nil {
			return fmt.Errorf("back up the blob %s: %w", name, err)
		}
		for err == nil {
			var n int
			if n, err = content.Read(part); n > 0 {
				out.frame(frameBlob, name, part[:n])
			}
			err = errors.Join(out.err, ctx.Err(), err)
		}
		if content.Close(); !errors.Is(err, io.EOF) {
			return fmt.Errorf("back up the blob %s: %w", name, err)
		}
		out.frame(frameBlob, name, nil)
	}
	return lines.Err()
}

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

// Backup writes all places, grants and receipts as of one moment, while the gate serves. With withFiles, and
// without an upstream, it also has the content of all files. A backup has personal data, and no secret of
// the gate.
func (g *Gate) Backup(ctx context.Context, w io.Writer, withFiles bool) error {
	withFiles = withFiles && g.config.Blobs != nil
	header, err := cbor.Marshal(backupHeader{format, g.config.Provider, g.now().Unix(), withFiles})
	if err != nil {
		return err
	}
	// The names of the blobs wait in a file: they may be many, and the snapshot should end soon.
	names, err := os.CreateTemp("", "dcann-gate-backup-")
	if err != nil {
		return err
	}
	defer os.Remove(names.Name())
	defer names.Close()
	out := &frameWriter{w: bufio.NewWriterSize(w, partBytes), sum: sha256.New()}
	_, out.err = out.w.WriteString(backupMagic)
	out.frame(frameHeader, "", header)
	if err := g.backUpRows(ctx, out, names); err != nil {
		return err
	}
	if withFiles {
		if err := g.backUpBlobs(ctx, out, names); err != nil {
			return err
		}
	}
	if out.frame(frameEnd, "", out.sum.Sum(nil)); out.err != nil {
		return out.err
	}
	return out.w.Flush()
}

// backUpRows writes the rows, and to names a line for each blob: its name, and the key of its row.
func (g *Gate) backUpRows(ctx context.Context, out *frameWriter, names io.Writer) error {
	lines := bufio.NewWriter(names)
	return g.store.Snapshot(ctx, func(r storage.Reader) error {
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

func (g *Gate) backUpBlobs(ctx context.Context, out *frameWriter, names io.ReadSeeker) error {
	if _, err := names.Seek(0, io.SeekStart); err != nil {
		return err
	}
	lines, part := bufio.NewScanner(names), make([]byte, partBytes)
	for out.err == nil && lines.Scan() {
		name, key, _ := strings.Cut(lines.Text(), " ")
		content, err := g.config.Blobs.Open(ctx, name)
		if errors.Is(err, storage.ErrNotFound) {
			if still, err := g.store.read(ctx, key, new(anyValue)); err == nil && !still {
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

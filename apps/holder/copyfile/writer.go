package copyfile

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// inMemory is the size up to which an incoming file is buffered in memory. The rest of a larger file is buffered on
// disk.
const inMemory = 1 << 20

// Writer writes a copy to a temporary file, which Commit renames. It is not safe for concurrent use.
type Writer struct {
	Index // the caller appends to Index.Strands

	file  *outfile.PendingFile
	dir   string
	spool *os.File
	head  bytes.Buffer
	zip   *zip.Writer
	names entryNames
}

// Create starts a copy in a temporary file next to path. The caller must call Close.
func Create(path string, passport registry.ID, madeAt time.Time) (_ *Writer, err error) {
	w := &Writer{Index: Index{V: version, Passport: passport, Made: madeAt.UTC().Truncate(time.Second)}, names: entryNames{}}
	w.dir = filepath.Dir(path)
	if w.file, err = outfile.NewPendingFile(path); err != nil {
		return nil, err
	}
	w.zip = zip.NewWriter(w.file)
	fast, _ := flate.NewWriter(nil, flate.BestSpeed) // fails only for an invalid level
	w.zip.RegisterCompressor(zip.Deflate, func(to io.Writer) (io.WriteCloser, error) {
		fast.Reset(to)
		return fast, nil
	})
	return w, nil
}

// AddFile adds a file to a strand of the index, and sets the file's entry, size and digest. If reading the content fails, the
// copy is unchanged.
func (w *Writer) AddFile(s *Strand, f File, content io.Reader) error {
	hash := sha256.New()
	whole, err := w.receive(io.TeeReader(content, hash))
	if err != nil {
		return err
	}

	f.Entry = w.names.add(s.ID, f.Name)
	f.SHA256 = hex.EncodeToString(hash.Sum(nil))
	f.Modified = f.Modified.UTC()
	entry, err := w.create(f.Entry, cmp.Or(f.Modified, w.Made))
	if err != nil {
		return err
	}
	f.Size, err = io.Copy(entry, whole)
	s.Files = append(s.Files, f)
	return err
}

// The receive method buffers the whole content before the content is written, because a ZIP writer cannot remove a partly written
// entry.
func (w *Writer) receive(content io.Reader) (io.Reader, error) {
	w.head.Reset()
	n, err := w.head.ReadFrom(io.LimitReader(content, inMemory))
	if err != nil || n < inMemory {
		return &w.head, err
	}
	if w.spool == nil {
		if w.spool, err = os.CreateTemp(w.dir, ".new-file-"); err != nil {
			return nil, err
		}
	}
	n, err = io.Copy(io.NewOffsetWriter(w.spool, 0), content)
	return io.MultiReader(&w.head, io.NewSectionReader(w.spool, 0, n)), err
}

func (w *Writer) create(name string, modified time.Time) (io.Writer, error) {
	header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: modified.Local(), Flags: flagUTF8}
	header.SetMode(0o600)
	return w.zip.CreateHeader(header)
}

func (w *Writer) addJSON(name string, v any) error {
	entry, err := w.create(name, w.Made)
	if err != nil {
		return err
	}
	return json.MarshalWrite(entry, v)
}

func (w *Writer) AddGrant(name grant.Name, g Grant) error {
	g.V = version
	w.Grants = append(w.Grants, name)
	return w.addJSON(grantsFolder+string(name)+".json", g)
}

// Commit finishes the copy, and verifies it by reading it back. The checkNewCopy callback then chooses what happens to an
// existing file with the same name. If both files are kept, one gets a date in its name, and Commit returns that path.
func (w *Writer) Commit(ctx context.Context, checkNewCopy func(*Reader) (outfile.CheckResult, error)) (datedPath string, _ error) {
	if err := errors.Join(w.addJSON(indexEntry, &w.Index), w.zip.Close()); err != nil {
		return "", err
	}

	return w.file.Commit(func(path string) (outfile.CheckResult, error) {
		r, err := Open(path)
		if err == nil {
			defer r.Close()
			err = r.verify(ctx)
		}
		if err != nil {
			return outfile.CheckResult{}, fmt.Errorf("the copy failed verification after it was written: %w", err)
		}

		r.Index = w.Index // restores the fields that are not written to the file, such as Lossy
		return checkNewCopy(r)
	})
}

func (r *Reader) verify(ctx context.Context) error {
	for _, s := range r.Strands {
		if damaged, err := r.DropDamagedFiles(ctx, s); err != nil {
			return err
		} else if damaged != nil {
			return fmt.Errorf("%s/%s is damaged", s.ID, damaged[0])
		}
	}
	for _, name := range r.Grants {
		if _, err := r.Grant(name); err != nil {
			return err
		}
	}
	return nil
}

// Close removes the temporary files.
func (w *Writer) Close() {
	w.file.Discard()
	if w.spool != nil {
		w.spool.Close()
		hostfs.Remove(w.spool.Name())
	}
}

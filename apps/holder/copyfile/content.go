package copyfile

import (
	"archive/zip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
)

// DropDamagedFiles reads the files of a strand, and verifies their digests. It removes corrupt and missing files from s.Files,
// and returns their names. An archive from an older browser wallet has no digests, so DropDamagedFiles computes them.
func (r *Reader) DropDamagedFiles(ctx context.Context, s *Strand) (damaged []string, _ error) {
	good := s.Files[:0]
	for _, f := range s.Files {
		e := r.entries[r.root+f.Entry]
		if r.Passport == "" {
			f.SHA256 = r.digest(ctx, e)
		} else if e != nil && e.UncompressedSize64 == uint64(f.Size) {
			r.digest(ctx, e)
		}

		// A tool that repacked the archive may have renamed the entry or re-encoded its name. Search the entries of the same
		// size.
		for others := r.bySize[f.Size]; r.found[f.SHA256] == nil && r.Passport != "" && len(others) > 0; others = others[1:] {
			r.digest(ctx, others[0])
			r.bySize[f.Size] = others[1:]
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		if e := r.found[f.SHA256]; e != nil && e.UncompressedSize64 == uint64(f.Size) {
			good = append(good, f)
		} else {
			damaged = append(damaged, f.Name)
		}
	}
	s.Files = good
	return damaged, nil
}

// digest returns the SHA-256 of an entry, or "" if its size or its CRC-32 is wrong. It reads each entry once.
func (r *Reader) digest(ctx context.Context, e *zip.File) string {
	if sum, read := r.digests[e]; read {
		return sum
	}

	r.digests[e] = ""
	content, err := e.Open()
	if err != nil {
		return ""
	}
	defer content.Close()

	hash := sha256.New()
	for err == nil && ctx.Err() == nil {
		_, err = io.CopyN(hash, content, 16<<20)
	}
	if err != io.EOF {
		return ""
	}

	sum := hex.EncodeToString(hash.Sum(nil))
	r.digests[e] = sum
	r.found[sum] = e
	return sum
}

// OpenFile opens a file that has passed DropDamagedFiles.
func (r *Reader) OpenFile(f File) (io.ReadCloser, error) {
	e := r.found[f.SHA256]
	if e == nil {
		return nil, fmt.Errorf("cannot read the file %s from the exported copy: it has not passed the checksum check", f.Name)
	}
	return e.Open()
}

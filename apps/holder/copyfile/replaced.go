package copyfile

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/outfile"
)

// FilesOnlyInOlderCopy returns the files that are in an older copy but not in r, grouped by strand. The caller can then keep just
// these files instead of the whole older copy. Such files are normal after edits to files on an upstream server.
//
// The result is nil if r lacks anything other than files. It is also nil if an affected strand has moved or reports data loss.
func (r *Reader) FilesOnlyInOlderCopy(older *Reader, wasDeleted func(*Strand, File) bool) (strands []*Strand) {
	rest := r.FindMissingData(older, func(old *Strand, f File) bool {
		if wasDeleted(old, f) {
			return true
		}
		if now := r.Strand(old.ID); now.Lossy || !now.sameFolder(old) {
			return false
		}

		if len(strands) == 0 || strands[len(strands)-1].ID != old.ID {
			strands = append(strands, &Strand{Strand: old.Strand})
		}
		last := strands[len(strands)-1]
		last.Files = append(last.Files, f)
		return true
	})
	if rest != (MissingData{}) {
		return nil
	}
	return strands
}

// ArchiveReplacedFiles writes the given files of r to a separate, verified archive next to copyPath, and returns its name.
func (r *Reader) ArchiveReplacedFiles(ctx context.Context, copyPath string, strands []*Strand) (string, error) {
	w, err := Create(strings.TrimSuffix(copyPath, filepath.Ext(copyPath))+".replaced.zip", r.Passport, r.Made)
	if err != nil {
		return "", err
	}
	defer w.Close()

	for _, from := range strands {
		damaged, err := r.DropDamagedFiles(ctx, from)
		if err != nil {
			return "", err
		}
		if damaged != nil {
			return "", fmt.Errorf("%s/%s is damaged", from.ID, damaged[0])
		}

		s := &Strand{Strand: from.Strand, Incomplete: "it has only the files that a later copy has replaced"}
		w.Strands = append(w.Strands, s)
		for _, f := range from.Files {
			content, err := r.OpenFile(f)
			if err == nil {
				err = w.AddFile(s, f, content)
				content.Close()
			}
			if err != nil {
				return "", err
			}
		}
	}

	return w.Commit(ctx, func(*Reader) (outfile.CheckResult, error) {
		return outfile.CheckResult{Existing: outfile.KeepBoth, Time: r.Made}, nil
	})
}

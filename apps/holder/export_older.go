package holder

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/apps/holder/copyfile"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/walletdir"
)

// openOlder opens the existing copy at path. The error is fs.ErrNotExist if there is no such file.
func (ex *Exporter) openOlder(path string) (*copyfile.Reader, error) {
	if _, err := os.Lstat(path); err != nil {
		return nil, fs.ErrNotExist
	}
	r, err := copyfile.Open(path)
	if err == nil && r.Passport == ex.device.Owner.Passport {
		return r, nil
	} else if err == nil {
		r.Close()
	}
	return nil, invalid("%s exists and is not a readable copy of your passport, so it is not written over: name another file", path)
}

// The commit method moves the new copy to its final name. It preserves data that exists only in the older copy, unless the holder
// is known to have deleted or overwritten that data. If a vault seems to have lost data, the older copy keeps its name, and the
// method sets e.path to a new name.
//
// If e.optional is set, the method discards an incomplete copy that adds nothing to the older one.
func (ex *Exporter) commit(ctx context.Context, e *export) error {
	var lack copyfile.MissingData
	var replaced string // path of an archive with the files that only the older copy has
	dated, err := e.Commit(ctx, func(written *copyfile.Reader) (outfile.CheckResult, error) {
		older, err := ex.openOlder(e.path) // reopen the file, because another export may have replaced it meanwhile
		if errors.Is(err, fs.ErrNotExist) {
			return outfile.CheckResult{Existing: outfile.Refuse}, nil
		}
		if err != nil {
			return outfile.CheckResult{}, err
		}
		defer older.Close()

		deleted := ex.deletedSince(ctx, older.Made, &e.Index)
		lack = written.FindMissingData(older, deleted)
		incomplete := e.optional && e.gaps != nil
		switch {
		case incomplete && lack.What != "" && older.IsIntactSupersetOf(ctx, written):
			return outfile.CheckResult{}, fmt.Errorf("the existing copy %s was not replaced. The new copy was discarded, "+
				"since it adds nothing and is incomplete: %w", e.path, e.gaps)
		case lack.Lost:
			return outfile.CheckResult{Existing: outfile.KeepBoth, Time: e.Made}, nil
		case lack.What != "":
			if some := written.FilesOnlyInOlderCopy(older, deleted); some != nil {
				if saved, err := older.ArchiveReplacedFiles(ctx, e.path, some); err == nil { // on failure, keep the whole older copy
					replaced = saved
					break
				}
			}
			return outfile.CheckResult{Existing: outfile.SetAside, Time: older.Made}, nil
		}
		return outfile.CheckResult{Existing: outfile.Replace}, nil
	})

	switch {
	case err != nil:
	case lack.Lost:
		ex.device.say("WARNING: %s was not replaced, since it has %s, which the new copy lacks", e.path, lack.What)
		e.path = dated
	case replaced != "":
		ex.device.say("WARNING: the older copy had %s, and there is no record that you changed or deleted it. "+
			"The older versions of all such files were saved in %s. If you changed or deleted them yourself, "+
			"delete that archive. If not, store its files in your vault again",
			lack.What, replaced)
	case lack.What != "":
		ex.device.say("WARNING: the older copy was kept as %s, since it has %s, which the new copy lacks. "+
			"If you no longer need that, delete the older copy", dated, lack.What)
	}
	return err
}

// deletedSince returns a function that reports whether the holder has deleted or overwritten a file since the older copy was
// made. The function checks the deletions that this device has recorded, and looks for the file's version in the trash at the
// strand's vaults.
func (ex *Exporter) deletedSince(ctx context.Context, made time.Time,
	newer *copyfile.Index) func(*copyfile.Strand, copyfile.File) bool {
	note, _ := readCopyNote(ex.device.Wallet.Dir) // without copy.json, the older copy is kept, which is safe
	trash := map[string]map[string][]TrashItem{}  // by strand and name
	return func(s *copyfile.Strand, f copyfile.File) bool {
		if at, noted := note.Deleted[fileKey(s.Strand, f.Name)]; noted && at.After(made) {
			return true
		}

		if trash[s.ID] == nil {
			trash[s.ID] = map[string][]TrashItem{}
			all, _ := ex.trash.versions(ctx, newer.Strand(s.ID).Strand)
			for _, d := range all {
				trash[s.ID][d.Name] = append(trash[s.ID][d.Name], d)
			}
		}

		return slices.ContainsFunc(trash[s.ID][f.Name], func(d TrashItem) bool {
			if d.SHA256 == "" { // a file at an upstream has no digest
				return d.Size == f.Size && !d.Deleted.Deleted.Before(made)
			}
			return d.SHA256 == f.SHA256 && !d.Deleted.Deleted.Before(f.Stored)
		})
	}
}

// fileKey returns a hash that identifies a vault file, so that the wallet directory does not keep the names of deleted
// files.
func fileKey(s registry.Strand, name string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%s %s %s", s.Provider, s.Path, norm.NFC.String(name))))
}

// maxNotedDeletions limits the size of copy.json.
const maxNotedDeletions = 5000

// noteDeletion records a file's deletion for the next export, because a vault remembers a deletion for at most four days.
// noteDeletion ignores errors. At worst, the next export keeps an older copy needlessly.
func noteDeletion(dev *Device, s registry.Strand, name string) {
	note, err := readCopyNote(dev.Wallet.Dir)
	if err != nil || note.Last == nil {
		return
	}
	if note.Deleted == nil || len(note.Deleted) >= maxNotedDeletions {
		note.Deleted = map[string]time.Time{}
	}
	note.Deleted[fileKey(s, name)] = dev.Wallet.Now()
	_ = walletdir.WriteJSON(copyNotePath(dev.Wallet.Dir), note)
}

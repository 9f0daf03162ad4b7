package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/copyfile"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// ExportSummary describes an exported copy of the holder's data.
type ExportSummary struct {
	File    string    `json:"file"`
	Made    time.Time `json:"made"`
	Whole   bool      `json:"whole"` // every vault responded, and every file was read
	Strands int       `json:"strands"`
	Files   int       `json:"files"`
	Bytes   int64     `json:"bytes"`
	Grants  int       `json:"grants"`
}

// copyNote is the content of copy.json.
type copyNote struct {
	V    int            `json:"v"`
	Last *ExportSummary `json:"last"`

	Deleted map[string]time.Time `json:"deleted,omitempty"` // maps a fileKey to the time at which this device deleted the file
}

func copyNotePath(dir wallet.Dir) string { return walletdir.FilePath(dir, "copy.json") }

// LastExport returns the summary of the last copy that this device has exported, or nil.
func LastExport(dir wallet.Dir) (*ExportSummary, error) {
	note, err := readCopyNote(dir)
	return note.Last, err
}

func readCopyNote(dir wallet.Dir) (note copyNote, err error) {
	err = walletdir.ReadJSON(copyNotePath(dir), &note)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return note, err
}

// FormatAge describes how long ago a copy was made, such as "3 days ago".
func FormatAge(madeAt, now time.Time) string {
	switch days := int(now.Sub(madeAt).Hours() / 24); {
	case days < 1:
		return "less than a day ago"
	case days == 1:
		return "1 day ago"
	default:
		return fmt.Sprintf("%d days ago", days)
	}
}

// Exporter writes a copy of the holder's data (FORMAT.md, "The holder's copy").
type Exporter struct {
	device   *Device
	record   *record
	gates    *gates
	store    *grantStore
	receipts *Receipts
	grants   *Grants
	trash    *Trash

	// Progress is called with the number of bytes of a strand copied so far. It may be nil.
	Progress func(strand string, copied, total int64)
}

// source is a vault folder to export, and the strand name to use for it in the copy.
type source struct {
	registry.Strand
	as string
}

// export is an export in progress.
type export struct {
	*copyfile.Writer
	path string
	gaps error // why the copy is incomplete

	failed error // the first failure that a retry might resolve

	optional bool // true if no later step, such as a deletion, depends on the copy
}

// Export writes a copy of all strands to exportPath. It returns both a result and an error in these cases:
//   - A vault is unreachable, or a file is corrupt. The export continues without that data.
//   - The existing copy at exportPath has data that a vault seems to have lost. The new copy is saved under another name.
//
// If the new copy is incomplete and is a subset of the existing one, Export discards it and returns no result.
func (ex *Exporter) Export(ctx context.Context, exportPath string) (*ExportSummary, error) {
	e, err := ex.begin(exportPath)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	e.optional = true

	var sources []source
	for _, d := range ex.record.strands() {
		sources = append(sources, source{d.Strand, d.Strand.ID})
	}
	made, err := ex.write(ctx, e, sources)
	if err != nil {
		return nil, err
	}

	if e.gaps != nil {
		return made, fmt.Errorf("the copy is incomplete: %w", e.gaps)
	}
	if e.path != exportPath {
		return made, registry.Errorf(registry.Conflict, "the older copy %s was not replaced, "+
			"and the new copy was saved under another name. Delete the older copy if you no longer need it", exportPath)
	}
	return made, nil
}

// begin starts an export. It fails if path exists and is not a copy of this passport.
func (ex *Exporter) begin(path string) (e *export, err error) {
	e = &export{path: path}
	if older, err := ex.openOlder(path); err == nil {
		older.Close()
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if e.Writer, err = copyfile.Create(path, ex.device.Owner.Passport, ex.device.Wallet.Now()); err != nil {
		return nil, invalid("%s cannot be written: %v", path, err)
	}
	return e, nil
}

// The write method fills and commits a copy. If it fails, no file has changed.
func (ex *Exporter) write(ctx context.Context, e *export, sources []source) (*ExportSummary, error) {
	for _, from := range sources {
		if err := ex.addStrand(ctx, e, from); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(ex.addGrants(ctx, e), ctx.Err()); err != nil {
		return nil, err
	}
	if err := ex.commit(ctx, e); err != nil {
		return nil, err
	}

	made := &ExportSummary{Made: e.Made, Whole: e.gaps == nil, Strands: len(e.Strands), Grants: len(e.Grants)}
	made.File, _ = filepath.Abs(e.path)           // cannot fail: the file was just written, so the working directory exists
	note, _ := readCopyNote(ex.device.Wallet.Dir) // a damaged note is replaced
	for _, s := range e.Strands {
		for _, f := range s.Files {
			made.Files++
			made.Bytes += f.Size
			delete(note.Deleted, fileKey(s.Strand, f.Name)) // the file exists again, so forget its deletion
		}
	}

	last := note.Last
	hidesWholeCopy := last != nil && last.Whole && last.File != made.File
	if made.Whole || !hidesWholeCopy {
		note.V = walletdir.FileFormatVersion
		note.Last = made
		if err := walletdir.WriteJSON(copyNotePath(ex.device.Wallet.Dir), note); err != nil {
			ex.device.say("WARNING: the wallet could not record that this copy was exported: %v", err)
		}
	}
	return made, nil
}

// addStrand copies a vault folder. It records the vault's failures in e.gaps, and returns only local errors.
func (ex *Exporter) addStrand(ctx context.Context, e *export, from source) error {
	s := &copyfile.Strand{Strand: from.Strand}
	s.ID = from.as
	e.Strands = append(e.Strands, s)

	place, files, omitted, err := ex.list(ctx, from.Strand, s)
	e.failed = cmp.Or(e.failed, err)
	if omitted > 0 {
		err = fmt.Errorf("the vault %s cannot list %d files or folders, because their names are not supported", place.vault, omitted)
	}
	if err != nil {
		s.Incomplete = err.Error()
		e.gaps = errors.Join(e.gaps, fmt.Errorf("files of %s are left out: %w", s.ID, err))
	}

	var copied, total int64
	for _, f := range files {
		total += f.Size
	}

	var failed error // the first failure that may be temporary
	var silent error // set once the vault has stopped responding
	for _, f := range files {
		unread := silent
		if silent == nil {
			unread, err = ex.addFile(ctx, e, s, place, f)
			if err != nil || ctx.Err() != nil {
				return errors.Join(err, ctx.Err())
			}
		}

		if unread != nil {
			s.Missing = append(s.Missing, f.Name)
			ex.device.say("WARNING: %s/%s is left out: %v", s.ID, f.Name, unread)
		}
		if silent == nil && unread != nil && !place.lost(ctx, unread, f, files) {
			e.failed = cmp.Or(e.failed, unread)
			failed = cmp.Or(failed, unread)
			_, _, silent = place.metadata(ctx)
		}

		copied += f.Size
		if ex.Progress != nil {
			ex.Progress(s.ID, copied, total)
		}
	}

	if s.Missing != nil {
		e.gaps = errors.Join(e.gaps, fmt.Errorf("%s lacks %s", s.ID, someOf(s.Missing)), cmp.Or(silent, failed))
	}
	return nil
}

// The list method returns the files in a vault folder, and the number of entries that the vault omitted because of unsupported
// names.
func (ex *Exporter) list(ctx context.Context, at registry.Strand,
	s *copyfile.Strand) (place folder, files []vault.Item, omitted int, err error) {
	place, err = ex.gates.folder(ctx, at)
	if err == nil {
		files, omitted, err = place.Walk(ctx, place.path)
	}
	if err != nil {
		return place, nil, 0, err
	}
	all, err := ex.gates.holder(ctx, at.Provider)
	s.Lossy = len(all.Lost) > 0
	return place, files, omitted, err
}

// addFile copies one file. Its first result is an error from the vault, and its second is a local error.
func (ex *Exporter) addFile(ctx context.Context, e *export, s *copyfile.Strand, from folder, f vault.Item) (unread, err error) {
	answer, unread := from.open(ctx, f)
	if unread != nil {
		return unread, nil
	}
	defer answer.Body.Close()
	body := &failedReader{Reader: answer.Body}
	err = e.AddFile(s, copyfile.File{Name: f.Name, Modified: f.Modified, Stored: f.Stored,
		Type: answer.Header.Get("Content-Type"), Revision: vault.RevisionIn(answer.Header)}, body)
	unread = body.failure()
	if unread != nil {
		return unread, nil
	}
	return nil, err
}

// addGrants adds all grants that the vaults list or the wallet has saved, with their receipts.
func (ex *Exporter) addGrants(ctx context.Context, e *export) error {
	if err := ex.store.open(); err != nil {
		return err
	}

	grants, unreached := ex.grants.FindIncludingEnded(ctx)
	grants = slices.DeleteFunc(grants, (*Grant).opaque)
	var providers []registry.ID
	for _, g := range grants {
		if g.held != lifecycle.Unknown {
			providers = append(providers, g.Provider)
		}
	}
	for _, provider := range unique(providers) {
		unreached = errors.Join(unreached, ex.receipts.fetch(ctx, provider, grants))
	}
	if unreached != nil {
		e.gaps = errors.Join(e.gaps, fmt.Errorf("grants or receipts may be missing from the copy: %w", unreached))
	}

	for _, g := range grants {
		if err := ex.store.loadReceipts(g); err != nil {
			return err
		}
		entry := copyfile.Grant{Grant: g.Text, Company: g.Company}
		for _, r := range g.receipts {
			entry.Receipts = append(entry.Receipts, r.Text())
		}
		if err := e.AddGrant(g.Name, entry); err != nil {
			return err
		}
	}
	return nil
}

// someOf formats the first ten names, and the number of remaining ones.
func someOf(names []string) string {
	const few = 10
	if len(names) > few {
		names = append(slices.Clone(names[:few]), fmt.Sprintf("and %d more", len(names)-few))
	}
	return strings.Join(names, ", ")
}

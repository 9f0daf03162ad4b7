package walletdir

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// This file lists the passports that were updated or checked using a wallet directory. It queries no registry.

// PassportSummary is the locally stored information about a passport.
type PassportSummary struct {
	ID       registry.ID      `json:"id"`
	Own      bool             `json:"own"`             // the wallet has device keys for the passport
	Status   registry.Status  `json:"status,omitzero"` // the status after the last known operation
	To       registry.Country `json:"to,omitzero"`     // the destination country, if the last known operation was a transfer
	Changed  wire.Time        `json:"changed,omitzero"`
	Registry string           `json:"registry,omitzero"`
	Keys     []string         `json:"keys"`    // names of the passport's rotation keys that the wallet directory holds
	Strands  []string         `json:"strands"` // names of the strands that are saved in the wallet directory

	last   *registry.Operation
	record *registry.Record
	known  []registry.Disclosure
}

// lastSent is the format of the file that stores the last operation that this wallet sent for a record.
type lastSent struct {
	V         int    `json:"v"`
	Registry  string `json:"registry"`
	Operation string `json:"operation"`
}

// RememberSentOperation records an operation that a registry has accepted, so that ListPassports includes the operation's passport
// even without a proof.
func RememberSentOperation(dir wallet.Dir, registryURL string, sent wallet.Letter) error {
	if dir == "" || sent.IsStatement() {
		return nil
	}
	op, err := registry.ReplayOperation([]byte(sent.Object))
	if err != nil {
		return err
	}
	path := FilePath(dir, "passports", string(sent.ID.Create())+".json")
	if _, unknown := os.Stat(path); unknown != nil && (op.Record == nil || op.Record.Kind != registry.Passport) {
		return nil
	}
	return WriteJSON(path, lastSent{FileFormatVersion, registryURL, sent.Object})
}

type byID map[registry.ID]*PassportSummary

func (all byID) of(id registry.ID) *PassportSummary {
	if all[id] == nil {
		all[id] = &PassportSummary{ID: id}
	}
	return all[id]
}

func (all byID) saw(op *registry.Operation) {
	p := all.of(op.ID)
	p.known = append(p.known, op.Disclosures...)
	if p.last == nil || op.Seq > p.last.Seq {
		p.last = op
		p.record = cmp.Or(op.Record, p.record)
	}
}

// ListPassports returns the passports that were updated or checked using this wallet directory. The error lists the skipped
// files.
func ListPassports(dir wallet.Dir) (list []*PassportSummary, skippedFiles error) {
	all := byID{}
	for _, path := range jsonFiles(dir, "proofs") {
		if err := all.readProof(path); err != nil {
			skippedFiles = errors.Join(skippedFiles, DamagedFileError(path, err))
		}
	}
	for _, path := range jsonFiles(dir, "passports") {
		skippedFiles = errors.Join(skippedFiles, all.readSent(path))
	}

	owner, err := ReadOwner(dir)
	skippedFiles = errors.Join(skippedFiles, err)
	if owner.IsSetUp() {
		own := all.of(owner.Passport)
		own.Own = true
		own.Registry = owner.Registry
	}

	for _, id := range slices.Sorted(maps.Keys(all)) {
		if p := all[id]; p.record == nil || p.record.Kind == registry.Passport {
			list = append(list, p)
			skippedFiles = errors.Join(skippedFiles, p.complete(dir))
		}
	}
	return list, skippedFiles
}

func jsonFiles(dir wallet.Dir, folder string) (paths []string) {
	entries, _ := hostfs.ReadDir(FilePath(dir, folder)) // a new wallet has no such folder
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".json") {
			paths = append(paths, FilePath(dir, folder, e.Name()))
		}
	}
	return paths
}

func (all byID) readProof(path string) error {
	pages, err := hostfs.ReadFile(path)
	if err != nil {
		return err
	}
	b, err := proof.ParsePages(pages)
	if err != nil || b.Record == nil {
		return err
	}

	if len(b.Record.Entries) == 0 {
		all.of(b.Record.ID).Status = registry.Erased
	}
	for _, e := range b.Record.Entries {
		// Skip entries that do not parse as operations: each of them is a registry.Statement.
		if op, err := registry.ReplayOperation([]byte(e.JWS + "~")); err == nil {
			all.saw(op)
		}
	}
	for _, s := range b.Strands {
		if d, err := registry.ParseDisclosure(s.Disclosure); err == nil {
			all.of(b.Record.ID).known = append(all.of(b.Record.ID).known, d)
		}
	}
	return nil
}

func (all byID) readSent(path string) error {
	var sent lastSent
	if err := ReadJSON(path, &sent); err != nil {
		return err
	}
	op, err := registry.ReplayOperation([]byte(sent.Operation))
	if err != nil {
		return DamagedFileError(path, err)
	}
	all.saw(op)
	all.of(op.ID).Registry = sent.Registry
	return nil
}

func (p *PassportSummary) complete(dir wallet.Dir) error {
	if p.last == nil || p.Status != "" {
		return nil
	}

	ended := map[registry.Act]registry.Status{registry.Deactivate: registry.Deactivated, registry.Erase: registry.Erased}
	p.Status = cmp.Or(ended[p.last.Act], registry.Active)
	p.To = p.last.To
	p.Changed = wire.Time(p.last.Iat * 1000)
	if p.record == nil || p.last.Act == registry.Erase {
		return nil
	}

	names, unlisted := dir.Keys()
	for _, name := range names {
		if key, err := dir.Key(name); err == nil && p.record.Entitled(key.Public().Multikey()) {
			p.Keys = append(p.Keys, name)
		}
	}

	kept, err := dir.Strands(p.ID)
	for _, d := range append(p.known, kept...) {
		if slices.Contains(p.record.Strands, d.Digest) {
			p.Strands = append(p.Strands, d.Strand.ID)
		}
	}
	p.Strands = slices.Compact(slices.Sorted(slices.Values(p.Strands)))
	return errors.Join(unlisted, err)
}

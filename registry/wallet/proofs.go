package wallet

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// TrustFile returns the path of the trust file that the owner may put into the wallet. d must not be empty.
func (d Dir) TrustFile() string { return filepath.Join(string(d), "trust.txt") }

// ProofFiles returns the paths of the kept proof of a record, and of the trust file that it was verified by. d
// must not be empty.
func (d Dir) ProofFiles(id registry.ID) (bundle, trust string) {
	base := filepath.Join(string(d), "proofs", string(id.Create()))
	return base + ".json", base + ".trust.txt"
}

// KeepProof keeps the pages of a verified bundle in the place of the last one, and the trust file that it was
// verified by. Call Compare first: if the two bundles disagree, the last one is evidence.
func (d Dir) KeepProof(id registry.ID, pages, trust []byte) error {
	bundleFile, trustFile := d.ProofFiles(id)
	if err := makeDir(filepath.Dir(bundleFile)); err != nil {
		return err
	}
	if err := replace(trustFile, trust); err != nil {
		return err
	}
	return replace(bundleFile, pages)
}

// Proof returns the kept proof of a record. The error is fs.ErrNotExist if there is none.
func (d Dir) Proof(id registry.ID) (*proof.Bundle, error) {
	path, _ := d.ProofFiles(id)
	pages, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	b, err := proof.ParsePages(pages)
	if err == nil && (b.Record == nil || b.Record.ID != id) {
		err = errors.New("it is about another record")
	}
	if err != nil {
		return nil, registry.Errorf(registry.Invalid, "the kept proof %s is damaged: %v: put back a copy, or delete it", path, err)
	}
	return b, nil
}

// Compare compares the kept proof of a record with one that was verified today. Both have the whole history. The
// error's kind is Unverifiable if the registry has lost or rewritten an entry.
func Compare(kept, today *proof.Bundle) error {
	id := today.Record.ID
	before, err := openingOf(kept)
	if err != nil {
		return err
	}
	now, err := openingOf(today)
	switch {
	case err != nil:
		return err
	case now.Count < before.Count:
		return registry.Errorf(registry.Unverifiable, "%s has %d entries in the log, and %d were proved before: the registry has lost or hides a change", id, now.Count, before.Count)
	case now == before:
		return nil
	case before.Standing.Record() == merkle.Erased:
		return registry.Errorf(registry.Unverifiable, "%s was proved to be erased, which is final, and has other entries now", id)
	case now.Standing.Record() == merkle.Erased:
		return nil
	}
	for i, e := range kept.Record.Entries {
		if i >= len(today.Record.Entries) || !reflect.DeepEqual(e, today.Record.Entries[i]) {
			return registry.Errorf(registry.Unverifiable, "entry %d of %s is not the one that was proved before: the registry has rewritten it", i, id)
		}
	}
	return nil
}

func openingOf(b *proof.Bundle) (merkle.Opening, error) {
	return merkle.CheckSubject(b.Record.Map, merkle.Hash(b.Seal.Root), merkle.RecordKey(string(b.Record.ID)))
}

package wallet

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// TrustFile returns the path of the trust file that the owner may put into the wallet. d must not be empty.
func (d Dir) TrustFile() string { return filepath.Join(string(d), "trust.txt") }

// ProofFiles returns the paths of a record's saved proof, and of the trust file that verified it. d must not be empty.
func (d Dir) ProofFiles(id registry.ID) (bundlePath, trustPath string) {
	base := filepath.Join(string(d), "proofs", string(id.Create()))
	return base + ".json", base + ".trust.txt"
}

// Kept is a wallet's saved state for one record: its latest proof, and the operations noted since.
type Kept struct {
	Proof *proof.Bundle // the latest proof, with the whole history; nil if there is none

	// Since holds the operations that the registry has acknowledged or proved after Proof. The value is the operation's Act if
	// this wallet made the operation, and "" otherwise. If Proof is nil, Since is stale and meaningless.
	Since map[registry.OpID]registry.Act

	signed map[registry.OpID]bool // see NoteSigned
}

func (d Dir) since(id registry.ID) string {
	return filepath.Join(string(d), "proofs", string(id.Create())+".since")
}

func (d Dir) signed(id registry.ID) string {
	return filepath.Join(string(d), "proofs", string(id.Create())+".signed")
}

// NoteSigned records an operation that this wallet has signed for somebody else to send. If the registry logs the operation, the
// wallet does not report it as News. If the registry never logs the operation, the wallet does not report a Loss. NoteSigned does
// nothing if the wallet has no saved proof of the record.
func (d Dir) NoteSigned(op *registry.Operation) error {
	path, _ := d.ProofFiles(op.ID)
	if _, err := os.Stat(path); d == "" || err != nil {
		return nil
	}

	if err := durable.MakeDir(d.signed(op.ID), 0o700); err != nil {
		return err
	}
	return durable.Replace(filepath.Join(d.signed(op.ID), string(op.Name)), nil, 0o600)
}

// NoteMade records that the registry has acknowledged one of this wallet's operations. It does nothing if the wallet has no saved
// proof of the record.
func (d Dir) NoteMade(op *registry.Operation) error { return d.note(op, op.Act) }

// NoteSeen records a proved operation that somebody else has made. Every later bundle must include the operation. The operation
// is still reported as News.
func (d Dir) NoteSeen(op *registry.Operation) error { return d.note(op, "") }

func (d Dir) note(op *registry.Operation, own registry.Act) error {
	path, _ := d.ProofFiles(op.ID)
	if _, err := os.Stat(path); err != nil {
		return nil
	}

	if err := durable.MakeDir(d.since(op.ID), 0o700); err != nil {
		return err
	}
	path = filepath.Join(d.since(op.ID), string(op.Name))
	if own != "" {
		return durable.Replace(path, []byte(own), 0o600)
	}
	if err := durable.Create(path, nil, 0o600); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// Kept loads the wallet's saved state for a record. Call Kept before fetching the bundle for Compare. Otherwise another process
// could save a newer proof in between, and the bundle would seem to have lost entries. The error's kind is Invalid for a damaged
// proof.
func (d Dir) Kept(id registry.ID) (Kept, error) {
	k := Kept{Since: make(map[registry.OpID]registry.Act), signed: make(map[registry.OpID]bool)}
	signed, _ := hostfs.ReadDir(d.signed(id)) // the directory usually does not exist
	for _, note := range signed {
		k.signed[registry.OpID(note.Name())] = true
	}

	notes, _ := hostfs.ReadDir(d.since(id))
	for _, note := range notes {
		op, wrong := registry.ParseOpID(note.Name())
		if act, err := hostfs.ReadFile(filepath.Join(d.since(id), note.Name())); wrong == nil && err == nil {
			k.Since[op] = registry.Act(act)
		}
	}

	path, _ := d.ProofFiles(id)
	pages, err := hostfs.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return k, nil
	}
	if err != nil {
		return k, err
	}

	k.Proof, err = proof.ParsePages(pages)
	if err == nil && (k.Proof.Record == nil || k.Proof.Record.ID != id) {
		err = errors.New("the proof is about another record")
	}
	if err != nil {
		return Kept{}, registry.Errorf(registry.Invalid, "the saved proof %s is damaged: %v: restore it from a backup, or delete it",
			path, err)
	}
	return k, nil
}

// KeepProof saves the pages of a verified bundle, and the trust file that verified it. These replace the old saved state. The
// caller passes that state as the argument "previous". Call Kept.Review first: if the new proof contradicts the old proof, the
// old proof must be kept as evidence.
func (d Dir) KeepProof(id registry.ID, previous Kept, bundlePages, trustText []byte) error {
	bundleFile, trustFile := d.ProofFiles(id)
	if err := durable.MakeDir(filepath.Dir(bundleFile), 0o700); err != nil {
		return err
	}
	if err := durable.Replace(trustFile, trustText, 0o600); err != nil {
		return err
	}
	if err := durable.Replace(bundleFile, bundlePages, 0o600); err != nil {
		return err
	}

	for op := range previous.Since {
		if err := os.RemoveAll(filepath.Join(d.since(id), string(op))); err != nil {
			return err
		}
	}
	return nil
}

// Home implements registry.Home. For the record that the saved proof covers, it returns the proof's country. For any other
// record, it returns the country in the identifier.
func (k Kept) Home(id registry.ID) registry.Country {
	if k.Proof != nil && k.Proof.Record.ID == id {
		return k.Proof.Country()
	}
	return id.Country()
}

// CheckHistory rejects a history that lacks the saved proof's last operation, because extending such a history would fork the
// record. The error's kind is Unverifiable.
func (k Kept) CheckHistory(history *registry.Replay) error {
	if k.Proof == nil {
		return nil
	}

	for _, e := range slices.Backward(k.Proof.Record.Entries) {
		op, err := registry.ReplayOperation([]byte(e.JWS + "~"))
		if err != nil {
			continue // skip statements, such as a status
		}
		if all := history.Operations(); op.Seq >= uint64(len(all)) || all[op.Seq].Operation.Name != op.Name {
			return registry.Errorf(registry.Unverifiable, "the history of %s lacks operation %s, which the registry has proved before", op.ID, op.Name)
		}
		break
	}
	return nil
}

// missesNoted reports whether history lacks any operation in k.Since.
func (k Kept) missesNoted(history *registry.Replay) bool {
	missing := maps.Clone(k.Since)
	for _, o := range history.Operations() {
		delete(missing, o.Operation.Name)
	}
	return k.Proof != nil && len(missing) > 0
}

// madeErasure reports whether this wallet has erased the record since the saved proof.
func (k Kept) madeErasure() bool {
	return slices.Contains(slices.Collect(maps.Values(k.Since)), registry.Erase)
}

// News lists the changes to a record that this wallet did not make, and that its saved proof lacks.
type News struct {
	Operations []registry.Accepted // excluding undone ones
	Erasure    bool
}

// Review compares the saved state with a new bundle and its verified record, and returns the changes made elsewhere. Without a
// saved proof, it returns no changes. The error's kind is Unverifiable if the registry has lost or rewritten anything that it
// proved or acknowledged.
func (k Kept) Review(newProof *proof.Bundle, record *proof.Subject) (news News, err error) {
	if k.Proof == nil {
		return news, nil
	}
	if err := Compare(k.Proof, newProof); err != nil {
		return news, err
	}

	if record.History() == nil {
		news.Erasure = len(k.Proof.Record.Entries) > 0 && !k.madeErasure()
		return news, nil
	}

	news.Operations = k.unknownIn(record.History())
	missing := maps.Clone(k.Since)
	for _, o := range record.History().Operations() {
		delete(missing, o.Operation.Name)
	}

	if len(missing) > 0 {
		return news, registry.Errorf(registry.Unverifiable, "the registry's new proof lacks the changes %v, "+
			"which the registry has acknowledged or proved before", slices.Sorted(maps.Keys(missing)))
	}
	return news, nil
}

// unknownIn returns the history's operations that are not undone, and that the wallet has not signed, sent or saved. The history
// may be nil.
func (k Kept) unknownIn(history *registry.Replay) (unknown []registry.Accepted) {
	known := make(map[string]bool)
	for _, e := range k.Proof.Record.Entries {
		known[e.JWS] = true
	}
	for _, o := range operationsOf(history) {
		own := k.Since[o.Operation.Name] != "" || k.signed[o.Operation.Name]
		if !o.Undone && !own && !known[o.Operation.Message().Compact()] {
			unknown = append(unknown, o)
		}
	}
	return unknown
}

// Compare checks that a record's new proof extends its saved proof. Both must be verified and include the whole history. The
// error's kind is Unverifiable if the registry has lost or rewritten an entry.
func Compare(savedProof, newProof *proof.Bundle) error {
	id := newProof.Record.ID
	before, err := openingOf(savedProof)
	if err != nil {
		return err
	}
	now, err := openingOf(newProof)
	switch {
	case err != nil:
		return err
	case now.Count < before.Count && savedProof.Country() == newProof.Country(): // counts from different countries are not comparable
		return registry.Errorf(registry.Unverifiable, "the record %s has %d entries in the log, and %d were proved before: "+
			"either the registry has lost data, or it hides a change", id, now.Count, before.Count)
	case now == before:
		return nil
	case before.Status.RecordPart() == merkle.Erased:
		return registry.Errorf(registry.Unverifiable, "%s was proved to be erased, which is final, "+
			"but the registry now shows other entries for it", id)
	case now.Status.RecordPart() == merkle.Erased:
		return nil
	}

	for i, e := range savedProof.Record.Entries {
		if i >= len(newProof.Record.Entries) || !reflect.DeepEqual(e, newProof.Record.Entries[i]) {
			return registry.Errorf(registry.Unverifiable, "entry %d of %s is not the one that was proved before: the registry has rewritten it", i, id)
		}
	}
	return nil
}

func openingOf(b *proof.Bundle) (merkle.Opening, error) {
	return merkle.VerifyMapProof(b.Record.Map, merkle.Hash(b.Seal.Root), merkle.RecordKey(string(b.Record.ID)))
}

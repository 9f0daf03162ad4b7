package rows

import (
	"strings"

	"github.com/dcann/dcann/registry"
)

// A restore loses the places and the remains that are newer than its backup, but their folders stay at the upstream. So the
// journal also records whose files a folder has. The journal outlives an erased customer, and therefore names both by their
// aliases.

// Claim says whether a folder at the upstream may have a customer's files.
type Claim struct {
	Customer, Folder string // PassportAlias and FolderAlias
	State            ClaimState
	Counter          int64 // orders the journal's entries for this customer and folder

	// Reserved is true if the store may have neither a place nor remains for the folder. The claim then keeps the folder from other
	// passports, and leads an erasure to it.
	Reserved bool   `cbor:",omitempty"`
	Name     string `cbor:",omitempty"` // of a reserved folder, if the store knows it
}

// ClaimState is the state of a Claim. It is empty for a claim that was never recorded.
type ClaimState string

// The states of a claim.
const (
	Assigned ClaimState = "assigned" // the provider has given the folder to the customer
	Left     ClaimState = "left"     // the place is deleted, and its folder has Remains
	Doubted  ClaimState = "doubted"  // an erasure has kept the folder, because it may be somebody else's
	Released ClaimState = "released" // the folder is deleted or unassigned. The row stays, so that a replay skips older entries
)

// IsHeld reports whether the claim was recorded, and not released.
func (c Claim) IsHeld() bool { return c.State != "" && c.State != Released }

// FolderAlias returns the path that stands for a folder in the journal. It has the hash of each parent and then the folder's own,
// so aliases overlap exactly if their folders do.
func FolderAlias(folder string) string {
	var hashes []string
	for above := range PathsIn(folder + "/") {
		hashes = append(hashes, Alias("folder", above))
	}
	return strings.Join(hashes, "/")
}

// ClaimOn returns a passport's claim on a folder.
func (t *Txn) ClaimOn(passport registry.ID, folder string) Claim {
	c := Claim{Customer: PassportAlias(passport), Folder: FolderAlias(folder)}
	t.Get(c.Key(), &c)
	return c
}

// Key returns the key of the claim's row.
func (c Claim) Key() string { return PrefixClaim + c.Customer + "/" + c.Folder }

// PutClaim stores a claim.
func (t *Txn) PutClaim(c Claim) {
	t.Put(c.Key(), c)
	if byFolder := PrefixReservedClaim + c.Folder + "//" + c.Customer; c.Reserved {
		t.Put(byFolder, c)
	} else {
		t.Delete(byFolder)
	}
}

// ClaimsOf returns the claims that a passport holds.
func (t *Txn) ClaimsOf(passport registry.ID) (held []Claim) {
	for _, e := range Scan[Claim](t, PrefixClaim+PassportAlias(passport)+"/", "", NoLimit) {
		if e.Value.IsHeld() {
			held = append(held, e.Value)
		}
	}
	return held
}

// ReservedClaimsIn returns the reserved claims on this folder, on its parents, and on folders inside it.
func (t *Txn) ReservedClaimsIn(folder string) (all []Claim) {
	alias := FolderAlias(folder)
	prefixes := []string{alias + "/"}
	for above := range PathsIn(alias) {
		prefixes = append(prefixes, above+"//")
	}

	for _, prefix := range prefixes {
		for _, e := range Scan[Claim](t, PrefixReservedClaim+prefix, "", PageSize) {
			all = append(all, e.Value)
		}
	}
	return all
}

// RivalClaim returns a reserved claim that overlaps with a folder, other than this passport's claim on that very folder.
func (t *Txn) RivalClaim(passport registry.ID, folder string) (_ Claim, found bool) {
	for _, c := range t.ReservedClaimsIn(folder) {
		if c.Customer != PassportAlias(passport) || c.Folder != FolderAlias(folder) {
			return c, true
		}
	}
	return Claim{}, false
}

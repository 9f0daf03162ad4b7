package rows

import (
	"strings"

	"github.com/dcann/dcann/registry"
)

// The revocation journal records which customer uses each upstream folder, so that the gate can still find all files after a
// restore. A restore loses the Folder rows and PrefixLeftovers rows that are newer than the backup, but the files stay at the
// upstream. The journal outlives an erased customer, so it identifies the customer and the folder only by their aliases.

// FolderClaim records whether a folder at the upstream may contain a customer's files.
type FolderClaim struct {
	Customer, Folder string // PassportAlias and UpstreamFolderAlias
	State            ClaimState
	Counter          int64 // orders the journal's entries for this customer and folder

	// Reserved is true if the store may have no other record of the upstream folder (no Folder or PrefixLeftovers row). A
	// reserved claim keeps the folder from being assigned to another passport, and lets the customer's erasure find the folder.
	Reserved bool   `cbor:",omitempty"`
	Name     string `cbor:",omitempty"` // the real name of a reserved folder, if known
}

// ClaimState is the state of a FolderClaim. It is empty for a claim that was never recorded.
type ClaimState string

// The states of a claim.
const (
	ClaimAssigned  ClaimState = "assigned" // the provider has given the folder to the customer
	ClaimLeftovers ClaimState = "left"     // the Folder row is deleted, but the upstream may still have files
	ClaimUncertain ClaimState = "doubted"  // an erasure skipped the folder, because it may belong to another customer
	// ClaimReleased means that the folder was deleted or unassigned. The row is kept, so that a replay skips older journal
	// entries.
	ClaimReleased ClaimState = "released"
)

// IsInForce reports whether the claim was recorded, and not released.
func (c FolderClaim) IsInForce() bool { return c.State != "" && c.State != ClaimReleased }

// UpstreamFolderAlias returns the hashed path that replaces an upstream folder's name in the journal. The path lists the hashes
// of the folder's ancestors, and then the folder's own hash. One alias is therefore a prefix of another only if the first folder
// contains the second.
func UpstreamFolderAlias(folder string) string {
	var hashes []string
	for above := range CandidateFolderPaths(folder + "/") {
		hashes = append(hashes, HashedAlias("folder", above))
	}
	return strings.Join(hashes, "/")
}

// ClaimOnFolder returns a passport's claim on an upstream folder. If no claim is stored, the result's State is empty.
func (t *Txn) ClaimOnFolder(passport registry.ID, upstreamFolder string) FolderClaim {
	c := FolderClaim{Customer: PassportAlias(passport), Folder: UpstreamFolderAlias(upstreamFolder)}
	t.Get(c.Key(), &c)
	return c
}

func (c FolderClaim) Key() string { return PrefixClaim + c.Customer + "/" + c.Folder }

// PutClaim stores a claim, and keeps the index of reserved claims up to date.
func (t *Txn) PutClaim(c FolderClaim) {
	t.Put(c.Key(), c)
	if byFolder := PrefixReservedClaim + c.Folder + "//" + c.Customer; c.Reserved {
		t.Put(byFolder, c)
	} else {
		t.Delete(byFolder)
	}
}

// FolderClaimsOf returns the claims that a passport holds.
func (t *Txn) FolderClaimsOf(passport registry.ID) (held []FolderClaim) {
	for _, e := range Scan[FolderClaim](t, PrefixClaim+PassportAlias(passport)+"/", "", NoRowLimit) {
		if e.Value.IsInForce() {
			held = append(held, e.Value)
		}
	}
	return held
}

// FindOverlappingReservedClaims returns the reserved claims on this upstream folder, on its parents, and on folders inside it.
func (t *Txn) FindOverlappingReservedClaims(upstreamFolder string) (claims []FolderClaim) {
	alias := UpstreamFolderAlias(upstreamFolder)
	prefixes := []string{alias + "/"}
	for above := range CandidateFolderPaths(alias) {
		prefixes = append(prefixes, above+"//")
	}

	for _, prefix := range prefixes {
		for _, e := range Scan[FolderClaim](t, PrefixReservedClaim+prefix, "", PageSize) {
			claims = append(claims, e.Value)
		}
	}
	return claims
}

// ConflictingClaim returns a reserved claim that overlaps an upstream folder. It ignores the passport's own claim on exactly that
// folder.
func (t *Txn) ConflictingClaim(passport registry.ID, upstreamFolder string) (_ FolderClaim, found bool) {
	for _, c := range t.FindOverlappingReservedClaims(upstreamFolder) {
		if c.Customer != PassportAlias(passport) || c.Folder != UpstreamFolderAlias(upstreamFolder) {
			return c, true
		}
	}
	return FolderClaim{}, false
}

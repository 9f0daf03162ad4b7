// Package copyfile writes and reads a holder's copy: one ZIP file with the files, strands, grants and receipts
// (apps/FORMAT.md, "The holder's copy"). It streams the files, verifies no signature, and unpacks nothing to a disk.
package copyfile

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const (
	version      = 1
	ownFolder    = "dcann.copy/" // cannot collide with a strand's name, because strand names have no dot
	indexEntry   = ownFolder + "index.json"
	grantsFolder = ownFolder + "grants/"
)

// Index lists the contents of a copy.
type Index struct {
	V int `json:"v"`
	// Passport and Made are empty in an archive from an older browser wallet.
	Passport registry.ID  `json:"passport"`
	Made     time.Time    `json:"made"`
	Grants   []grant.Name `json:"grants"`
	Strands  []*Strand    `json:"strands"`
}

// Strand lists the exported files of one strand.
type Strand struct {
	registry.Strand
	Files      []File   `json:"files"`
	Missing    []string `json:"missing,omitempty"`   // names of files that the vault lists, but that could not be read
	Incomplete string   `json:"incomplete,omitzero"` // if set, the reason why Files and Missing may omit some files

	// Lossy means that the vault has reported data loss, so a missing file was not necessarily deleted by the holder. This field
	// is not stored in the copy.
	Lossy bool `json:"-"`
}

// File is one file of a strand.
type File struct {
	Name     string    `json:"name"`
	Entry    string    `json:"entry"`
	Size     int64     `json:"size"`
	SHA256   string    `json:"sha256"` // hexadecimal
	Modified time.Time `json:"modified,omitzero"`
	Stored   time.Time `json:"stored,omitzero"` // when the gate received this version, if the gate reports it
	Type     string    `json:"type,omitzero"`

	Revision vault.Revision `json:"revision,omitzero"` // set if the gate stores the file on an upstream server
}

// Grant is a grant with its receipts, all as signed JWTs.
type Grant struct {
	V        int      `json:"v"`
	Grant    string   `json:"grant"`
	Company  string   `json:"company,omitzero"`
	Receipts []string `json:"receipts"`
}

// Strand returns the strand with this name, or nil.
func (x *Index) Strand(strandID string) *Strand {
	if at := slices.IndexFunc(x.Strands, func(s *Strand) bool { return s.ID == strandID }); at >= 0 {
		return x.Strands[at]
	}
	return nil
}

// Package copyfile writes and reads a holder's copy: one ZIP file with her files, strands, grants and receipts
// (registry/FORMAT.md, "Her copy"). It streams the files, verifies no signature, and unpacks nothing to a disk.
package copyfile

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const (
	version      = 1
	ownFolder    = "dcann.copy/" // no strand's name has a dot
	indexEntry   = ownFolder + "index.json"
	grantsFolder = ownFolder + "grants/"
)

// Index says what a copy has.
type Index struct {
	V        int          `json:"v"`
	Passport registry.ID  `json:"passport"` // empty for an archive of an earlier browser, as is Made
	Made     time.Time    `json:"made"`
	Grants   []grant.Name `json:"grants"`
	Strands  []*Strand    `json:"strands"`
}

// Strand is one strand of a copy.
type Strand struct {
	registry.Strand
	Files      []File   `json:"files"`
	Missing    []string `json:"missing,omitempty"`   // the listed files that could not be read
	Incomplete string   `json:"incomplete,omitzero"` // why the list itself may lack files

	// Lossy says that the vault has reported a loss, so an absent file need not be one that she deleted. It is not stored.
	Lossy bool `json:"-"`
}

// File is one file of a strand.
type File struct {
	Name     string    `json:"name"`
	Entry    string    `json:"entry"`
	Size     int64     `json:"size"`
	SHA256   string    `json:"sha256"` // hexadecimal
	Modified time.Time `json:"modified,omitzero"`
	Type     string    `json:"type,omitzero"`
}

// Grant is a grant with its receipts, as signed texts.
type Grant struct {
	V        int      `json:"v"`
	Grant    string   `json:"grant"`
	Company  string   `json:"company,omitzero"`
	Receipts []string `json:"receipts"`
}

// Strand returns the strand with this name, or nil.
func (x *Index) Strand(id string) *Strand {
	if at := slices.IndexFunc(x.Strands, func(s *Strand) bool { return s.ID == id }); at >= 0 {
		return x.Strands[at]
	}
	return nil
}

// Lacks names something that an older copy has and x lacks, or returns "". A file that she has deleted does not count.
// A strand does: she may have taken it out of her passport because its vault is dead.
func (x *Index) Lacks(older *Index) string {
	for _, old := range older.Strands {
		now := x.Strand(old.ID)
		if now == nil && len(old.Files) > 0 {
			return "strand " + old.ID
		} else if now == nil {
			continue
		}
		has, missing := map[string]bool{}, setOf(now.Missing)
		for _, f := range now.Files {
			has[f.Name] = true
		}
		for _, f := range old.Files {
			if !has[f.Name] && (missing[f.Name] || now.Incomplete != "" || now.Lossy) {
				return fmt.Sprintf("%s/%s", old.ID, f.Name)
			}
		}
	}
	grants := setOf(x.Grants)
	for _, name := range older.Grants {
		if !grants[name] {
			return "grant " + string(name)
		}
	}
	return ""
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, item := range list {
		set[item] = true
	}
	return set
}

package copyfile

import (
	"cmp"
	"context"
	"slices"
)

// MissingData describes something that is in an older copy but missing from a newer one. The zero value means that nothing is
// missing.
type MissingData struct {
	What string
	Lost bool // true if there is evidence of data loss. If false, the holder may have deleted the item.
}

// The method "worse" returns the more serious of two omissions, and prefers the receiver in a tie. Data loss is the most serious.
func (l MissingData) worse(other MissingData) MissingData {
	if other.Lost && !l.Lost {
		return other
	}
	return cmp.Or(l, other)
}

// FindMissingData compares x with an older copy, and returns the most serious omission in x (FORMAT.md, "The holder's copy"). The
// wasDeleted callback reports whether the holder is known to have deleted or overwritten a file of the older copy.
//
// A missing strand always counts as a loss. The holder may have removed the strand only because its vault is gone.
func (x *Index) FindMissingData(older *Index, wasDeleted func(*Strand, File) bool) (missing MissingData) {
	for _, old := range older.Strands {
		if now := x.Strand(old.ID); now != nil {
			missing = missing.worse(now.lacks(old, wasDeleted))
		} else if len(old.Files) > 0 {
			return MissingData{"strand " + old.ID, true}
		}
	}

	grants := setOf(x.Grants)
	for _, name := range older.Grants {
		if !grants[name] {
			return missing.worse(MissingData{"grant " + string(name), true})
		}
	}
	return missing
}

func (s *Strand) sameFolder(other *Strand) bool {
	return s.Provider == other.Provider && s.Path == other.Path
}

func (s *Strand) filesByName() map[string]File {
	files := make(map[string]File, len(s.Files))
	for _, f := range s.Files {
		files[f.Name] = f
	}
	return files
}

func (s *Strand) lacks(old *Strand, deleted func(*Strand, File) bool) (lack MissingData) {
	files := s.filesByName()
	missing := setOf(s.Missing)
	sameFolder := s.sameFolder(old) // timestamps from different vault folders are not comparable

	for _, was := range old.Files {
		name := old.ID + "/" + was.Name
		now, present := files[was.Name]
		sameHistory := present && sameFolder && !s.Lossy
		switch {
		case now.SHA256 == was.SHA256:
		case !present && (missing[was.Name] || s.Incomplete != ""):
			return MissingData{name, true}
		case sameHistory && now.succeeds(was), deleted(old, was):
		case !present:
			lack = lack.worse(MissingData{name, s.Lossy || len(files) == 0})
		case sameFolder && compareAge(now, was) < 0:
			return MissingData{"a newer version of " + name, true}
		default:
			lack = lack.worse(MissingData{What: "another version of " + name})
		}
	}
	return lack
}

// The method "succeeds" reports whether f is known to be a later version than the file "was". It uses the gate's timestamps, or
// else the gate's revision numbers. It ignores an upstream server's timestamps, because a restore resets them.
func (f File) succeeds(was File) bool {
	if !was.Stored.IsZero() {
		return f.Stored.After(was.Stored)
	}
	a := f.Revision
	b := was.Revision
	return a.SHA256 == f.SHA256 && b.SHA256 == was.SHA256 && a.Series == b.Series && a.Number > b.Number
}

// compareAge returns a positive number if "a" was stored after "b", a negative number if "a" was stored first, and 0 if the order
// is unknown. It falls back to the Modified field only if the vault does not report the Stored field. Such a vault sets Modified
// itself, whereas other vaults let the holder choose the value.
func compareAge(a, b File) int {
	switch {
	case a.Stored.IsZero() != b.Stored.IsZero():
		return 0
	case a.Stored.IsZero():
		return a.Modified.Compare(b.Modified)
	}
	return a.Stored.Compare(b.Stored)
}

// FindMissingData is like Index.FindMissingData, but also compares the receipts.
func (r *Reader) FindMissingData(older *Reader, wasDeleted func(*Strand, File) bool) MissingData {
	if lack := r.Index.FindMissingData(&older.Index, wasDeleted); lack != (MissingData{}) {
		return lack
	}
	for _, name := range older.Grants {
		was, _ := older.Grant(name) // treat an unreadable grant as having no receipts
		now, _ := r.Grant(name)
		has := setOf(now.Receipts)
		if slices.ContainsFunc(was.Receipts, func(receipt string) bool { return !has[receipt] }) {
			return MissingData{What: "receipts of grant " + string(name)}
		}
	}
	return MissingData{}
}

// IsIntactSupersetOf reports whether r is undamaged, and has each file, grant and receipt of another copy. It may read all of r.
func (r *Reader) IsIntactSupersetOf(ctx context.Context, other *Reader) bool {
	for _, s := range other.Strands {
		files := cmp.Or(r.Strand(s.ID), new(Strand)).filesByName()
		if slices.ContainsFunc(s.Files, func(f File) bool { return files[f.Name].SHA256 != f.SHA256 }) {
			return false // check the digests here, because FindMissingData would accept a later version of a file
		}
	}
	return r.FindMissingData(other, func(*Strand, File) bool { return false }) == MissingData{} && r.verify(ctx) == nil
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, item := range list {
		set[item] = true
	}
	return set
}

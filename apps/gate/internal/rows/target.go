package rows

import (
	"iter"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Target identifies a file or a folder in a place. A place is the top folder of one strand of a holder. For example, the
// route "s/k3v/2026/a.json" has the place's path "s/k3v", and the name "2026/a.json".
type Target struct {
	Holder registry.ID
	Path   string // of the place
	Name   string // relative to the place; empty for the place itself; a folder's name ends in "/"
}

// Folder reports whether the target is a folder, or the place itself.
func (t Target) Folder() bool { return t.Name == "" || strings.HasSuffix(t.Name, "/") }

// Route returns the target's URL path, relative to the gate's issuer URL.
func (t Target) Route() string { return t.Path + "/" + t.Name }

// TargetOf returns the file or folder that a route names in the place at path.
func TargetOf(holder registry.ID, path, route string) (Target, error) {
	name := route[len(path)+1:]
	t := Target{holder, path, vault.StoredName(name)}
	if t.Name == "" {
		return t, nil
	}
	return t, vault.CheckName(strings.TrimSuffix(name, "/"))
}

// PathsIn returns the prefixes of a route that could be the path of a place, which has at most four segments. Places are
// never nested, so at most one of the prefixes is a place.
func PathsIn(route string) iter.Seq[string] {
	return func(yield func(string) bool) {
		segments := 0
		for end := 0; end < len(route) && segments < 4; end++ {
			if route[end] == '/' {
				segments++
				if !yield(route[:end]) {
					return
				}
			}
		}
	}
}

// PlacePrefix is the first segment of each path that the gate chooses.
const PlacePrefix = "s"

// MappedPrefix begins the path of a mapped place. A provider can map a place to an existing folder on its upstream, the
// storage server behind the gate. If that folder's name is not a valid path, such as anna@example.org, the place gets a path
// with this prefix, and a row under PrefixFolder has the real name.
const MappedPrefix = "s/~"

// Folder returns the upstream folder of the place at a path. It is the path itself, unless the place is mapped.
func (t *Txn) Folder(path string) string {
	if strings.HasPrefix(path, MappedPrefix) {
		GetCached(t, PrefixFolder+path, &path) // replaces path if the row exists
	}
	return path
}

// FolderInUse reports whether a place has this folder, one of its parents, or a folder inside it.
func (t *Txn) FolderInUse(folder string) bool {
	for _, prefix := range []string{PrefixPlace, PrefixFolderPath} {
		for above := range PathsIn(folder + "/") {
			if t.Get(prefix+above, new(Raw)) {
				return true
			}
		}
		if len(Scan[Raw](t, prefix+folder+"/", "", 1)) > 0 {
			return true
		}
	}
	return false
}

// ErrNoFile is the answer for a file that is missing, or that a grant does not cover.
var ErrNoFile = grant.Errorf(vault.NotFound, "there is no such file")

// File returns the live file at a target, or nil.
func (t *Txn) File(at Target) *File {
	if f := new(File); t.Get(PrefixFile+at.Route(), f) {
		return f
	}
	return nil
}

// ErrMoving is the answer to a write into a frozen place.
var ErrMoving = grant.Errorf(vault.Moving, "this strand is moving to another vault, or its passport is being closed. "+
	"Writes are refused until the holder finishes or cancels the move or closure. If the wallet is too old to cancel it, "+
	"edit the strand or add it again")

// Writable checks that the place of a target exists, and is not frozen. A place is frozen while its files move to another
// vault, or while its passport is being closed.
func (t *Txn) Writable(at Target) error {
	switch p, ok := t.PlaceOf(at.Holder, at.Path); {
	case !ok:
		return ErrNotYours
	case p.Frozen:
		return ErrMoving
	}
	return nil
}

// CheckFolders rejects a name that would be both a file and a folder. Such a place could not be copied to a disk.
func (t *Txn) CheckFolders(at Target) error {
	if len(Scan[Raw](t, PrefixFile+at.Route()+"/", "", 1)) > 0 {
		return grant.Errorf(vault.Conflict, "there is a folder with this name")
	}
	for i, c := range at.Name {
		if c == '/' && t.File(Target{at.Holder, at.Path, at.Name[:i]}) != nil {
			return grant.Errorf(vault.Conflict, "%.80q is a file, and cannot be a folder too", at.Name[:i])
		}
	}
	return nil
}

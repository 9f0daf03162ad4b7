package gate

import (
	"iter"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// target identifies a file or a folder in a place. A place is the top folder of one strand of a holder. For example, the
// route "s/k3v/2026/a.json" has the place's path "s/k3v", and the name "2026/a.json".
type target struct {
	holder registry.ID
	path   string // of the place
	name   string // relative to the place; empty for the place itself; a folder's name ends in "/"
}

func (t target) folder() bool { return t.name == "" || strings.HasSuffix(t.name, "/") }

// route returns the target's URL path, relative to the gate's issuer URL.
func (t target) route() string { return t.path + "/" + t.name }

// targetOf returns the file or folder that a route names in the place at path.
func targetOf(holder registry.ID, path, route string) (target, error) {
	name := route[len(path)+1:]
	t := target{holder, path, vault.StoredName(name)}
	if t.name == "" {
		return t, nil
	}
	return t, vault.CheckName(strings.TrimSuffix(name, "/"))
}

// pathsIn returns the prefixes of a route that could be the path of a place, which has at most four segments. Places are
// never nested, so at most one of the prefixes is a place.
func pathsIn(route string) iter.Seq[string] {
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

// placePrefix is the first segment of each path that the gate chooses.
const placePrefix = "s"

// mappedPrefix begins the path of a mapped place. A provider can map a place to an existing folder on its upstream, the
// storage server behind the gate. If that folder's name is not a valid path, such as anna@example.org, the place gets a path
// with this prefix, and a row under prefixFolder has the real name.
const mappedPrefix = "s/~"

// folder returns the upstream folder of the place at a path. It is the path itself, unless the place is mapped.
func (t *txn) folder(path string) string {
	if strings.HasPrefix(path, mappedPrefix) {
		getCached(t, prefixFolder+path, &path) // replaces path if the row exists
	}
	return path
}

var errNoFile = grant.Errorf(vault.NotFound, "there is no such file")

// file returns the live file at a target, or nil.
func (t *txn) file(at target) *file {
	if f := new(file); t.get(prefixFile+at.route(), f) {
		return f
	}
	return nil
}

var errMoving = grant.Errorf(vault.Moving, "this strand is moving to another vault, or its passport is being closed. "+
	"Writes are refused until the holder finishes or cancels the move or closure. If the wallet is too old to cancel it, "+
	"edit the strand or add it again")

// writable checks that the place of a target exists, and is not frozen. A place is frozen while its files move to another
// vault, or while its passport is being closed.
func (t *txn) writable(at target) error {
	switch p, ok := t.placeOf(at.holder, at.path); {
	case !ok:
		return errNotYours
	case p.Frozen:
		return errMoving
	}
	return nil
}

// checkFolders rejects a name that would be both a file and a folder. Such a place could not be copied to a disk.
func (t *txn) checkFolders(at target) error {
	if len(scan[rawValue](t, prefixFile+at.route()+"/", "", 1)) > 0 {
		return grant.Errorf(vault.Conflict, "there is a folder with this name")
	}
	for i, c := range at.name {
		if c == '/' && t.file(target{at.holder, at.path, at.name[:i]}) != nil {
			return grant.Errorf(vault.Conflict, "%.80q is a file, and cannot be a folder too", at.name[:i])
		}
	}
	return nil
}

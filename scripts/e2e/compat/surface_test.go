package compat

import (
	"cmp"
	"slices"
	"strings"
)

// An item is something that a user's program may rely on.
type item struct {
	// The owner is a command, route, metric, variable or library, such as "dcann gate restore", "GET /v1/events" or
	// "registry/wire".
	owner  string
	parent string // dotted path of the enclosing members, such as "Strand" or "record.strands"
	name   string // a flag, member or exported name; empty if the item is the owner itself
	what   string // the item's kind or type; a changed type counts as a removal
}

// member returns the item for a member of i.
func (i item) member(name, what string) item {
	return item{owner: i.owner, parent: i.path(), name: name, what: what}
}

// path returns the dotted name of i within its owner.
func (i item) path() string {
	if i.parent == "" {
		return i.name
	}
	return i.parent + "." + i.name
}

// contains reports whether inner is a member of i, at any depth.
func (i item) contains(inner item) bool {
	if i.owner != inner.owner || inner.name == "" {
		return false
	}
	return i.name == "" || strings.HasPrefix(inner.parent+".", i.path()+".")
}

// A surface is the public interface of one release, as a set of items.
type surface map[item]bool

// removed returns, in sorted order, the items that are in the old surface but not in the new one. It omits the members of a
// removed item, so that one upgrade step covers a command and its flags.
func removed(before, after surface) []item {
	remaining := surface{}
	for i := range after {
		i.what = ""
		remaining[i] = true
	}

	var missing, whollyGone []item
	for i := range before {
		if after[i] {
			continue
		}
		missing = append(missing, i)
		i.what = ""
		if !remaining[i] {
			whollyGone = append(whollyGone, i)
		}
	}

	missing = slices.DeleteFunc(missing, func(i item) bool {
		return slices.ContainsFunc(whollyGone, func(outer item) bool { return outer.contains(i) })
	})
	slices.SortFunc(missing, func(a, b item) int {
		return cmp.Or(cmp.Compare(a.owner, b.owner), cmp.Compare(a.path(), b.path()), cmp.Compare(a.what, b.what))
	})
	return missing
}

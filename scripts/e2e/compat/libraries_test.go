//go:build e2e

package compat

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var firstColumn = regexp.MustCompile(`(?m)^\|([^|]*)\|`)

// supportedLibraries returns the Go packages, npm entry points and Python packages that a version's manual lists as supported.
func supportedLibraries(t *testing.T, v version) []string {
	var names []string
	table := section(v.read(t, "docs/upgrading.md"), "## Supported libraries")
	for _, cell := range firstColumn.FindAllStringSubmatch(table, -1) {
		for _, m := range backquoted.FindAllStringSubmatch(cell[1], -1) {
			names = append(names, m[1])
		}
	}
	return names
}

// removedFromLibraries returns the items that were removed from the previous release's supported libraries. A library that the
// manual stops listing as supported counts as removed.
func removedFromLibraries(t *testing.T, before, after version) []item {
	supported := supportedLibraries(t, after)
	if len(supported) == 0 {
		t.Fatal(`docs/upgrading.md has no table under "## Supported libraries"`)
	}
	promised := supportedLibraries(t, before)

	var removals []item
	var goPackages []string
	for _, name := range promised {
		switch {
		case !slices.Contains(supported, name):
			removals = append(removals, item{owner: name, what: "supported library"})
		case strings.HasPrefix(name, "@dcann/"):
			removals = append(removals, removed(javaScriptExports(t, before, name), javaScriptExports(t, after, name))...)
		case name == "dcann":
			removals = append(removals, removed(pythonNames(t, before), pythonNames(t, after))...)
		default:
			goPackages = append(goPackages, name)
		}
	}
	return append(removals, removedFromGo(t, before, after, goPackages)...)
}

// namesIn returns a library's surface, given a whitespace-separated list of names such as Strand.Endpoint.
func namesIn(library, list, what string) surface {
	found := surface{}
	for dotted := range strings.FieldsSeq(list) {
		found[dottedItem(library, dotted, what)] = true
	}
	return found
}

// dottedItem returns the item for a name such as Strand.Endpoint.
func dottedItem(library, dotted, what string) item {
	i := item{owner: library}
	for name := range strings.SplitSeq(dotted, ".") {
		i = i.member(name, what)
	}
	return i
}

package compat

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/dcann/dcann/internal/e2e/released"
)

const repoRoot = "../../.."

var releaseToStore = flag.String("store", "", "write the lists of this `release` to testdata/promised, and do not check them")

// goldenPath returns the file that lists what the releases added. It is a txtar archive with a section for each release.
// guard names the check that the list is for: go, javascript, python, commands, described or use.
func goldenPath(guard string) string { return filepath.Join("testdata", "promised", guard+".txt") }

// readGolden reads a guard's list, and finds the release's section in it. The index is -1 if there is none.
func readGolden(t *testing.T, guard string, release released.Release) (list *txtar.Archive, index int) {
	t.Helper()
	list, err := txtar.ParseFile(goldenPath(guard))
	if err != nil {
		t.Fatal(err)
	}
	return list, slices.IndexFunc(list.Files, func(section txtar.File) bool { return section.Name == release.String() })
}

// addedIn reads the facts that first appeared in a release.
func addedIn(t *testing.T, release released.Release, guard string) facts {
	t.Helper()
	list, index := readGolden(t, guard, release)
	if index < 0 {
		t.Fatalf("%s has no section for the release %s: see scripts/release/README.md", goldenPath(guard), release)
	}

	f := facts{}
	for line := range strings.Lines(string(list.Files[index].Data)) {
		f[strings.TrimSpace(line)] = true
	}
	return f
}

// storeSection writes the facts that first appeared in a release, and keeps the other sections of the guard's list.
func storeSection(t *testing.T, release released.Release, guard string, added facts) {
	t.Helper()
	section := txtar.File{Name: release.String()}
	for _, fact := range slices.Sorted(maps.Keys(added)) {
		section.Data = append(section.Data, fact+"\n"...)
	}

	list, index := readGolden(t, guard, release)
	if index < 0 {
		list.Files = append(list.Files, section)
	} else {
		list.Files[index] = section
	}

	if err := os.WriteFile(goldenPath(guard), txtar.Format(list), 0o644); err != nil {
		t.Fatal(err)
	}
}

// requireNoneRemoved fails if current lacks a fact of any release, unless exceptions.txt allows that.
func requireNoneRemoved(t *testing.T, guard string, current facts) {
	t.Helper()
	for _, release := range released.All() {
		reportUnlessExcepted(t, release, guard, addedIn(t, release, guard).missingFrom(current))
	}
}

// updateGoldenIfAsked reports whether -store names a release. If so, it writes that release's section of the guard's list,
// with the facts that no earlier list has. A fact under an exception for an earlier release is listed again, since nothing
// else guards it.
func updateGoldenIfAsked(t *testing.T, guard string, find func(released.Release) facts) bool {
	t.Helper()
	if *releaseToStore == "" {
		return false
	}

	all := released.All()
	i := slices.IndexFunc(all, func(r released.Release) bool { return r.String() == *releaseToStore })
	if i < 0 {
		t.Fatalf("-store %s: expected one of %s", *releaseToStore, all)
	}

	found := find(all[i])
	exceptions := readExceptions(t)
	if t.Failed() {
		t.FailNow()
	}

	for _, earlier := range all[:i] {
		for fact := range addedIn(t, earlier, guard) {
			excepts := func(e exception) bool { return e.release == earlier.String() && e.guard == guard && e.covers(fact) }
			if !slices.ContainsFunc(exceptions, excepts) {
				delete(found, fact)
			}
		}
	}

	storeSection(t, all[i], guard, found)
	return true
}

// releaseTree returns a directory with the source of a release.
func releaseTree(t *testing.T, release released.Release) string {
	t.Helper()
	dir, err := release.Tree(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

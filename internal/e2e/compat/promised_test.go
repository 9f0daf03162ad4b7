package compat

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
)

const repoRoot = "../../.."

var releaseToStore = flag.String("store", "", "write the lists of this `release` to testdata/promised, and do not check them")

// goldenPath returns the file that lists what a release added. guard names the check that the list is for: go,
// javascript, python, commands, described or use.
func goldenPath(release released.Release, guard string) string {
	return filepath.Join("testdata", "promised", release.String(), guard+".txt")
}

// addedIn reads the facts that first appeared in a release.
func addedIn(t *testing.T, release released.Release, guard string) facts {
	t.Helper()
	text, err := os.ReadFile(goldenPath(release, guard))
	if err != nil {
		t.Fatalf(`%v: see scripts/release/README.md`, err)
	}
	f := facts{}
	for line := range strings.Lines(string(text)) {
		f[strings.TrimSpace(line)] = true
	}
	return f
}

// requireNoneRemoved fails if current lacks a fact of any release, unless exceptions.txt allows that.
func requireNoneRemoved(t *testing.T, guard string, current facts) {
	t.Helper()
	for _, release := range released.All() {
		reportUnlessExcepted(t, release, guard, addedIn(t, release, guard).missingFrom(current))
	}
}

// updateGoldenIfAsked reports whether -store names a release. If so, it writes the guard's list for that release, with
// the facts that no earlier list has. A fact under an exception for an earlier release is listed again, since nothing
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

	var text []byte
	for _, fact := range slices.Sorted(maps.Keys(found)) {
		text = append(text, fact+"\n"...)
	}

	path := goldenPath(all[i], guard)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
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

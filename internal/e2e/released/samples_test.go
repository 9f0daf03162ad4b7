//go:build e2e

package released_test

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
)

// A sample is an archive of the files that a release has written, with the answers that it gave. The current program must open it
// and give the same answers.

var toStore = flag.String("store", "", "have these `releases`, with commas between, write their samples to testdata, and do not open them")

// notes is what a sample says of itself, in its file notes.json.
type notes struct {
	Addresses []string          // at which its servers listened
	Texts     map[string]string // identifiers, and the lines that started its servers
	Shown     map[string]any    // what the release has answered, by the command or the path
}

// sample opens testdata/RELEASE/NAME.tar.zst of each release from first on. Each is a site at which that release has run store.
//
// open must pass on any later date. So it renews certificates and zones as their operators would, and compares nothing that
// expires. The tests with the program of the last release cover that.
func sample(t *testing.T, name, first string, store, open func(*site)) {
	t.Parallel()
	writers := strings.FieldsFunc(*toStore, func(c rune) bool { return c == ',' })
	for _, name := range writers {
		if releaseIndex(name) < 0 {
			t.Fatalf("-store %s, want one of %s", name, released.All())
		}
	}

	for _, r := range released.All()[releaseIndex(first):] {
		if r.String() == "6aaaf98" { // 0c226d3 has the same program
			continue
		}
		if *toStore != "" && !slices.Contains(writers, r.String()) {
			continue
		}

		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			file := filepath.Join("testdata", r.String(), name+".tar.zst")
			if *toStore != "" {
				s := siteOf(t, r)
				store(s)
				s.pack(file)
				return
			}
			s := newSite(t)
			s.release = r
			s.unpack(file)
			open(s)
		})
	}
}

func releaseIndex(release string) int {
	return slices.IndexFunc(released.All(), func(r released.Release) bool { return r.String() == release })
}

// releaseAtLeast reports whether the site's release is first or a later one.
func (s *site) releaseAtLeast(first string) bool {
	return releaseIndex(s.release.String()) >= releaseIndex(first)
}

// text returns a noted text.
func (s *site) text(name string) string {
	s.t.Helper()
	if s.notes.Texts[name] == "" {
		s.t.Fatalf("the sample has no note %q", name)
	}
	return s.notes.Texts[name]
}

// recordOutput keeps the JSON that a command prints.
func (s *site) recordOutput(line string) {
	s.t.Helper()
	s.notes.Shown[line] = s.jsonValues(s.run("%s -o json", line))
}

// expectRecordedOutput checks that a command prints what was noted, but for the members that depend on the date or on an address.
func (s *site) expectRecordedOutput(line string, ignored ...string) {
	s.t.Helper()
	if s.notes.Shown[line] == nil {
		s.t.Fatalf("the sample has no note of %q", line)
	}
	s.expectPreserved(line, without(s.notes.Shown[line], ignored...), s.jsonValues(s.run("%s -o json", line)))
}

// without removes the members with these names from a JSON value, at any depth.
func without(value any, names ...string) any {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			without(inner, names...)
			if slices.Contains(names, name) {
				delete(value, name)
			}
		}
	case []any:
		for _, inner := range value {
			without(inner, names...)
		}
	}
	return value
}

// resume starts a server of the sample.
func (s *site) resume(name string) {
	s.t.Helper()
	s.start(name, "%s", s.text("start "+name))
}

// resumeNode starts the only node of a country after a pause of any length. It returns the node's URL.
func (s *site) resumeNode(country string) (url string) {
	s.t.Helper()
	s.run("cluster renew --dir %s --add-authority", country)
	s.run("cluster renew --dir %s", country)
	s.serve(country + "/n1")
	url = s.text(country)
	s.await(func() error {
		_, err := s.try("cluster confirm-clock --admin unix:%s/n1/data/admin.sock", country)
		return err
	})
	s.awaitText(url+"/readyz", "")
	return url
}

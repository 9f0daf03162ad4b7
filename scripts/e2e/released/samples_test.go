//go:build e2e

package released_test

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/scripts/e2e/released"
)

// A sample is an archive of the files that a release wrote, together with that release's responses. The current program must open
// the files and return the same responses.

var toStore = flag.Bool("store", false, "have the previous release write its samples to testdata, and open none")

// notes is a sample's metadata, stored in its notes.json.
type notes struct {
	Addresses []string          // the addresses that the sample's servers listened on
	Texts     map[string]string // identifiers, and the command lines that started the servers
	Shown     map[string]any    // the release's responses, keyed by command or path
}

// The function sample calls open() on testdata/RELEASE/NAME.tar.zst for each of the releases. Each archive holds the files that
// store() created with that release. The code of store() may have changed since.
//
// The function open() must pass on any later date. It therefore renews certificates and zones as their operators would, and
// compares nothing that expires. Values that expire are covered by the tests that run the previous release's binary.
func sample(t *testing.T, name string, releases []released.Release, store, open func(*site)) {
	fileOf := func(r released.Release) string { return filepath.Join("testdata", r.String(), name+".tar.zst") }

	if *toStore {
		s := previousSite(t)
		file := fileOf(s.release)
		if _, err := os.Stat(file); err == nil {
			t.Fatalf("%s exists, and a sample is never rewritten: first add the new release to scripts/released/commits", file)
		}
		store(s)
		s.pack(file)
		return
	}

	t.Parallel()
	for _, r := range releases {
		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.release = r
			s.unpack(fileOf(r))
			open(s)
		})
	}
}

// The function "since" returns the named release and all later ones. It omits 6aaaf98, which has the same program as 0c226d3.
func since(first string) []released.Release {
	return slices.DeleteFunc(released.All()[releaseIndex(first):], func(r released.Release) bool { return r.String() == "6aaaf98" })
}

func releaseIndex(release string) int {
	return slices.IndexFunc(released.All(), func(r released.Release) bool { return r.String() == release })
}

// releaseAtLeast reports whether the site's release is the named release or a later one.
func (s *site) releaseAtLeast(first string) bool {
	return releaseIndex(s.release.String()) >= releaseIndex(first)
}

// text returns notes.Texts[name], and fails the test if it is missing.
func (s *site) text(name string) string {
	s.T.Helper()
	if s.notes.Texts[name] == "" {
		s.T.Fatalf("the sample has no note %q", name)
	}
	return s.notes.Texts[name]
}

// recordOutput runs a command, and saves its JSON output in the notes.
func (s *site) recordOutput(line string) {
	s.T.Helper()
	s.notes.Shown[line] = s.DecodeJSONValues(s.Run("%s -o json", line))
}

// expectRecordedOutput checks that a command prints what recordOutput saved. It skips the JSON members in "ignored", which depend
// on the date or on an address.
func (s *site) expectRecordedOutput(line string, ignored ...string) {
	s.T.Helper()
	if s.notes.Shown[line] == nil {
		s.T.Fatalf("the sample has no note of %q", line)
	}
	s.ExpectJSONSuperset(line, without(s.notes.Shown[line], ignored...), s.DecodeJSONValues(s.Run("%s -o json", line)))
}

// The function "without" removes the members with these names from a JSON value, at any depth.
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

// The method resume starts one of the sample's servers with its recorded command line.
func (s *site) resume(name string) {
	s.T.Helper()
	s.StartServer(name, "%s", s.text("start "+name))
}

// resumeNode starts a country's only node and returns its URL. It renews the certificates and confirms the clock, so the sample
// may be of any age.
func (s *site) resumeNode(country string) (url string) {
	s.T.Helper()
	s.Run("cluster renew --dir %s --add-authority", country)
	s.Run("cluster renew --dir %s", country)
	s.StartNode(country + "/n1")
	url = s.text(country)
	s.RetryUntilOK(func() error {
		_, err := s.TryRun("cluster confirm-clock --admin unix:%s/n1/data/admin.sock", country)
		return err
	})
	s.AwaitResponseContaining(url+"/readyz", "")
	return url
}

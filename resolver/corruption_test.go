package resolver

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

// Damage must neither be blamed on the registry nor be dropped: the value may be all that would show a rollback.
func TestCorruptCacheFileIsReportedAndPreserved(t *testing.T) {
	t.Parallel()
	cut := func(raw []byte) []byte { return append([]byte{}, raw[:len(raw)/2]...) }
	replace := func(old, with string) func([]byte) []byte {
		return func(raw []byte) []byte { return bytes.Replace(raw, []byte(old), []byte(with), 1) }
	}
	origin := rogue.New().Origin
	for name, c := range map[string]struct {
		shelf  Shelf
		key    Key
		damage func([]byte) []byte
	}{
		"half a checkpoint":           {Logs, keyOf(origin), cut},
		"a checkpoint's size":         {Logs, keyOf(origin), replace(origin+`\n`, origin+`\n9`)},
		"half of the present log":     {Logs, keyOf(string(rogue.Country)), cut},
		"a letter of the present log": {Logs, keyOf(string(rogue.Country)), replace(`"origin":"`, `"origin":"x`)},
		"empty removed keys":          {Logs, keyOf(string(rogue.Country) + "\nremoved"), cut},
		"empty evidence":              {Evidence, EvidenceKey(origin, audit.Fork), cut},
		"half of the policy's count":  {Counts, SubjectKey(rogue.Country, merkle.PolicyKey(string(rogue.Country))), cut},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := Dir(t.TempDir())
			f := newFixture(t, dir)
			f.wantEndpoint(endpoint)
			rogue.Must(0, dir.Check())
			path, damaged := dir.Path(c.shelf, c.key), c.damage(rogue.Must(dir.Get(c.shelf, c.key)))
			rogue.Must(0, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, damaged, 0o600)))
			f.restart()
			if err := dir.Check(); !errors.Is(err, CacheFailed) || !strings.Contains(err.Error(), filepath.Base(path)) {
				t.Errorf("Check: %v: expected it to name %s", err, path)
			}
			f.wantFreshError(f.Alice, CacheFailed, filepath.Base(path))
			if !bytes.Equal(rogue.Must(os.ReadFile(path)), damaged) {
				t.Error("the damaged file was replaced")
			}
			rogue.Must(0, os.Rename(path, path+".damaged"))
			f.wantEndpoint(endpoint)
			if dir.Check() != nil {
				t.Errorf("after the file was moved away: %v", dir.Check())
			}
		})
	}
}

// A passport's old country could otherwise answer for it again.
func TestCorruptHomeCountryFailsLookup(t *testing.T) {
	t.Parallel()
	dir := Dir(t.TempDir())
	f := newFixture(t, dir)
	path := dir.Path(Homes, keyOf(string(f.Alice)))
	for _, home := range []string{"", "\x00\x00"} {
		rogue.Must(0, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(home), 0o600)))
		f.wantError(f.Alice, CacheFailed, filepath.Base(path))
	}
}

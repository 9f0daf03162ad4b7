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

// A corrupt cache file must not be blamed on the registry. It must not be deleted either, since it may be the only data that
// would reveal a rollback.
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
		"half a checkpoint":       {shelf: Logs, key: keyOf(origin), damage: cut},
		"a checkpoint's size":     {shelf: Logs, key: keyOf(origin), damage: replace(origin+`\n`, origin+`\n9`)},
		"half of the present log": {shelf: Logs, key: keyOf(string(rogue.DefaultCountry)), damage: cut},
		"a letter of the present log": {
			shelf:  Logs,
			key:    keyOf(string(rogue.DefaultCountry)),
			damage: replace(`"origin":"`, `"origin":"x`),
		},
		// The next two files do not exist in a healthy cache, so the helper "cut" creates them as empty files.
		"empty removed keys": {shelf: Logs, key: keyOf(string(rogue.DefaultCountry) + "\nremoved"), damage: cut},
		"empty evidence":     {shelf: Evidence, key: EvidenceKey(origin, audit.Fork), damage: cut},
		"half of the policy's count": {
			shelf:  Counts,
			key:    SubjectKey(rogue.DefaultCountry, merkle.PolicyKey(string(rogue.DefaultCountry))),
			damage: cut,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := Dir(t.TempDir())
			f := newFixture(t, dir)
			f.wantEndpoint(endpoint)
			rogue.Must(0, dir.Check())

			// Damage one file of the cache.
			path := dir.Path(c.shelf, c.key)
			damaged := c.damage(rogue.Must(dir.Get(c.shelf, c.key)))
			rogue.Must(0, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, damaged, 0o600)))
			f.restart()

			// Both Dir.Check and a lookup report the file's name, and do not modify the file.
			if err := dir.Check(); !errors.Is(err, CacheFailed) || !strings.Contains(err.Error(), filepath.Base(path)) {
				t.Errorf("Check: %v, want it to name %s", err, path)
			}
			f.wantFreshError(f.Alice, CacheFailed, filepath.Base(path))
			if !bytes.Equal(rogue.Must(os.ReadFile(path)), damaged) {
				t.Error("the damaged file was replaced")
			}

			// The operator moves the file away.
			rogue.Must(0, os.Rename(path, path+".damaged"))
			f.wantEndpoint(endpoint)
			if dir.Check() != nil {
				t.Errorf("Check after the file was moved away: got %v, want nil", dir.Check())
			}
		})
	}
}

// The cache stores the country that a passport has moved to. If the resolver ignored a corrupt value there, it would trust the
// old country's response again.
func TestLookupFailsIfCachedHomeCountryIsCorrupt(t *testing.T) {
	t.Parallel()
	dir := Dir(t.TempDir())
	f := newFixture(t, dir)
	path := dir.Path(Homes, keyOf(string(f.Alice)))

	for _, home := range []string{"", "\x00\x00"} {
		rogue.Must(0, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(home), 0o600)))
		f.wantError(f.Alice, CacheFailed, filepath.Base(path))
	}
}

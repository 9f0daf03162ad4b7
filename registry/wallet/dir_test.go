package wallet

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

const testID = registry.ID("did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da")

// The wallet directory is under XDG_DATA_HOME if that is an absolute path, and otherwise under HOME. The table maps each expected
// directory to its environment.
func TestWalletDirectoryDefaultsToXDGDataHome(t *testing.T) {
	t.Parallel()
	cases := map[Dir]map[string]string{
		"/x/dcann/wallet":                {"XDG_DATA_HOME": "/x", "HOME": "/h"},
		"/h/.local/share/dcann/wallet":   {"XDG_DATA_HOME": "relative", "HOME": "/h"},
		"/her/.local/share/dcann/wallet": {"HOME": "/her"},
		"":                               {},
	}

	for want, env := range cases {
		if got := DefaultDir(func(name string) string { return env[name] }); got != want {
			t.Errorf("with %v: got %q, want %q", env, got, want)
		}
	}
}

// A wallet also refuses key names that are not plain file names.
func TestDirStoresKeysByNameWithoutOverwriting(t *testing.T) {
	t.Parallel()
	dir := Dir(filepath.Join(t.TempDir(), "a", "wallet"))
	if names, err := dir.Keys(); err != nil || len(names) > 0 {
		t.Errorf("new wallet: Keys() = %v, %v, want none", names, err)
	}

	key := testkit.NewKeyWithAlgorithm(jws.ES256)
	for _, name := range []string{"phone", "Safe-2"} {
		if _, err := dir.CreateKey(name, key); err != nil {
			t.Fatal(err)
		}
	}

	if _, err := dir.CreateKey("phone", key); !errors.Is(err, fs.ErrExist) {
		t.Errorf("second key of the same name: got %v, want ErrExist", err)
	}

	for _, name := range []string{"", "..", "a/b", ".hidden", "a b"} {
		if _, err := dir.CreateKey(name, key); !errors.Is(err, registry.Invalid) {
			t.Errorf("%q: got %v, want invalid", name, err)
		}
	}

	if names, err := dir.Keys(); err != nil || !slices.Equal(names, []string{"Safe-2", "phone"}) {
		t.Errorf("Keys() = %v, %v, want Safe-2 and phone", names, err)
	}
	if got, err := dir.Key("phone"); err != nil || got.Public().Multikey() != key.Public().Multikey() {
		t.Errorf("Key(phone) = %v, %v, want %v", got.Public(), err, key.Public())
	}
	if _, err := dir.Key("none"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Key(none): got %v, want ErrNotExist", err)
	}
}

func TestDirFilesAreAccessibleOnlyToOwner(t *testing.T) {
	t.Parallel()
	dir := Dir(filepath.Join(t.TempDir(), "wallet"))
	key := testkit.Key()
	if _, err := dir.CreateKey("phone", key); err != nil {
		t.Fatal(err)
	}
	if err := dir.KeepStrand(testID, privateStrand(t, "health", "s/1")); err != nil {
		t.Fatal(err)
	}
	if _, err := dir.Outbox(); err != nil {
		t.Fatal(err)
	}

	files := 0
	err := filepath.WalkDir(string(dir), func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		want := os.FileMode(0o700)
		if !e.IsDir() {
			files++
			want = 0o600
		}

		if info.Mode().Perm() != want {
			t.Errorf("%s has mode %v, want %v", path, info.Mode().Perm(), want)
		}
		return nil
	})

	if err != nil || files != 2 {
		t.Errorf("%d files, %v, want a key and a strand", files, err)
	}
}

// A wallet saves each distinct version of a strand once. Here "health" has two versions, and one of them is saved twice.
func TestDirStoresEachStrandVersionOnce(t *testing.T) {
	t.Parallel()
	dir := Dir(t.TempDir())
	old := privateStrand(t, "health", "s/1")
	health := privateStrand(t, "health", "s/2")
	shop := privateStrand(t, "shop", "s/3")

	for _, d := range []registry.Disclosure{shop, old, health, health} {
		if err := dir.KeepStrand(testID, d); err != nil {
			t.Fatal(err)
		}
	}

	// Simulate the older layout, in which a strand's file is named after its ID alone.
	named, err := filepath.Glob(filepath.Join(string(dir), "strands", "*", "shop.*json"))
	if err != nil || len(named) != 1 {
		t.Fatalf("got files %v, %v, want one for the strand shop", named, err)
	}
	if err := os.Rename(named[0], filepath.Join(filepath.Dir(named[0]), "shop.json")); err != nil {
		t.Fatal(err)
	}

	stored, err := dir.Strands(testID)
	if err != nil || len(stored) != 3 {
		t.Errorf("kept %v, %v, want three strands", stored, err)
	}

	for _, want := range []registry.Disclosure{old, health, shop} {
		if !slices.ContainsFunc(stored, func(d registry.Disclosure) bool { return d.Text == want.Text }) {
			t.Errorf("%s at %s is not kept", want.Strand.ID, want.Strand.Path)
		}
	}

	if other, err := dir.Strands("did:dcann:xz:bciqaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"); err != nil ||
		len(other) > 0 {
		t.Errorf("another passport: got %v, %v, want no strands", other, err)
	}
	if stored, err := Dir("").Strands(testID); err != nil || len(stored) > 0 {
		t.Errorf("without a wallet directory: got %v, %v, want no strands", stored, err)
	}
}

func privateStrand(t *testing.T, id, path string) registry.Disclosure {
	t.Helper()
	d, err := registry.NewDisclosure(registry.Strand{ID: id, Provider: testID, Path: path, Visibility: registry.Granted})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

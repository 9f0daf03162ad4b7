package copyfile

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/registry"
)

const passport = "did:dcann:xz:bciqcxwagzf7q4afpdip4gmupu5r2sjuxepenxd5mj6j264o3dbww5ea"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var files = map[string]string{"café.txt": "coffee", "a/b": "bbbbbb", "empty": "", "old/dcann.copy/index.json": "{}"}

// writeCopy writes a copy with the test files in strand "s", and returns its path.
func writeCopy(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "copy.zip")
	w := must(Create(path, passport, time.Now()))
	defer w.Close()
	s := &Strand{Strand: registry.Strand{ID: "s"}}
	w.Strands = append(w.Strands, s)

	// A failed AddFile must leave nothing in the copy.
	cut := io.MultiReader(bytes.NewReader(make([]byte, 2*inMemory)), iotest.ErrReader(io.ErrUnexpectedEOF))
	if w.AddFile(s, File{Name: "cut"}, cut) == nil {
		t.Error("AddFile accepted a truncated file, want an error")
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		must(0, w.AddFile(s, File{Name: name}, strings.NewReader(files[name])))
	}
	must(w.Commit(t.Context(), func(*Reader) (outfile.CheckResult, error) { return outfile.CheckResult{}, nil }))
	return path
}

type entry struct {
	zip.FileHeader
	content string
}

func plain(name, content string) entry { return entry{zip.FileHeader{Name: name}, content} }

func unpack(path string) (all []entry) {
	archive := must(zip.OpenReader(path))
	defer archive.Close()
	for _, e := range archive.File {
		all = append(all, plain(e.Name, string(must(io.ReadAll(must(e.Open()))))))
	}
	return all
}

// The pack function writes an uncompressed zip archive, and returns its path. It computes an entry's checksum and sizes only if
// they are unset. A test can therefore forge them.
func pack(t *testing.T, all []entry) string {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, e := range all {
		if e.CRC32 == 0 {
			e.CRC32 = crc32.ChecksumIEEE([]byte(e.content))
		}
		if e.CompressedSize64 == 0 {
			e.CompressedSize64 = uint64(len(e.content))
		}
		if e.UncompressedSize64 == 0 {
			e.UncompressedSize64 = uint64(len(e.content))
		}
		must(io.WriteString(must(w.CreateRaw(&e.FileHeader)), e.content))
	}

	must(0, w.Close())
	path := filepath.Join(t.TempDir(), "again.zip")
	return must(path, os.WriteFile(path, packed.Bytes(), 0o600))
}

// The read function opens and checks a copy, and returns the contents of strand "s" by file name.
func read(t *testing.T, path string) (map[string]string, error) {
	r, err := Open(path)
	if err != nil {
		if !errors.Is(err, registry.Invalid) {
			t.Errorf("the kind of %v is not Invalid", err)
		}
		return nil, err
	}
	defer r.Close()
	s := r.Strand("s")
	got := map[string]string{}
	if damaged := must(r.DropDamagedFiles(t.Context(), s)); damaged != nil {
		return nil, fmt.Errorf("damaged: %v", damaged)
	}

	for _, f := range s.Files {
		got[f.Name] = string(must(io.ReadAll(must(r.OpenFile(f)))))
	}
	return got, nil
}

// A copy is a holder's export, as a ZIP file. Unpacking and repacking it on macOS or Windows changes its entry names, and it must
// still open afterwards. An unsafe or damaged archive must be rejected with an error that states the cause.
func TestUnsafeOrDamagedZIPArchiveIsRejected(t *testing.T) {
	clean := unpack(writeCopy(t))

	// These functions return variants of the clean archive.
	renamed := func(to func(string) string, more ...entry) []entry {
		for _, e := range clean {
			more = append(more, plain(to(e.Name), e.content))
		}
		return more
	}

	with := func(more ...entry) []entry { return slices.Concat(clean, more) }
	edited := func(name string, edit func(*entry)) []entry {
		all := slices.Clone(clean)
		edit(&all[slices.IndexFunc(all, func(e entry) bool { return e.Name == name })])
		return all
	}

	index := func(old, new string) []entry {
		return edited(indexEntry, func(e *entry) { e.content = strings.Replace(e.content, old, new, 1) })
	}
	link := plain("s/link", "/etc/passwd")
	link.SetMode(fs.ModeSymlink)

	for name, c := range map[string]struct {
		entries []entry
		refusal string // a substring of the expected error, or empty if the copy must open
	}{
		"as it was": {clean, ""},
		"Finder": {renamed(func(name string) string { return "copy/" + norm.NFD.String(name) }, plain("copy/", ""),
			plain("copy/s/.DS_Store", "x"), plain("__MACOSX/copy/dcann.copy/index.json", "x")), ""},
		"Explorer":    {renamed(strings.NewReplacer("é", "\x82", "/", `\`).Replace), ""},
		"a way out":   {with(plain("s/../../x", "")), "points outside"},
		"absolute":    {with(plain("/x", "")), "points outside"},
		"a drive":     {with(plain(`C:\x`, "")), "points outside"},
		"twice":       {with(plain("s/a/b", "other")), "occurs twice"},
		"a link":      {with(link), "is a link"},
		"a password":  {edited("s/a/b", func(e *entry) { e.Flags = flagEncrypted }), "password"},
		"overlapping": {edited("s/a/b", func(e *entry) { e.CompressedSize64 = 1 << 20 }), "overlap"},
		"more than stated": {edited("s/a/b", func(e *entry) {
			e.content = "bbbbbbbbb"
			e.UncompressedSize64 = 6
		}),
			"damaged: [a/b]"},
		"a vast file":     {edited("s/a/b", func(e *entry) { e.UncompressedSize64 = 1 << 50 }), "damaged: [a/b]"},
		"a vast index":    {edited(indexEntry, func(e *entry) { e.UncompressedSize64 = 1 << 30 }), "expected at most"},
		"changed":         {edited("s/a/b", func(e *entry) { e.content = "BBBBBB" }), "damaged: [a/b]"},
		"a flipped index": {edited(indexEntry, func(e *entry) { e.CRC32 = 1 }), "is damaged"},
		"two copies": {slices.Concat(renamed(func(name string) string { return "1/" + name }),
			renamed(func(name string) string { return "2/" + name })), "several exported copies"},
		"no index":        {clean[:3], "has no dcann.copy/index.json"},
		"a later release": {index(`"v":1`, `"v":2`), "upgrade"},
		"a name with ..":  {index(`"name":"a/b"`, `"name":"../b"`), "only dots"},
		"a name twice":    {index(`"name":"a/b"`, `"name":"empty"`), "twice"},
		"a null strand":   {index(`"strands":[`, `"strands":[null,`), "empty strand"},
	} {
		got, err := read(t, pack(t, c.entries))
		if c.refusal == "" && !maps.Equal(got, files) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, files)
		}
		if c.refusal != "" && !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got error %v, want one with %q", name, err, c.refusal)
		}
	}
}

func TestCorruptCopyNeverYieldsWrongContent(t *testing.T) {
	path := writeCopy(t)
	whole := must(os.ReadFile(path))
	for at := 0; at < len(whole); at += 7 {
		must(0, os.WriteFile(path, whole[:at], 0o600))
		if _, err := read(t, path); err == nil {
			t.Errorf("copy truncated to %d bytes was read, want an error", at)
		}

		// Flipping a bit must either cause an error or leave all files unchanged.
		flipped := slices.Clone(whole)
		flipped[at] ^= 0x10
		must(0, os.WriteFile(path, flipped, 0o600))
		r, err := Open(path)
		if err != nil {
			continue
		}

		r.Close()
		if got, err := read(t, path); err == nil && !maps.Equal(got, files) {
			t.Errorf("byte %d flipped: got %q, want %q or an error", at, got, files)
		}
	}
}

func TestOpenReadsLegacyArchiveWithoutIndex(t *testing.T) {
	saved := entry{zip.FileHeader{Name: "s/a/café", Flags: flagUTF8}, "coffee"}
	if got, err := read(t, pack(t, []entry{saved})); got["a/café"] != "coffee" {
		t.Errorf("legacy archive: got %q, %v; want the file a/café", got, err)
	}
	if _, err := read(t, pack(t, []entry{plain("s/", ""), saved})); err == nil {
		t.Error("repacked legacy archive was read, want an error because its names may have changed")
	}

	saved.CRC32 = 1
	if _, err := read(t, pack(t, []entry{saved})); err == nil {
		t.Error("legacy archive with a wrong checksum was read, want an error")
	}
}

// Entry names must unpack on every system. Characters and names that Windows forbids are changed. Names collide if they
// differ only in case or Unicode form, or if one is a file and the other a folder.
func TestEntryNamesAreSafeToUnzipOnEveryOS(t *testing.T) {
	names := entryNames{}
	// The order matters: a name that collides with an earlier name is moved to a numbered folder, such as s~2.
	for _, c := range []struct{ file, want string }{
		{"a:b?.txt", "s/a_b_.txt"},
		{"a_b*.txt", "s~2/a_b_.txt"},
		{"A_b_.txt", "s~3/A_b_.txt"},
		{"Nul.tar.gz/com1", "s/_Nul.tar.gz/_com1"},
		{"console", "s/console"},
		{"end./end ", "s/end._/end _"},
		{"../x\n", "s/.._/x_"},
		{"café", "s/café"},
		{"cafe\u0301", "s~2/cafe\u0301"},
		{"file", "s/file"},
		{"file/below", "s~2/file/below"},
		{"d/below", "s/d/below"},
		{"D", "s~2/D"},
	} {
		if got := names.add("s", c.file); got != c.want {
			t.Errorf("entry for %q: got %q, want %q", c.file, got, c.want)
		}
	}
}

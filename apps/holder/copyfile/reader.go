package copyfile

import (
	"archive/zip"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// General-purpose bit flags of a ZIP entry (PKWARE's APPNOTE.TXT, 4.4.4).
const (
	flagEncrypted = 1
	flagUTF8      = 1 << 11
)

// The size limits in bytes for the JSON entries, which are read into memory.
const (
	maxIndex        = 16 << 20
	maxIndexPerFile = 4 << 10
	maxGrant        = 128 << 20
)

// Reader is an opened copy. It is not safe for concurrent use.
type Reader struct {
	Index

	file    *os.File
	root    string                // the folder that contains dcann.copy, with a trailing slash
	entries map[string]*zip.File  // the file entries, by slash-separated name
	bySize  map[int64][]*zip.File // the entries that have not been read yet, by size
	digests map[*zip.File]string  // digests of the entries already read; empty for a corrupt entry
	found   map[string]*zip.File  // the intact entries, by digest
}

// Open opens a copy, and checks its entries' names and its index. An error about its content has the kind Invalid.
func Open(path string) (*Reader, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, registry.Errorf(registry.Invalid, "%v", err)
	}
	if !info.Mode().IsRegular() {
		return nil, registry.Errorf(registry.Invalid,
			"%s is a folder or a special file: expected the ZIP file of an exported copy", path)
	}

	file, err := hostfs.Open(path)
	if err != nil {
		return nil, err
	}
	r := &Reader{file: file, entries: map[string]*zip.File{}, bySize: map[int64][]*zip.File{}, digests: map[*zip.File]string{},
		found: map[string]*zip.File{}}
	if err := r.open(); err != nil {
		file.Close()
		return nil, registry.Errorf(registry.Invalid, "%s cannot be used as an exported copy of your data: %v", path, err)
	}
	return r, nil
}

func (r *Reader) Close() error { return r.file.Close() }

func (r *Reader) open() error {
	info, err := r.file.Stat()
	if err != nil {
		return err
	}
	archive, err := zip.NewReader(r.file, info.Size())
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // r.list checks the paths itself, and names the offending entry
		return fmt.Errorf("the file is not a ZIP file, or is cut short or damaged (%v)", err)
	}
	if err := r.list(archive.File, uint64(info.Size())); err != nil {
		return err
	}

	indexes := slices.DeleteFunc(slices.Collect(maps.Keys(r.entries)), func(name string) bool {
		return !strings.HasSuffix("/"+name, "/"+indexEntry)
	})
	if len(indexes) == 0 {
		return r.inferIndex(archive.File)
	}

	// The holder's own files may include an unpacked earlier copy, with a second index in a subfolder. The real index has the
	// shortest path.
	top := slices.MinFunc(indexes, func(a, b string) int { return len(a) - len(b) })
	r.root = strings.TrimSuffix(top, indexEntry)
	if slices.ContainsFunc(indexes, func(name string) bool { return !strings.HasPrefix(name, r.root) }) {
		return errors.New("the archive has several exported copies: pack only one")
	}

	if err := r.readJSON(indexEntry, maxIndex+maxIndexPerFile*uint64(len(r.entries)), &r.Index, &r.V); err != nil {
		return err
	}
	return r.checkIndex()
}

var absolute = regexp.MustCompile(`^(/|[A-Za-z]:)`)

// The list method indexes the file entries. It rejects entries that neither an export nor an ordinary ZIP tool would create. The
// "room" argument is the archive's size.
func (r *Reader) list(all []*zip.File, room uint64) error {
	for _, e := range all {
		name := strings.TrimPrefix(strings.ReplaceAll(e.Name, `\`, "/"), "./")
		switch {
		case absolute.MatchString(name) || slices.Contains(strings.Split(name, "/"), ".."):
			return fmt.Errorf("entry %.80q points outside the archive", e.Name)
		case e.Mode()&fs.ModeType&^fs.ModeDir != 0:
			return fmt.Errorf("entry %.80q is a link or a special file", e.Name)
		case e.Flags&flagEncrypted != 0:
			return errors.New("the archive has a password: unpack it, and pack it again without one")
		case e.Mode().IsDir() || strings.HasSuffix(name, "/") || strings.HasPrefix(name, "__MACOSX/"):
			continue
		case r.entries[name] != nil:
			return fmt.Errorf("entry %.80q occurs twice", e.Name)
		case e.CompressedSize64 > room:
			return errors.New("the archive's entries overlap, or are larger than the file")
		case e.Method != zip.Store && e.Method != zip.Deflate:
			return fmt.Errorf("entry %.80q is compressed by method %d, which is not supported: unpack the archive, "+
				"and pack it again as an ordinary ZIP file (Deflate)", e.Name,
				e.Method)
		}

		r.entries[name] = e
		room -= e.CompressedSize64
		r.bySize[int64(e.UncompressedSize64)] = append(r.bySize[int64(e.UncompressedSize64)], e)
	}
	return nil
}

// readJSON decodes the named JSON entry, and checks its format version. The argument v points to the version field of "into".
// Only the entry's declared size is checked against the limit, because package zip never reads more than that size.
func (r *Reader) readJSON(name string, limit uint64, into any, v *int) error {
	e := r.entries[r.root+name]
	if e == nil {
		return fmt.Errorf("%.100q is missing", name)
	}
	if e.UncompressedSize64 > limit {
		return fmt.Errorf("%.100q has %d bytes: expected at most %d", name, e.UncompressedSize64, limit)
	}

	content, err := e.Open()
	if err == nil {
		err = errors.Join(json.UnmarshalRead(content, into), content.Close())
	}
	switch {
	case *v > version:
		return fmt.Errorf("the copy has format version %d, and this release reads %d: upgrade dcann", *v, version)
	case err != nil:
		return fmt.Errorf("%.100q is damaged: %v", name, err)
	case *v != version:
		return fmt.Errorf("%.100q is damaged: it has no version", name)
	}
	return nil
}

var hexDigest = regexp.MustCompile(`^[0-9a-f]{64}$`)

func (r *Reader) checkIndex() error {
	if _, err := registry.ParseID(string(r.Passport)); err != nil {
		return fmt.Errorf("the index of the exported copy names no passport: %v", err)
	}
	if slices.Contains(r.Strands, nil) {
		return errors.New("the index of the exported copy is damaged: it has an empty strand entry")
	}

	strands := map[string]bool{}
	for _, s := range r.Strands {
		if strands[s.ID] {
			return fmt.Errorf("the index of the exported copy lists strand %.40q twice", s.ID)
		}
		strands[s.ID] = true

		names := make(map[string]bool, len(s.Files))
		for _, f := range s.Files {
			if err := vault.CheckName(f.Name); err != nil {
				return err
			}
			if names[f.Name] || f.Size < 0 || !hexDigest.MatchString(f.SHA256) {
				return fmt.Errorf("the index of the exported copy lists %.80q twice, or without a size and a digest", f.Name)
			}
			names[f.Name] = true
		}
	}
	return nil
}

// inferIndex builds an index for an archive from an older browser wallet. It accepts only the exact format that those wallets
// wrote. Such an archive has no index, so only its format can reveal that another tool has changed names or folders.
func (r *Reader) inferIndex(all []*zip.File) error {
	errNoIndex := fmt.Errorf("the archive has no %s, so it is not an unmodified export from a wallet. To store its files, "+
		"unpack it and put them into a vault", indexEntry)
	if len(all) == 0 || len(all) != len(r.entries) {
		return errNoIndex
	}

	strands := map[string]*Strand{}
	for _, e := range all {
		id, name, _ := strings.Cut(e.Name, "/")
		browserMade := e.Method == zip.Store && e.Flags == flagUTF8 && len(e.Extra) == 0
		if !browserMade || vault.CheckName(name) != nil || strings.HasPrefix(e.Name, ownFolder) {
			return errNoIndex
		}

		if strands[id] == nil {
			strands[id] = &Strand{Strand: registry.Strand{ID: id}}
			r.Strands = append(r.Strands, strands[id])
		}

		t := e.Modified // this is the browser's local time, but package zip parses it as UTC
		local := time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.Local)
		strands[id].Files = append(strands[id].Files,
			File{Name: name, Entry: e.Name, Size: int64(e.UncompressedSize64), Modified: local})
	}
	return nil
}

// Grant reads a grant that the index lists.
func (r *Reader) Grant(name grant.Name) (g Grant, err error) {
	err = r.readJSON(grantsFolder+string(name)+".json", maxGrant, &g, &g.V)
	return g, err
}

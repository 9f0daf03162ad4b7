package holdercmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/internal/outfile"
)

// A file system may treat different names as equal, because of case, Unicode normalisation, or long and short names. The rules
// vary, so "dcann vault get" does not try to reproduce them. It replaces a local file only if the directory listing has the
// download's exact name. If a file exists at that path but is listed under another name, the two names collide.

const renameHint = "download this file separately, and give it another name with --out"

var (
	errNameCollides = errors.New("on this file system the name collides with that of another file: " + renameHint)
	errNameInvalid  = errors.New("the file name is not valid on this machine: " + renameHint)
)

// replaceable maps each name to Replace if dir lists a file with that name, and otherwise to Refuse.
func replaceable(dir fs.FS, names ...string) map[string]outfile.OverwritePolicy {
	existing := map[string]outfile.OverwritePolicy{}
	spellings := map[string]int{} // number of names with each NFD form
	for _, name := range names {
		existing[name] = outfile.Refuse
		spellings[norm.NFD.String(name)]++
	}

	listed := listing{dir: dir, read: map[string]bool{}, paths: map[string]bool{}}
	for _, name := range names {
		decomposed := norm.NFD.String(name) // some macOS file systems store every name in NFD
		if listed.has(name) || (spellings[decomposed] == 1 && listed.has(decomposed)) {
			existing[name] = outfile.Replace
		}
	}
	return existing
}

// A listing caches the paths below a directory, spelled as the file system lists them. It reads each folder at most once.
type listing struct {
	dir   fs.FS
	read  map[string]bool // folders already read
	paths map[string]bool
}

func (l listing) has(name string) bool {
	folder := path.Dir(name)
	if folder != "." && !l.has(folder) {
		return false
	}

	if !l.read[folder] {
		entries, _ := fs.ReadDir(l.dir, folder) // on error the folder looks empty, so no file in it is replaced
		for _, entry := range entries {
			l.paths[path.Join(folder, entry.Name())] = true
		}
		l.read[folder] = true
	}
	return l.paths[name]
}

// cannotWrite rewrites a file system error so that it names the download's target. The original error may name a temporary file.
// Other errors are returned unchanged.
func cannotWrite(file string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	} else if linkErr, ok := errors.AsType[*os.LinkError](err); ok {
		err = linkErr.Err
	} else if !errors.Is(err, fs.ErrExist) {
		return err
	}

	if errors.Is(err, fs.ErrExist) {
		err = errNameCollides
	}
	return fmt.Errorf("cannot write %s: %w", file, err)
}

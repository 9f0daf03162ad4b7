package rows

import (
	"iter"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// FileLocation identifies a strand's folder, or a file or subfolder in it. For example, the route "s/k3v/2026/a.json" has the folder
// path "s/k3v", and the name "2026/a.json".
type FileLocation struct {
	Holder registry.ID
	Path   string // path of the strand's folder
	// Name is relative to Path, and is empty for the strand's folder itself. A subfolder's name ends in "/".
	Name string
}

// IsFolder reports whether the location is the strand's folder or a subfolder, as opposed to a file.
func (t FileLocation) IsFolder() bool { return t.Name == "" || strings.HasSuffix(t.Name, "/") }

// RelativeURLPath returns the location's URL path, relative to the gate's issuer URL.
func (t FileLocation) RelativeURLPath() string { return t.Path + "/" + t.Name }

// LocateFile resolves filePath to a file or subfolder within the strand's folder at folderPath.
func LocateFile(holder registry.ID, folderPath, filePath string) (FileLocation, error) {
	name := filePath[len(folderPath)+1:]
	t := FileLocation{holder, folderPath, vault.StoredName(name)}
	if t.Name == "" {
		return t, nil
	}
	return t, vault.CheckName(strings.TrimSuffix(name, "/"))
}

// CandidateFolderPaths returns each prefix of filePath that could be a strand's folder path. Such a path has up to four segments.
// Strands' folders are never nested, so at most one of the prefixes matches a folder.
func CandidateFolderPaths(filePath string) iter.Seq[string] {
	return func(yield func(string) bool) {
		segments := 0
		for end := 0; end < len(filePath) && segments < 4; end++ {
			if filePath[end] == '/' {
				segments++
				if !yield(filePath[:end]) {
					return
				}
			}
		}
	}
}

// GeneratedPathPrefix is the first segment of each folder path that the gate chooses.
const GeneratedPathPrefix = "s"

// MappedPathPrefix begins the path of a mapped folder. A provider can map a strand's folder to an existing folder on its
// upstream. If the upstream folder's name is not a valid path, such as anna@example.org, the strand's folder gets a path with
// this prefix, and a row under PrefixUpstreamFolder holds the real name.
const MappedPathPrefix = "s/~"

// UpstreamFolderName returns the upstream's name for the folder at folderPath. It is the path itself, unless the folder is mapped.
func (t *Txn) UpstreamFolderName(folderPath string) string {
	if strings.HasPrefix(folderPath, MappedPathPrefix) {
		GetCached(t, PrefixUpstreamFolder+folderPath, &folderPath) // replaces folderPath if the row exists
	}
	return folderPath
}

// IsUpstreamFolderInUse reports whether a strand uses this upstream folder, one of its parents, or a folder inside it.
func (t *Txn) IsUpstreamFolderInUse(folder string) bool {
	for _, prefix := range []string{PrefixStrandFolder, PrefixFolderPath} {
		for above := range CandidateFolderPaths(folder + "/") {
			if t.Get(prefix+above, new(RawValue)) {
				return true
			}
		}
		if len(Scan[RawValue](t, prefix+folder+"/", "", 1)) > 0 {
			return true
		}
	}
	return false
}

// ErrNoFile is returned for a file that is missing, or that a grant does not cover.
var ErrNoFile = grant.Errorf(vault.NotFound, "there is no such file")

// File returns the live file at a location, or nil.
func (t *Txn) File(location FileLocation) *File {
	if f := new(File); t.Get(PrefixFile+location.RelativeURLPath(), f) {
		return f
	}
	return nil
}

// ErrStrandMoving is returned for a write into a frozen folder.
var ErrStrandMoving = grant.Errorf(vault.Moving, "this strand is moving to another vault, or its passport is being closed. "+
	"Writes are refused until the holder finishes or cancels the move or closure. If the wallet is too old to cancel it, "+
	"edit the strand or add it again")

// CheckWritable returns an error if the strand's folder is missing or frozen. A folder is frozen while its files move to another
// vault, or while its passport is being closed.
func (t *Txn) CheckWritable(location FileLocation) error {
	switch p, ok := t.FolderOf(location.Holder, location.Path); {
	case !ok:
		return ErrNotYourFolder
	case p.Frozen:
		return ErrStrandMoving
	}
	return nil
}

// CheckNameConflict rejects a name that would be both a file and a folder. Such a tree could not be copied to a file system.
func (t *Txn) CheckNameConflict(location FileLocation) error {
	if len(Scan[RawValue](t, PrefixFile+location.RelativeURLPath()+"/", "", 1)) > 0 {
		return grant.Errorf(vault.Conflict, "there is a folder with this name")
	}
	for i, c := range location.Name {
		if c == '/' && t.File(FileLocation{location.Holder, location.Path, location.Name[:i]}) != nil {
			return grant.Errorf(vault.Conflict, "%.80q is a file, and cannot be a folder too", location.Name[:i])
		}
	}
	return nil
}

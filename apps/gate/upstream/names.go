package upstream

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Some storage servers hide, change or merge file names: they ignore case, filter ".profile", or add an extension. This file
// detects such behaviour. The gate therefore never stores a file under a name that cannot be read back, and never overwrites a
// different file.
//
// A name that is known to work on every server is called portable. Any other name is first tried out in a scratch folder, a
// temporary folder with a random name.

var (
	scratchNames  = regexp.MustCompile(`^dcann-scratch-[a-z2-7]{26}/?$`)
	portableNames = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9 ._-]{0,126}[A-Za-z0-9])?$`)
	// Names that some servers filter out as desktop clutter or unfinished uploads, and names that Windows reserves.
	filteredNames = regexp.MustCompile(`(?i)^(thumbs\.db|desktop\.ini|.*\.(file)?part|(con|prn|aux|nul|com\d|lpt\d)(\..*)?)$`)
)

// scratchName returns a new name for a temporary file or folder. Listings omit such names.
func scratchName() string { return "dcann-scratch-" + strings.ToLower(rand.Text()[:26]) }

// isPortable reports whether every known server stores a name unchanged, apart from case. Other names need probeName.
func isPortable(name string) bool {
	return portableNames.MatchString(name) && !filteredNames.MatchString(name)
}

// addressNames matches e-mail addresses, which many servers use as the names of account folders.
var addressNames = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+-]*@[A-Za-z0-9.-]*[A-Za-z0-9]$`)

// The fold function normalises a name. If any server treats two names as the same, their normalised forms are equal.
func fold(name string) string { return strings.ToLower(norm.NFC.String(strings.TrimRight(name, ". "))) }

func swapCase(c rune) rune {
	if unicode.IsUpper(c) {
		return unicode.ToLower(c)
	}
	return unicode.ToUpper(c)
}

// errName returns the client's error for an unusable name. The "does" argument is a verb, such as "refuses", that describes how
// the upstream treats the name.
func errName(name, does string) error {
	return grant.Errorf(vault.Invalid, "the server behind this vault %s the name %.80q: choose another", does, name)
}

// refusesName reports whether an error status means that the server rejects an unusual name in dir. Most 4xx statuses have that
// meaning. Solid returns 401 or 500 if a name is too long for the file system, but those two statuses can also mean a real
// failure. To tell the cases apart, refusesName writes a file with a portable name. If that write succeeds, the unusual name was
// at fault.
func (f folder) refusesName(ctx context.Context, status int, dir string) bool {
	if status == http.StatusUnauthorized || status == http.StatusInternalServerError {
		control := dir + scratchName()
		defer f.cleanUp(ctx, control)
		return f.write(ctx, putRequest(control, "", strings.NewReader("x"), 1)) == nil
	}

	temporary := status == http.StatusRequestTimeout || status == http.StatusLocked || isOutage(status)
	return status/100 == 4 && !temporary
}

// lookup is the result of folder.find.
type lookup struct {
	missing  []string // the trailing segments of the name that do not exist; none if the file exists
	unlisted string   // a segment that exists but is missing from its parent folder's listing
}

// The find method looks up a file name, one segment at a time. It returns a Conflict error if the name belongs to a folder, has a
// file as a parent, or matches an entry that is spelled differently.
func (f folder) find(ctx context.Context, name string) (at lookup, _ error) {
	dir := f.dir
	parts := strings.Split(name, "/")
	for i, part := range parts {
		kind, err := f.kindOf(ctx, dir+part)
		at.missing = parts[i:]
		if err != nil || kind == kindAbsent {
			return at, err
		}

		actual, err := f.listedName(ctx, dir, part, f.list)
		switch last := i == len(parts)-1; {
		case err != nil:
			return at, err
		case actual != part && actual != "":
			return at, grant.Errorf(vault.Conflict,
				"the server behind this vault cannot tell the name %.80q from the existing name %.80q: rename one of them",
				part, actual)
		case last && kind == kindFolder:
			return at, grant.Errorf(vault.Conflict, "there is a folder with this name")
		case !last && kind == kindFile:
			return at, grant.Errorf(vault.Conflict, "%.80q is a file, and cannot be a folder too", part)
		}

		if actual == "" {
			at.unlisted = part
		}
		dir += part + "/"
	}
	at.missing = nil
	return at, nil
}

type listFunc func(ctx context.Context, dir string) ([]Item, error)

// listedName returns the name under which dir lists an existing file or folder, or "" if the listing omits it.
func (f folder) listedName(ctx context.Context, dir, name string, list listFunc) (string, error) {
	// A listing can be long, so try a shortcut. A portable name or an e-mail address can differ from the stored name only in
	// case. Request the name with its case swapped. If that name does not exist, the server is case-sensitive, and the original
	// name is exact.
	if isPortable(name) || addressNames.MatchString(name) {
		swapped := strings.Map(swapCase, name)
		if swapped == name {
			return name, nil
		}
		if kind, err := f.kindOf(ctx, dir+swapped); err != nil || kind == kindAbsent {
			return name, err
		}
	}

	items, err := list(ctx, dir)
	isExact := func(item Item) bool { return strings.TrimSuffix(item.Name, "/") == name }
	if errors.Is(err, errors.ErrUnsupported) || slices.ContainsFunc(items, isExact) {
		return name, nil
	}

	similar := ""
	folded := fold(name)
	for _, item := range items {
		if listed := strings.TrimSuffix(item.Name, "/"); fold(listed) == folded {
			similar = listed
		}
	}
	return similar, err
}

// probeName stores one byte under a name in a scratch folder. It returns an error unless the folder then lists exactly that
// name.
func (f folder) probeName(ctx context.Context, name string) error {
	scratch := f.dir + scratchName() + "/"
	defer f.cleanUp(ctx, scratch)
	if err := f.makeFolder(ctx, scratch); err != nil {
		return err
	}

	status, err := f.status(ctx, putRequest(scratch+name, "", strings.NewReader("x"), 1))
	switch {
	case err != nil:
		return err
	case f.refusesName(ctx, status, scratch):
		return errName(name, "refuses")
	case !succeeded(status):
		return unexpected(http.MethodPut, status)
	}

	items, err := f.list(ctx, scratch)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return nil
	case errors.Is(err, errListing):
		return errName(name, "cannot list")
	case err != nil:
		return err
	case len(items) == 0:
		return errName(name, "would hide")
	case len(items) > 1 || items[0].Name != name:
		return errName(name, "would change")
	}
	return nil
}

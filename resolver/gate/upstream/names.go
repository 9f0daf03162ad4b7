package upstream

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

var (
	scratchNames  = regexp.MustCompile(`^dcann-scratch-[a-z2-7]{26}/?$`)
	ordinaryNames = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9 ._-]{0,126}[A-Za-z0-9])?$`)
	// Servers filter these as the litter of desktops and of unfinished uploads, or Windows reserves them.
	filteredNames = regexp.MustCompile(`(?i)^(thumbs\.db|desktop\.ini|.*\.(file)?part|(con|prn|aux|nul|com\d|lpt\d)(\..*)?)$`)
)

// scratchName returns a new name for a file or a folder that the gate needs during one write. Listings omit it.
func scratchName() string { return "dcann-scratch-" + strings.ToLower(rand.Text()[:26]) }

// ordinary reports whether every known server keeps a name as it is, apart from case. Other names are tried first.
func ordinary(name string) bool {
	return ordinaryNames.MatchString(name) && !filteredNames.MatchString(name)
}

// fold returns the same text for names that some server takes for one.
func fold(name string) string { return strings.ToLower(norm.NFC.String(strings.TrimRight(name, ". "))) }

func swapCase(c rune) rune {
	if unicode.IsUpper(c) {
		return unicode.ToLower(c)
	}
	return unicode.ToUpper(c)
}

// errName says what the vault does with a name.
func errName(name, does string) error {
	return grant.Errorf(vault.Invalid, "the server behind this vault %s the name %.80q: choose another", does, name)
}

// refusesName reports whether the status of a request for an unusual name in dir is due to that name. Solid answers
// 401 or 500 for a name that is too long for its disk, so these count if the vault then takes an ordinary name.
func (f folder) refusesName(ctx context.Context, status int, dir string) bool {
	if status == http.StatusUnauthorized || status == http.StatusInternalServerError {
		control := dir + scratchName()
		defer f.drop(ctx, control)
		return f.write(ctx, put(control, "", strings.NewReader("x"), 1)) == nil
	}

	temporary := status == http.StatusRequestTimeout || status == http.StatusLocked || failure(status)
	return status/100 == 4 && !temporary
}

// found is what a name within a folder leads to.
type found struct {
	missing  []string // the last parts of the name, which do not exist; none if it names a file
	unlisted string   // a part that exists, and that its folder's listing lacks
}

// find follows a name part by part. Its error has the reason Conflict if the name is that of a folder, leads
// through a file, or leads to something with another spelling.
func (f folder) find(ctx context.Context, name string) (at found, _ error) {
	dir := f.dir
	parts := strings.Split(name, "/")
	for i, part := range parts {
		kind, err := f.kindOf(ctx, dir+part)
		at.missing = parts[i:]
		if err != nil || kind == nothing {
			return at, err
		}
		spelling, err := f.spelling(ctx, dir, part)
		switch last := i == len(parts)-1; {
		case err != nil:
			return at, err
		case spelling != part && spelling != "":
			return at, grant.Errorf(vault.Conflict,
				"the server behind this vault cannot tell the name %.80q from the existing name %.80q: rename one of them",
				part, spelling)
		case last && kind == aFolder:
			return at, grant.Errorf(vault.Conflict, "there is a folder with this name")
		case !last && kind == aFile:
			return at, grant.Errorf(vault.Conflict, "%.80q is a file, and cannot be a folder too", part)
		}
		if spelling == "" {
			at.unlisted = part
		}
		dir += part + "/"
	}
	at.missing = nil
	return at, nil
}

// Has reports whether the folder dir has a file with exactly this name, or a folder if the name ends in a slash. A
// request for the name would not tell: some servers ignore case, or add an ending.
func (v *Vault) Has(ctx context.Context, dir, name string) (bool, error) {
	if err := CheckPath(dir + name); err != nil {
		return false, err
	}
	f, err := v.open(ctx, dir, false)
	if err != nil {
		return false, err
	}
	for part := range strings.SplitAfterSeq(name, "/") {
		if part == "" {
			break
		}
		bare := strings.TrimSuffix(part, "/")
		if kind, err := f.kindOf(ctx, dir+bare); err != nil || kind == nothing || (kind == aFolder) != isFolder(part) {
			return false, err
		}
		if spelling, err := f.spelling(ctx, dir, bare); err != nil || spelling != bare {
			return false, err
		}
		dir += part
	}
	return true, nil
}

// spelling returns the name under which dir lists something that exists, or "" if it does not list it.
func (f folder) spelling(ctx context.Context, dir, name string) (string, error) {
	if ordinary(name) { // a listing can be long, and a server that tells the cases apart needs none
		other := strings.Map(swapCase, name)
		if other == name {
			return name, nil
		}
		if kind, err := f.kindOf(ctx, dir+other); err != nil || kind == nothing {
			return name, err
		}
	}
	items, err := f.list(ctx, dir)
	if errors.Is(err, errors.ErrUnsupported) {
		return name, nil
	}
	similar := ""
	folded := fold(name)
	for _, item := range items {
		if listed := strings.TrimSuffix(item.Name, "/"); listed == name {
			return name, nil
		} else if fold(listed) == folded {
			similar = listed
		}
	}
	return similar, err
}

// try stores a byte under a name in a scratch folder, and returns an error unless the folder then lists that name.
func (f folder) try(ctx context.Context, name string) error {
	scratch := f.dir + scratchName() + "/"
	defer f.drop(ctx, scratch)
	if err := f.makeFolder(ctx, scratch); err != nil {
		return err
	}
	status, err := f.status(ctx, put(scratch+name, "", strings.NewReader("x"), 1))
	switch {
	case err != nil:
		return err
	case f.refusesName(ctx, status, scratch):
		return errName(name, "refuses")
	case !done(status):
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

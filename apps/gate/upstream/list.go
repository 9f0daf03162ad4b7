package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// maxListing limits the size of an upstream's listing in bytes. That is enough for some 50,000 files in one folder.
const maxListing = 32 << 20

// scratchMaxAge is the age at which an upload's temporary file is assumed to be left over from a killed gate.
// ListIncludingInvalidNames then removes it.
const scratchMaxAge = 48 * time.Hour

// Item is a file or a folder in a listing. Size and Modified are zero if the upstream does not report them.
type Item struct {
	Name     string // a folder's name ends in a slash
	Size     int64
	Modified time.Time
}

var errListing = errors.New("cannot read the upstream server's folder listing")

// errListingType means that a GET of a folder returned neither a JSON-LD listing nor an HTML page.
var errListingType = errors.New("the Content-Type of a listing must be application/ld+json")

// errNoFolder means that the upstream is up, and responds with 404 for a folder.
var errNoFolder = errors.New("the upstream has no such folder")

// ErrListedFolderMissing means that the upstream responds with 404 for a folder that appears in its parent's listing.
var ErrListedFolderMissing = errors.New("the upstream lists a folder, but answers 404 for it")

// entry is an item as the upstream lists it: its Name is a URL, which may be relative.
type entry struct {
	Item
	folder bool
}

// List returns the direct children of a folder, sorted by name, without the names that CheckPath rejects. It tries WebDAV first,
// and then a Solid container. A missing folder is reported as empty. If the upstream's root is missing too, List returns an
// error.
func (v *Client) List(ctx context.Context, dir string) ([]Item, error) {
	items, err := v.ListIncludingInvalidNames(ctx, dir)
	return usable(items), err
}

func usable(items []Item) []Item {
	return slices.DeleteFunc(items, func(i Item) bool { return CheckPath(i.Name) != nil })
}

// ListIncludingInvalidNames is like List, but includes the names that CheckPath rejects.
func (v *Client) ListIncludingInvalidNames(ctx context.Context, dir string) ([]Item, error) {
	return v.ListSubfolder(ctx, strings.TrimSuffix(dir, "/")+"/", "")
}

// ListSubfolder is like ListIncludingInvalidNames, but lists the named subfolder of dir, or dir itself if name is empty. Both dir
// and name end in a slash. A missing subfolder is reported as empty. However, if the parent's listing includes the missing
// subfolder, the error is ErrListedFolderMissing.
func (v *Client) ListSubfolder(ctx context.Context, dir, name string) ([]Item, error) {
	dir += name
	if err := CheckPath(dir); err != nil {
		return nil, err
	}

	items, err := v.listExisting(ctx, dir)
	if err == errNoFolder && name == "" {
		return nil, nil
	}
	if err == errNoFolder {
		above := parent(dir)
		siblings, err := v.list(ctx, above)
		if slices.ContainsFunc(siblings, func(i Item) bool { return above+i.Name == dir }) {
			return nil, ErrListedFolderMissing
		}
		return nil, err
	}

	return slices.DeleteFunc(items, func(i Item) bool {
		scratch := scratchNames.MatchString(i.Name)
		if scratch && !i.Modified.IsZero() && time.Since(i.Modified) > scratchMaxAge {
			v.cleanUp(ctx, dir+i.Name)
		}
		return scratch
	}), err
}

// FindFolder returns the path of the first subfolder of dir for which matches() returns true, or "" if there is none. For the
// root, dir is empty. All other paths end in a slash.
func (v *Client) FindFolder(ctx context.Context, dir string, matches func(path string) bool) (string, error) {
	items, err := v.list(ctx, dir)
	for _, item := range usable(items) {
		if isFolder(item.Name) && matches(dir+item.Name) {
			return dir + item.Name, nil
		}
	}
	return "", err
}

// maxSearched is the maximum number of folders that HasFiles lists. The gate calls HasFiles when a strand has moved to another
// vault. The limit keeps that check about as cheap as deleting the whole folder.
const maxSearched = 3

// HasFiles reports whether it finds a file in dir or its subfolders, listing at most maxSearched folders. A subfolder counts as a
// file if its name is invalid, or if it appears in its parent's listing but returns 404.
func (v *Client) HasFiles(ctx context.Context, dir string) (bool, error) {
	for i, folders := 0, []string{""}; i < min(len(folders), maxSearched); i++ {
		items, err := v.ListSubfolder(ctx, dir, folders[i])
		if errors.Is(err, ErrListedFolderMissing) {
			return true, nil
		}
		if err != nil {
			return false, err
		}

		for _, item := range items {
			if !isFolder(item.Name) || CheckPath(dir+folders[i]+item.Name) != nil {
				return true, nil
			}
			folders = append(folders, folders[i]+item.Name)
		}
	}
	return false, nil
}

// The list method is like ListIncludingInvalidNames, but includes the gate's scratch files.
func (v *Client) list(ctx context.Context, dir string) ([]Item, error) {
	items, err := v.listExisting(ctx, dir)
	if err == errNoFolder {
		return nil, nil
	}
	return items, err
}

// listExisting is like Client.list, but returns errNoFolder for a folder that does not exist.
func (v *Client) listExisting(ctx context.Context, dir string) ([]Item, error) {
	resp, err := v.send(ctx, request{
		method: "PROPFIND", path: dir, header: http.Header{"Depth": {"1"}, "Content-Type": {"application/xml"}},
		body: strings.NewReader(propfind), length: int64(len(propfind)),
	})
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusMultiStatus {
		return v.readListing(resp, dir, parseMultistatus)
	}

	discard(resp)
	davStatus := resp.StatusCode
	if isOutage(davStatus) {
		return nil, unexpected("PROPFIND", davStatus)
	}

	// The server does not speak WebDAV here, so ask for a Solid container.
	resp, err = v.send(ctx, request{method: http.MethodGet, path: dir, header: http.Header{"Accept": {"application/ld+json"}}})
	if err != nil {
		return nil, err
	}
	mediaType := resp.Header.Get("Content-Type")
	if resp.StatusCode == http.StatusOK && strings.HasPrefix(mediaType, "application/ld+json") {
		return v.readListing(resp, dir, parseContainer)
	}
	discard(resp)

	switch {
	case isAbsent(resp.StatusCode) && (davStatus == http.StatusForbidden || davStatus/100 == 3):
		// The GET returned 404, but the PROPFIND was forbidden or redirected. The 404 alone does not prove that the folder is
		// absent, because Apache returns 404 for a GET of any folder.
		return nil, unexpected("PROPFIND", davStatus)
	case isAbsent(resp.StatusCode):
		// Trust the 404 only if the root exists. A plain HTTP store (errNoFolders) gets the "unsupported" error below.
		if err := v.checkRoot(ctx); err != errNoFolders {
			return nil, cmp.Or(err, errNoFolder)
		}
	case !succeeded(resp.StatusCode):
		return nil, unexpected("a request for a listing", resp.StatusCode)
	case !strings.HasPrefix(mediaType, "text/html"):
		return nil, fmt.Errorf("%w, and is %.80q (%w)", errListingType, mediaType, errors.ErrUnsupported)
	}
	return nil, fmt.Errorf("%w: the upstream lists folders neither by WebDAV nor as Solid containers", errors.ErrUnsupported)
}

// readListing parses the listing of dir from a response, and closes the response body.
func (v *Client) readListing(resp *http.Response, dir string, parse func(io.Reader) ([]entry, error)) ([]Item, error) {
	defer discard(resp)
	body := &io.LimitedReader{R: resp.Body, N: maxListing}
	entries, err := parse(body)
	if body.N == 0 {
		err = fmt.Errorf("the listing has more than %d MiB: spread the files over several folders", maxListing>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errListing, err)
	}

	return children(v.urlOf(dir), entries)
}

// children returns the entries that are directly in folder, sorted and without duplicates. It compares only paths, since an
// upstream behind a proxy may know itself under another host name.
func children(folder *url.URL, entries []entry) ([]Item, error) {
	var items []Item
	for _, e := range entries {
		id := strings.TrimSpace(e.Name)
		if !strings.Contains(strings.TrimSuffix(id, "/"), "/") { // so that "a:b" is not read as a URL scheme
			id = "./" + id
		}
		u, err := folder.Parse(id)
		if err != nil || u.Opaque != "" {
			return nil, fmt.Errorf("%w: %.80q is not a percent-encoded URL", errListing, e.Name)
		}

		name, inside := strings.CutPrefix(strings.TrimSuffix(u.Path, "/")+"/", folder.Path)
		if !inside {
			return nil, fmt.Errorf("the upstream storage server listed %.80q, which is outside the requested folder: "+
				"change the setting 'upstream' to the URL that the storage server uses for itself", u.Path)
		}
		if strings.Count(name, "/") != 1 {
			continue // the folder itself, or something in a subfolder
		}

		if e.folder || isFolder(u.Path) {
			e.Size = 0
		} else {
			name = strings.TrimSuffix(name, "/")
		}
		items = append(items, Item{name, max(e.Size, 0), e.Modified.UTC()})
	}

	slices.SortStableFunc(items, func(a, b Item) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(items, func(a, b Item) bool { return a.Name == b.Name }), nil
}

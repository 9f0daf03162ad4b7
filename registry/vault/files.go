package vault

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Upload holds a file's content and options for Put or Append. Body is streamed, and not closed.
type Upload struct {
	Body io.Reader
	Size int64  // -1 if unknown
	Type string // default application/octet-stream
	New  bool   // Put fails with Precondition if the file exists

	// SHA256 is the optional hexadecimal digest of Body. A gate with FeatureDigests rejects a mismatch with Damaged.
	SHA256 string
	// Modified is the modification time to show in listings, in whole seconds. The default is the current time. The field has an
	// effect only if the gate has FeatureTimes, and Append ignores it.
	Modified time.Time
	// Exact makes Put match the name byte for byte. By default, Put also replaces a file whose name differs only in Unicode
	// normalisation. Set Exact when copying a folder, because the folder may have files under both spellings.
	Exact bool

	// Shape and Month describe the records that Append adds, such as "purchase" and "2026-03". A grant with shapes requires both.
	Shape, Month string
}

func (u Upload) request() (http.Header, error) {
	header := http.Header{"Content-Type": {cmp.Or(u.Type, "application/octet-stream")}}
	if u.New {
		header.Set("If-None-Match", "*")
	}
	if u.Size > 1<<20 { // let the gate reject a large upload before it is sent
		header.Set("Expect", "100-continue")
	}
	if !u.Exact {
		header.Set(HeaderSpelling, "any")
	}
	if !u.Modified.IsZero() {
		header.Set(HeaderModified, u.Modified.UTC().Format(time.RFC3339))
	}

	if u.SHA256 != "" {
		sum, err := hex.DecodeString(u.SHA256)
		if err != nil || len(sum) != sha256.Size {
			return nil, grant.Errorf(Invalid, "SHA-256 %.80q: expected 64 hexadecimal digits", u.SHA256)
		}
		header.Set(HeaderDigest, FormatDigest(sum))
	}
	return header, nil
}

// The function route returns the route to the named file in the strand folder at the given path. If the "folder" argument is
// true, the name refers to a subfolder, and an empty name means the strand folder itself.
func route(path, name string, folder bool) (string, error) {
	if !registry.ValidPath(path) {
		return "", grant.Errorf(Invalid, "path %.80q is invalid: expected the path of a strand, such as s/8f3c", path)
	}
	if !folder {
		return path + "/" + escape(StoredName(name)), CheckName(name)
	}
	name = strings.TrimSuffix(name, "/")
	if name == "" {
		return path + "/", nil
	}
	return path + "/" + escape(StoredName(name)) + "/", CheckName(name)
}

// Get opens a file in the folder at strandPath. The caller must close the response body. If the file is damaged, Get or the last
// read of the body fails with Damaged.
func (s *Session) Get(ctx context.Context, strandPath, fileName string) (*http.Response, error) {
	to, err := route(strandPath, fileName, false)
	if err != nil {
		return nil, err
	}
	return s.download(ctx, to, fileName)
}

func (s *Session) upload(ctx context.Context, method, route string, u Upload) (*http.Response, error) {
	if s.Gate.closed {
		return nil, grant.Errorf(grant.ProviderInactive, "cannot upload, because the provider %s has closed its record in the "+
			"registry: move to another vault", s.Gate.Provider)
	}
	header, err := u.request()
	if err != nil {
		return nil, err
	}
	return s.send(ctx, method, route, header, sized{u.Body, u.Size})
}

// Put stores a file in the holder's folder at strandPath.
func (s *Session) Put(ctx context.Context, strandPath, fileName string, u Upload) error {
	to, err := route(strandPath, fileName, false)
	if err != nil {
		return err
	}

	sent := &lockedHash{hash: sha256.New()}
	if !s.Gate.strict && u.Body != nil {
		u.Body = io.TeeReader(u.Body, sent)
	}
	answer, err := s.upload(ctx, http.MethodPut, to, u)
	if err != nil {
		return err
	}

	return s.Gate.confirm(answer, func() (bool, error) {
		stored, err := s.Get(ctx, strandPath, fileName)
		if err != nil {
			return false, err
		}
		defer stored.Body.Close()
		got := sha256.New()
		size, err := io.Copy(got, stored.Body)
		return bytes.Equal(got.Sum(nil), sent.sum()) && (u.Size <= 0 || size == u.Size), err
	})
}

// Append uses a grant to add a file to the folder at strandPath. The gate chooses the file's name, and states it in the receipt.
// The receipt's signature is not verified.
func (s *Session) Append(ctx context.Context, strandPath string, u Upload) (*grant.Receipt, error) {
	to, err := route(strandPath, "", true)
	if err != nil {
		return nil, err
	}
	if u.Shape != "" || u.Month != "" {
		to += "?" + url.Values{"shape": {u.Shape}, "month": {u.Month}}.Encode()
	}

	answer, err := s.upload(ctx, http.MethodPost, to, u)
	if err != nil {
		return nil, err
	}

	var r Receipted
	if err := s.Gate.decode(answer, &r); err != nil {
		return nil, err
	}
	return s.receiptOf(r, "", func(e grant.Event) bool { return e == grant.EventAppended })
}

// Delete deletes a file from the holder's folder at strandPath.
func (s *Session) Delete(ctx context.Context, strandPath, fileName string) error {
	to, err := route(strandPath, fileName, false)
	if err != nil {
		return err
	}

	return s.change(ctx, http.MethodDelete, to, http.Header{HeaderSpelling: {"any"}}, func() (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		answer, err := s.Get(ctx, strandPath, fileName)
		if errors.Is(err, NotFound) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		return false, answer.Body.Close()
	})
}

// List returns the direct children of a subfolder of the strand folder at strandPath. To list the strand folder itself, pass ""
// as the subfolder. Every returned name passes CheckName.
func (s *Session) List(ctx context.Context, strandPath, subfolder string) ([]Item, error) {
	all, err := s.list(ctx, strandPath, subfolder, "")
	return all.Items, err
}

// The method list fetches all pages of a listing. The listing includes only the names that begin with the given prefix.
func (s *Session) list(ctx context.Context, path, folder, prefix string) (all Listing, _ error) {
	to, err := route(path, folder, true)
	if err != nil {
		return all, err
	}

	err = s.pages(func(query string) (string, error) {
		if prefix != "" {
			query += "&prefix=" + url.QueryEscape(StoredName(prefix))
		}
		var page Listing
		if err := s.call(ctx, http.MethodGet, to+query, "", nil, &page); err != nil {
			return "", err
		}

		for _, item := range page.Items {
			if name := strings.TrimSuffix(item.Name, "/"); CheckStoredName(name) != nil || strings.Contains(name, "/") {
				return "", grant.Errorf(WrongGate, "the vault at %s lists %.80q, which is not a valid file name",
					s.Gate.Issuer, item.Name)
			}
			item.Name = ShownName(item.Name)
			all.Items = append(all.Items, item)
		}
		all.Omitted += page.Omitted
		return page.Next, nil
	})
	return all, err
}

// Files recursively lists all files in the folder at strandPath, with names such as "2026/march.json".
func (s *Session) Files(ctx context.Context, strandPath string) ([]Item, error) {
	files, _, err := s.Walk(ctx, strandPath)
	return files, err
}

// Walk is like Files, but also counts the entries that the gate omitted. If that count is not 0, a copy of the listed files is
// incomplete.
func (s *Session) Walk(ctx context.Context, strandPath string) (files []Item, omitted int, _ error) {
	files, byFolder, err := s.WalkByFolder(ctx, strandPath)
	for _, n := range byFolder {
		omitted += n
	}
	return files, omitted, err
}

// WalkByFolder is like Walk, but counts the omitted entries per subfolder, such as "2026/". The key "" is the folder at
// strandPath.
func (s *Session) WalkByFolder(ctx context.Context, strandPath string) (files []Item, omitted map[string]int, _ error) {
	return s.walk(ctx, strandPath, "")
}

// FilesWithPrefix is like Files, but returns only the names that begin with namePrefix, such as "purchase/" or
// "purchase/2026-03.".
func (s *Session) FilesWithPrefix(ctx context.Context, strandPath, namePrefix string) ([]Item, error) {
	files, _, err := s.walk(ctx, strandPath, namePrefix)
	return files, err
}

func (s *Session) walk(ctx context.Context, path, prefix string) (files []Item, omitted map[string]int, _ error) {
	omitted = map[string]int{}
	slash := strings.LastIndex(prefix, "/") + 1
	folders := []string{prefix[:slash]}
	begin := prefix[slash:] // the rest of the prefix, which filters only the first folder
	for len(folders) > 0 {
		folder := folders[0]
		folders = folders[1:]
		l, err := s.list(ctx, path, folder, begin)
		if err != nil {
			return nil, nil, err
		}
		begin = ""

		if l.Omitted > 0 {
			omitted[folder] = l.Omitted
		}
		for _, item := range l.Items {
			item.Name = folder + item.Name
			if strings.HasSuffix(item.Name, "/") {
				folders = append(folders, item.Name)
			} else {
				files = append(files, item)
			}
		}
	}
	return files, omitted, nil
}

// Deleted returns the holder's restorable files and folders, oldest first.
func (s *Session) Deleted(ctx context.Context) (all []Deleted, _ error) {
	err := s.pages(func(query string) (string, error) {
		var page DeletedList
		err := s.call(ctx, http.MethodGet, PathDeleted+query, "", nil, &page)
		for _, d := range page.Items {
			d.ID = plain(d.ID)
			d.Place = plain(d.Place)
			d.Path = plain(d.Path)
			d.Name = strings.Map(visible, ShownName(d.Name))
			all = append(all, d)
		}
		return page.Next, err
	})
	return all, err
}

// Undelete restores the Deleted item with this ID. If another file has taken the name, the gate deletes that other file.
func (s *Session) Undelete(ctx context.Context, deletedFileID string) error {
	return s.change(ctx, http.MethodPost, PathDeleted+"/"+url.PathEscape(deletedFileID), nil, func() (bool, error) {
		deleted, err := s.Deleted(ctx)
		return !slices.ContainsFunc(deleted, func(d Deleted) bool { return d.ID == deletedFileID }), err
	})
}

package gate

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// stored are the contents of a gate that is a whole vault. A file is a row that names a blob. A blob never
// changes and has a random name, so no name of a customer ever reaches a disk or a bucket.
type stored struct{ *Gate }

var errNoFile = grant.Errorf(vault.NotFound, "there is no such file")

func (f file) etag() string { return `"` + f.Blob + `"` }

func (s stored) read(w http.ResponseWriter, c *call, at target) error {
	if at.folder() {
		return s.list(w, c, at)
	}
	var f file
	err := s.store.view(c.r.Context(), func(t *rows) error {
		if !recall(t, files+at.route(), &f) {
			return errNoFile
		}
		return nil
	})
	if err != nil {
		return err
	}
	content, err := s.config.Blobs.Open(c.r.Context(), f.Blob)
	if err != nil {
		return err
	}
	defer content.Close()
	w.Header()["Content-Type"], w.Header()["Etag"] = []string{f.Type}, []string{f.etag()}
	http.ServeContent(w, c.r, "", time.Unix(f.Modified, 0), content)
	return nil
}

func (s stored) list(w http.ResponseWriter, c *call, at target) error {
	after, err := c.after()
	if err != nil {
		return err
	}
	var l vault.Listing
	err = s.store.view(c.r.Context(), func(t *rows) error {
		for len(l.Items) < page {
			if strings.HasSuffix(after, "/") {
				after += "\xff" // beyond all that is in that folder
			}
			some := scan[file](t, files+at.route(), after, min(64, page-len(l.Items)))
			if len(some) == 0 {
				return nil
			}
			for _, e := range some {
				item := vault.Item{Name: e.key, Size: e.value.Size, Modified: time.Unix(e.value.Modified, 0).UTC()}
				if folder, _, nested := strings.Cut(e.key, "/"); nested {
					item = vault.Item{Name: folder + "/"}
				}
				if item.Name != after {
					l.Items, after = append(l.Items, item), item.Name
				}
			}
		}
		l.Next = after
		return nil
	})
	if err != nil {
		return err
	}
	return writeListing(w, l)
}

func writeListing(w http.ResponseWriter, l vault.Listing) error {
	text, err := encode(l)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", wire.TypeJSON)
	_, err = w.Write(text)
	return err
}

func (s stored) write(w http.ResponseWriter, c *call, at target, body *upload) (err error) {
	status := http.StatusNoContent
	check := func(old *file) error {
		if status = http.StatusNoContent; old == nil {
			status = http.StatusCreated
		}
		return preconditions(c.r.Header, old)
	}
	if body == nil {
		err = s.delete(c.r.Context(), at, check)
	} else {
		var f file
		if f, err = s.put(c.r.Context(), at, body, check, nil); err == nil {
			w.Header().Set("Etag", f.etag())
		}
	}
	if err == nil {
		w.WriteHeader(status)
	}
	return err
}

// preconditions judges a write by RFC 9110, section 13. old is nil if there is no such file.
func preconditions(h http.Header, old *file) error {
	lists := func(name string, weak bool) bool {
		for tag := range strings.SplitSeq(strings.Join(h.Values(name), ","), ",") {
			if tag = strings.TrimSpace(tag); old != nil && (tag == "*" || tag == old.etag() || weak && tag == "W/"+old.etag()) {
				return true
			}
		}
		return false
	}
	since, err := http.ParseTime(h.Get("If-Unmodified-Since"))
	switch {
	case h.Get("If-Match") != "" && !lists("If-Match", false),
		h.Get("If-Match") == "" && err == nil && old != nil && old.Modified > since.Unix():
		return grant.Errorf(vault.Precondition, "the file has changed or is gone: read it again")
	case lists("If-None-Match", true):
		return grant.Errorf(vault.Precondition, "the file exists")
	}
	return nil
}

func (s stored) add(ctx context.Context, at target, body *upload, commit func(*rows) error) error {
	_, err := s.put(ctx, at, body, func(old *file) error { return preconditions(http.Header{"If-None-Match": {"*"}}, old) }, commit)
	return err
}

// put stores the blob, and then the row that names it. Until then the blob is due to be deleted, so a crash
// leaves nothing behind. commit may be nil.
func (s stored) put(ctx context.Context, at target, body *upload, check func(old *file) error, commit func(*rows) error) (file, error) {
	f, began := file{Blob: randomName(), Type: body.mediaType, Size: max(body.announced, 0)}, s.now()
	var cleanup string
	err := s.store.update(ctx, at.holder, func(t *rows) error {
		room, err := s.admit(t, at, f, check)
		if err != nil {
			return err
		}
		cleanup = t.schedule(began.Add(day), workBlob, f.Blob)
		return body.limit(room, grant.Errorf(vault.Quota, "the file is larger than the %d bytes that the passport has left", room))
	})
	if err != nil {
		return f, err
	}
	if err := s.config.Blobs.Put(ctx, f.Blob, body); err != nil {
		return f, err
	}
	f.Size, f.Modified = body.size, s.now().Unix()
	err = s.store.update(ctx, at.holder, func(t *rows) error {
		if s.now().Sub(began) > day/2 { // Sweep must not come in between
			return grant.Errorf(vault.Invalid, "the upload took more than twelve hours")
		}
		if _, err := s.admit(t, at, f, check); err != nil {
			return err
		}
		t.delete(cleanup)
		s.replace(t, at, &f, usage{Files: 1, Bytes: f.Size})
		if commit != nil {
			return commit(t)
		}
		return nil
	})
	if _, refused := errors.AsType[*grant.Error](err); refused { // after any other error, the row may exist
		_ = s.config.Blobs.Delete(ctx, f.Blob)
	}
	return f, err
}

// admit checks that f may become the file at a target. It returns the greatest size that the quota allows.
func (s stored) admit(t *rows, at target, f file, check func(old *file) error) (room int64, _ error) {
	if _, ok := t.placeOf(at.holder, at.path); !ok {
		return 0, errNotYours
	}
	old, added := t.file(at), usage{Files: 1, Bytes: f.Size}
	if err := check(old); err != nil {
		return 0, err
	}
	if err := t.checkFolders(at); err != nil {
		return 0, err
	}
	a, l := t.account(at.holder), s.config.Limits
	if old != nil {
		a.Live.add(-1, usage{Files: 1, Bytes: old.Size})
	}
	return max(0, min(l.Bytes-a.Live.Bytes, 2*l.Bytes-a.Held.Bytes)), l.admit(a, added, added)
}

func (t *rows) file(at target) *file {
	if f := new(file); t.get(files+at.route(), f) {
		return f
	}
	return nil
}

// checkFolders refuses a name that is both a file and a folder. No disk could take a copy of the place then.
func (t *rows) checkFolders(at target) error {
	if len(scan[anyValue](t, files+at.route()+"/", "", 1)) > 0 {
		return grant.Errorf(vault.Conflict, "there is a folder with this name")
	}
	for i, c := range at.name {
		if c == '/' && t.file(target{at.holder, at.path, at.name[:i]}) != nil {
			return grant.Errorf(vault.Conflict, "%.80q is a file, and cannot be a folder too", at.name[:i])
		}
	}
	return nil
}

func (s stored) delete(ctx context.Context, at target, check func(old *file) error) error {
	return s.store.update(ctx, at.holder, func(t *rows) error {
		old := t.file(at)
		if old == nil {
			return errNoFile
		}
		if err := check(old); err != nil {
			return err
		}
		s.replace(t, at, nil, usage{})
		return nil
	})
}

// replace makes f the file at a target, or deletes that if f is nil. What was there can be brought back. held
// is what the account holds more afterwards.
func (g *Gate) replace(t *rows, at target, f *file, held usage) {
	var p place
	var change usage
	t.get(places+at.path, &p)
	if old := t.file(at); old != nil {
		g.keepDeleted(t, p, at.name, *old)
		change.add(-1, usage{Files: 1, Bytes: old.Size})
	}
	if f == nil {
		t.delete(files + at.route())
	} else {
		t.put(files+at.route(), f)
		change.add(1, usage{Files: 1, Bytes: f.Size})
	}
	t.count(p, change, held)
}

// count adds to what a place has, and to what its holder's account holds in all.
func (t *rows) count(p place, change, held usage) {
	a := t.account(p.Holder)
	p.Usage.add(1, change)
	if a.Held.add(1, held); p.Deleted == "" {
		a.Live.add(1, change)
	}
	t.put(places+p.Path, p)
	t.putAccount(p.Holder, a)
}

// clear leaves the files until the place can no longer be brought back.
func (stored) clear(context.Context, string) error { return nil }

func (s stored) isEmpty(_ context.Context, p place) (bool, error) { return p.Usage.Files == 0, nil }

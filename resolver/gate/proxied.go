package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// proxied are the contents of a vault that exists behind the gate.
type proxied struct {
	vault *upstream.Vault
	store store
}

// failed marks an error of the vault behind the gate. A refusal stays as it is.
func failed(err error) error {
	switch refusal, refused := errors.AsType[*grant.Error](err); {
	case err == nil:
		return nil
	case refused:
		return refusal
	case errors.Is(err, upstream.ErrPath):
		return grant.Errorf(vault.Invalid, "this vault cannot keep a file with that name: choose another")
	}
	return fmt.Errorf("%w: %w", vault.UpstreamFailed, err)
}

// behind returns a target with the path that its place has at the upstream.
func (p proxied) behind(ctx context.Context, at target) (_ target, err error) {
	if strings.HasPrefix(at.path, mappedPrefix) {
		err = p.store.view(ctx, func(t *rows) error { at.path = t.folder(at.path); return nil })
	}
	return at, err
}

// listAll lists a folder.
func (p proxied) listAll(ctx context.Context, at target) ([]upstream.Item, error) {
	at, err := p.behind(ctx, at)
	if err != nil {
		return nil, err
	}
	items, err := p.vault.ListAll(ctx, at.route())
	return items, failed(err)
}

// delete deletes a file. check may be nil.
func (p proxied) delete(ctx context.Context, at target, check func(*upstream.File) error) error {
	at, err := p.behind(ctx, at)
	if err != nil {
		return err
	}
	return failed(p.vault.Delete(ctx, at.path+"/", at.name, check))
}

// forward proxies a request. It returns an error if the transfer breaks off; w knows whether a part was sent.
func (p proxied) forward(w http.ResponseWriter, r *http.Request, at target) (err error) {
	defer func() {
		if cause := recover(); cause == http.ErrAbortHandler {
			err = failed(errors.New("the transfer broke off"))
		} else if cause != nil {
			panic(cause)
		}
	}()
	if at, err = p.behind(r.Context(), at); err != nil {
		return err
	}
	return failed(p.vault.Forward(w, r, at.route()))
}

// read forwards a request for a file, or for a listing in a format of the upstream, such as Turtle. It answers
// other requests for a listing in the gate's own format.
func (p proxied) read(w http.ResponseWriter, r *http.Request, at target) error {
	accept := r.Header.Get("Accept")
	if !at.folder() || accept != "" && accept != "*/*" && !strings.HasPrefix(accept, wire.TypeJSON) {
		return p.forward(w, r, at)
	}
	return answerListing(w, r, p, at)
}

func (p proxied) list(ctx context.Context, at target, q selection) (l vault.Listing, _ error) {
	items, err := p.listAll(ctx, at)
	if err != nil {
		return l, err
	}
	for _, item := range items {
		if !q.has(item.Name) {
			continue
		}
		if len(l.Items) == cmp.Or(q.most, 10*page) {
			l.Next = l.Items[len(l.Items)-1].Name
			break
		}
		if vault.CheckStoredName(strings.TrimSuffix(at.name+item.Name, "/")) != nil || upstream.CheckPath(at.route()+item.Name) != nil {
			l.Omitted++
			continue
		}
		l.Items = append(l.Items, vault.Item{Name: item.Name, Size: item.Size, Modified: item.Modified.UTC()})
	}
	return l, nil
}

func (p proxied) exact(ctx context.Context, at target) (bool, error) {
	at, err := p.behind(ctx, at)
	if err != nil {
		return false, err
	}
	found, err := p.vault.Has(ctx, at.path+"/", at.name)
	return found, failed(err)
}

func (p proxied) write(w http.ResponseWriter, r *http.Request, at target, body *upload) (err error) {
	var f upstream.File
	var created bool
	if body == nil {
		err = p.delete(r.Context(), at, conditions(r.Header))
	} else {
		f, created, err = p.put(r.Context(), at, body, conditions(r.Header))
	}
	if err != nil {
		return err
	}
	if err := p.store.markChange(r.Context(), at); err != nil {
		return err
	}
	if f.ETag != "" {
		w.Header().Set("Etag", f.ETag)
	}
	if created {
		w.WriteHeader(http.StatusCreated)
	} else {
		w.WriteHeader(http.StatusNoContent)
	}
	return nil
}

// conditions returns the check of a write's preconditions, which not every upstream obeys. It is nil without any.
func conditions(h http.Header) func(*upstream.File) error {
	if h.Get("If-Match")+h.Get("If-None-Match")+h.Get("If-Unmodified-Since") == "" {
		return nil
	}
	h = h.Clone()
	for i, tags := range h["If-Match"] { // Apache calls an ETag weak for a second after the write
		h["If-Match"][i] = strings.ReplaceAll(tags, `W/"`, `"`)
	}
	return func(old *upstream.File) error {
		if old == nil {
			return preconditions(h, nil)
		}
		return preconditions(h, &file{Blob: strings.Trim(strings.TrimPrefix(old.ETag, "W/"), `"`), Modified: old.Modified.Unix()})
	}
}

func (p proxied) put(ctx context.Context, at target, body *upload,
	check func(*upstream.File) error) (_ upstream.File, created bool, _ error) {
	at, err := p.behind(ctx, at)
	if err != nil {
		return upstream.File{}, false, err
	}
	f, created, err := p.vault.Put(ctx, at.path+"/", at.name,
		upstream.Upload{Body: awaited{body}, Size: body.announced, Type: body.mediaType, Check: check})
	return f, created, failed(err)
}

// awaited lifts the deadline of the answer when the upload is whole. The upstream may get it only then.
type awaited struct{ *upload }

func (a awaited) Read(b []byte) (int, error) {
	n, err := a.upload.Read(b)
	if err == io.EOF {
		_ = a.connection.SetWriteDeadline(time.Time{}) // not every server has deadlines
	}
	return n, err
}

func (p proxied) add(ctx context.Context, at target, body *upload, commit func(*rows) error) error {
	if _, _, err := p.put(ctx, at, body, conditions(http.Header{"If-None-Match": {"*"}})); err != nil {
		return err
	}
	err := p.store.update(ctx, at.holder, func(t *rows) error { t.markChange(at); return commit(t) })
	if _, refused := errors.AsType[*grant.Error](err); refused { // a file without a receipt must not stay
		_ = p.delete(context.WithoutCancel(ctx), at, nil)
	}
	return err
}

func (p proxied) remove(ctx context.Context, at target) error {
	if err := p.delete(ctx, at, nil); err != nil {
		return err
	}
	return p.store.markChange(ctx, at)
}

func (p proxied) clear(ctx context.Context, path string) error {
	at, err := p.behind(ctx, target{path: path})
	if err != nil {
		return err
	}
	return failed(p.vault.RemoveAll(ctx, at.route()))
}

func (p proxied) isEmpty(ctx context.Context, at place) (bool, error) {
	items, err := p.listAll(ctx, target{path: at.Path})
	if errors.Is(err, errors.ErrUnsupported) { // an upstream without listings may have files there
		return false, nil
	}
	return len(items) == 0, err
}

// pinged lets storeHealth check the upstream, if there is one.
type pinged struct{ vault *upstream.Vault }

func (p pinged) Check(ctx context.Context) ([]string, error) {
	if p.vault == nil {
		return nil, nil
	}
	return nil, p.vault.Ping(ctx)
}

package gate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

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

// failed marks an error of the vault behind the gate.
func failed(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, upstream.ErrPath):
		return grant.Errorf(vault.Invalid, "this vault cannot keep a file with that name: choose another")
	}
	return fmt.Errorf("%w: %w", vault.UpstreamFailed, err)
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
	return failed(p.vault.Forward(w, r, at.route()))
}

// read forwards a request for a file, or for a listing in a format of the upstream, such as Turtle. It answers
// other requests for a listing in the gate's own format.
func (p proxied) read(w http.ResponseWriter, r *http.Request, at target) error {
	accept := r.Header.Get("Accept")
	if !at.folder() || accept != "" && accept != "*/*" && !strings.HasPrefix(accept, wire.TypeJSON) {
		return p.forward(w, r, at)
	}
	after, err := cursorOf(r)
	if err != nil {
		return err
	}
	items, err := p.vault.ListAll(r.Context(), at.route())
	if err != nil {
		return failed(err)
	}
	var l vault.Listing
	for _, item := range items {
		if item.Name <= after {
			continue
		}
		if len(l.Items) == 10*page {
			l.Next = l.Items[len(l.Items)-1].Name
			break
		}
		if vault.CheckStoredName(strings.TrimSuffix(at.name+item.Name, "/")) != nil || upstream.CheckPath(at.route()+item.Name) != nil {
			l.Omitted++
			continue
		}
		l.Items = append(l.Items, vault.Item{Name: item.Name, Size: item.Size, Modified: item.Modified.UTC()})
	}
	return writeListing(w, l)
}

func (p proxied) write(w http.ResponseWriter, r *http.Request, at target, body *upload) error {
	forwarded := *r
	if body != nil {
		forwarded.Body = io.NopCloser(body)
	}
	return p.forward(w, &forwarded, at)
}

func (p proxied) add(ctx context.Context, at target, body *upload, commit func(*rows) error) error {
	if err := p.vault.Create(ctx, at.route(), body.mediaType, body); err != nil {
		return failed(err)
	}
	if !body.whole() {
		return failed(errors.New("it answered before it had the whole file"))
	}
	err := p.store.update(ctx, at.holder, commit)
	if _, refused := errors.AsType[*grant.Error](err); refused { // a file without a receipt must not stay
		_ = p.remove(context.WithoutCancel(ctx), at)
	}
	return err
}

// remove deletes one file.
func (p proxied) remove(ctx context.Context, at target) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodDelete, "/", nil)
	if err != nil {
		return err
	}
	w := &statusOnly{header: http.Header{}}
	if err := p.forward(w, r, at); err != nil || w.status/100 == 2 {
		return err
	}
	return failureOf(w.status)
}

// statusOnly is an http.ResponseWriter that keeps only the status.
type statusOnly struct {
	header http.Header
	status int
}

func (s *statusOnly) Header() http.Header         { return s.header }
func (s *statusOnly) WriteHeader(status int)      { s.status = status }
func (s *statusOnly) Write(b []byte) (int, error) { return len(b), nil }

func (p proxied) clear(ctx context.Context, path string) error {
	return failed(p.vault.RemoveAll(ctx, path+"/"))
}

func (p proxied) isEmpty(ctx context.Context, at place) (bool, error) {
	items, err := p.vault.ListAll(ctx, at.Path+"/")
	return len(items) == 0, failed(err)
}

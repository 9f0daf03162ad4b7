package gate

import (
	"context"
	"errors"
	"iter"
	"net/http"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// contents are the files of all places: the gate's own (stored.go), or those of a vault behind it (proxied.go).
// Whether a request is allowed is decided before.
type contents interface {
	// read answers a GET or HEAD, to w.
	read(w http.ResponseWriter, c *call, at target) error
	// write answers a holder's PUT or DELETE of a file, to w. body is nil for a DELETE.
	write(w http.ResponseWriter, c *call, at target, body *upload) error
	// add stores a new file, if commit succeeds. That runs in an update under the holder's lock.
	add(ctx context.Context, at target, body *upload, commit func(*rows) error) error
	// clear is called when a place was deleted.
	clear(ctx context.Context, path string) error
	isEmpty(ctx context.Context, p place) (bool, error)
}

// target is a file or a folder of a place.
type target struct {
	holder registry.ID
	path   string // of the place
	name   string // empty for the place itself; that of a folder ends in "/"
}

func (t target) folder() bool { return t.name == "" || strings.HasSuffix(t.name, "/") }

// route is the target's address below the issuer.
func (t target) route() string { return t.path + "/" + t.name }

// targetOf returns what a route means in the place at path.
func targetOf(holder registry.ID, path, route string) (target, error) {
	t := target{holder, path, route[len(path)+1:]}
	if t.name == "" {
		return t, nil
	}
	return t, vault.CheckName(strings.TrimSuffix(t.name, "/"))
}

// pathsIn returns the beginnings of a route that can be the path of a place. No path contains another, so at
// most one of them is.
func pathsIn(route string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for end, segments := 0, 0; end < len(route) && segments < 4; end++ {
			if route[end] == '/' {
				if segments++; !yield(route[:end]) {
					return
				}
			}
		}
	}
}

// data answers the requests for files and folders.
func (g *Gate) data(c *call, route string) error {
	if raw := c.r.URL.RawPath; strings.Contains(raw, "%2f") || strings.Contains(raw, "%2F") {
		return grant.Errorf(vault.Invalid, "the path has an encoded slash: a name cannot contain one")
	}
	reading := c.r.Method == http.MethodGet || c.r.Method == http.MethodHead
	b, err := g.bearer(c)
	name, isGrant := b.grant()
	switch {
	case reading && errors.Is(err, errNoToken):
		return g.readOpen(c, route)
	case err != nil:
		return err
	case isGrant && reading:
		return g.readGranted(c, name, b.key, route)
	case isGrant:
		return g.appendGranted(c, name, b.key, route)
	}
	return g.ownData(c, route, reading)
}

// ownData answers a holder. She reads and writes her places whatever their state.
func (g *Gate) ownData(c *call, route string, reading bool) error {
	who, err := g.client(c, recentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	var at target
	err = g.store.view(c.r.Context(), func(t *rows) (err error) {
		for path := range pathsIn(route) {
			if _, ok := t.placeOf(who.id, path); ok {
				at, err = targetOf(who.id, path, route)
				return err
			}
		}
		return errNotYours
	})
	stillHers := func() error { _, err := g.clientOf(c, recentProof, who.token); return err }
	w := &transfer{call: c}
	w.watch(nil, stillHers)
	switch method := c.r.Method; {
	case err != nil:
		return err
	case reading:
		return w.result(g.contents.read(w, c, at))
	case at.folder() || method == http.MethodPost:
		c.w.Header().Set("Allow", "GET, HEAD")
		return grant.Errorf(vault.WrongMethod, "a holder writes with PUT and DELETE, to the name of a file")
	case method == http.MethodDelete:
		return w.result(g.contents.write(w, c, at, nil))
	case who.account.Blocked:
		return errBlocked
	}
	body, err := g.upload(c, who.token.key)
	if err != nil {
		return err
	}
	defer body.end()
	body.watch(nil, stillHers)
	return body.result(w.result(g.contents.write(w, c, at, body)))
}

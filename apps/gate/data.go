package gate

import (
	"errors"
	"net/http"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file serves customers' files over HTTP. It authenticates and authorizes each request, and leaves the transfer to the
// backend, which is either the gate's own blob storage or an upstream.

// dataHandlers serve the HTTP requests for files and folders. A request comes from the holder, from a company that has a grant,
// or from an anonymous client. An anonymous client needs an open grant, with which the holder lets anyone read.
type dataHandlers struct {
	store   rows.Store
	access  *grants.AccessChecker
	tokens  *tokens.Service
	uploads *uploads.Limiter
	backend files.Backend
	files   *files.Service
	moves   *folders.MoveService

	upstream bool // true if an upstream stores the files
}

// The method serve chooses the handler by the request's token and HTTP method. The route is the URL's path, relative to the
// gate's base URL.
//
// The route has already been URL-decoded once. Generated clients send a slash as "%2F", which that decoding has turned back into
// a slash. Never decode the route a second time, and never clean it: the access check and the backend must see the same path.
func (h *dataHandlers) serve(c *call, route string) error {
	reading := c.r.Method == http.MethodGet || c.r.Method == http.MethodHead
	b, err := h.tokens.ParseToken(c.r.Context(), c.caller().Authorization)
	name, isGrant := b.GrantName()
	switch {
	case reading && errors.Is(err, grants.ErrNoToken):
		return h.readOpen(c, route)
	case err != nil:
		return err
	case isGrant && reading:
		return h.readGranted(c, name, b.Key, route)
	case isGrant:
		return h.appendGranted(c, name, b.Key, route)
	}
	return h.ownData(c, route, reading)
}

// ownData handles a holder's request for their own files. The holder may use a folder even before their registry record lists its
// strand.
func (h *dataHandlers) ownData(c *call, route string, reading bool) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	c.holder = who.ID

	at, err := h.files.LocateFile(c.r.Context(), who.ID, route)
	if err != nil {
		return err
	}

	// A name such as "é" has two Unicode spellings. A read matches the file under either spelling. A write matches the other
	// spelling only if the request opts in, because older wallets need exact matches. When such a wallet moves a strand, it
	// copies each spelling as a separate file, and neither copy may overwrite the other.
	if reading || c.r.Header.Get(vault.HeaderSpelling) == "any" {
		if at, err = files.FindStoredUnicodeSpelling(c.r.Context(), h.backend, at); err != nil {
			return err
		}
	}

	writable := func() error { return h.moves.CheckWritable(c.r.Context(), at) }
	stillAuthorized := func() error {
		_, err := h.tokens.CheckClientKeyStillListed(c.r.Context(), c.from, tokens.RecentProof, who.Token)
		return err
	}

	w := &transfer{call: c}

	// A move to another vault makes the folder read-only. The blob backend checks that the folder is writable when it commits. A
	// write to an upstream has no transaction, so check now, and again before the response begins.
	if !reading && h.upstream {
		if err := writable(); err != nil {
			return err
		}
		w.begin = writable
	}
	w.SetAccessChecks(nil, stillAuthorized) // no per-chunk check, because a holder has no grant that could end

	switch method := c.r.Method; {
	case reading:
		if h.upstream {
			files.SetRevisionHeader(c.r.Context(), h.store, at, c.w.Header())
		}
		return w.result(h.backend.Read(w, c.r, at))
	case at.IsFolder() || method == http.MethodPost:
		c.w.Header().Set("Allow", "GET, HEAD")
		return grant.Errorf(vault.WrongMethod, "a holder cannot use POST here, or write to a folder's URL: "+
			"send PUT or DELETE to the URL of a file")
	case method == http.MethodDelete:
		return w.result(h.backend.Write(w, c.r, at, nil)) // a write without a body deletes the file
	case who.Account.Blocked:
		return rows.ErrCustomerBlocked
	}

	body, err := h.uploads.BeginUpload(c.r, http.NewResponseController(c.w), who.Token.Key)
	if err != nil {
		return err
	}
	defer body.End()
	c.upload = body
	body.SetAccessChecks(nil, func() error {
		if err := stillAuthorized(); err != nil {
			return err
		}
		return writable()
	})
	err = h.backend.Write(w, c.r, at, body)
	return body.PreferReadError(w.result(err))
}

// readDeleted handles GET dcann/deleted/{id}. It lets a holder fetch a file from the trash after its folder has moved to another
// vault.
func (h *dataHandlers) readDeleted(c *call, id string) error {
	ctx := c.r.Context()
	who, err := h.tokens.Authenticate(ctx, c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	c.holder = who.ID

	var d rows.TrashItem
	blobs, hasTrash := h.backend.(*files.BlobBackend) // an upstream has no trash
	if _, err := h.store.Read(ctx, rows.PrefixTrash+string(who.ID)+"/"+id, &d); err != nil {
		return err
	}
	if !hasTrash || d.Name == "" { // no such item, or the item is a whole folder

		return grant.Errorf(vault.NotFound, "no deleted file has this id: it was restored already, or is over four days old")
	}

	w := &transfer{call: c}
	w.SetAccessChecks(nil, func() error {
		_, err := h.tokens.CheckClientKeyStillListed(ctx, c.from, tokens.RecentProof, who.Token)
		return err
	})
	err = blobs.ServeFile(w, c.r, rows.FileLocation{Holder: who.ID, Path: d.Path, Name: d.Name}, d.File)
	if why, damaged := errors.AsType[damage.Kind](err); damaged {
		err = grant.Errorf(vault.Damaged, "this version of %q is damaged at the vault: %v", vault.ShownName(d.Name), why)
	}
	return w.result(err)
}

// readGranted handles a read under a grant, and writes its receipt.
func (h *dataHandlers) readGranted(c *call, name grant.Name, key jws.Multikey, route string) error {
	ctx := c.r.Context()
	a, err := h.access.Authorize(ctx, name, key, grant.Read, grants.NewGrantPathMatcher(route))
	if err != nil {
		return err
	}
	return h.read(c, a, route, func() error { return h.access.RecordRead(ctx, a) })
}

// readOpen handles a read without a token, if an open grant allows it. It writes no receipt.
func (h *dataHandlers) readOpen(c *call, route string) error {
	a, err := h.access.AuthorizeAnonymousRead(c.r.Context(), route)
	if err != nil {
		return err
	}
	return h.read(c, a, route, func() error {
		c.w.Header().Add("Link", "<"+a.Row.Content.Terms.URI+`>; rel="license"`)
		return nil
	})
}

// The method read sends a file or a listing under a grant. It calls the "begin" callback before it sends the first byte of a
// successful response.
func (h *dataHandlers) read(c *call, a *grants.Access, route string, begin func() error) error {
	c.holder = a.Row.Content.Iss
	at, err := rows.LocateFile(a.Row.Content.Iss, a.Facts.Path, route)
	p := a.Row.Content.Permission

	// Do not try the other Unicode spelling if the grant has shapes. Such a grant covers only certain kinds of records, and
	// files.ServeOnlyGrantedShapes selects the files of those records by exact name.
	if err == nil && len(p.Shapes) == 0 {
		at, err = files.FindStoredUnicodeSpelling(c.r.Context(), h.backend, at)
	}
	if err != nil {
		return err
	}

	w := &transfer{call: c, begin: begin}
	w.SetAccessChecks(h.access.ChecksForLongTransfer(c.r.Context(), a))
	if len(p.Shapes) > 0 {
		return w.result(files.ServeOnlyGrantedShapes(w, c.r, h.backend, at, p))
	}
	return w.result(h.backend.Read(w, c.r, at))
}

// appendGranted handles any request under a grant that is not a read. Only a POST can succeed.
func (h *dataHandlers) appendGranted(c *call, name grant.Name, key jws.Multikey, route string) error {
	ctx := c.r.Context()
	action := grant.Append
	if c.r.Method != http.MethodPost {
		action = grant.Action(c.r.Method) // no grant allows this action, so Authorize refuses it
	}
	a, err := h.access.Authorize(ctx, name, key, action, grants.NewGrantPathMatcher(route))
	if err != nil {
		return err
	}
	if route != a.Facts.Path+"/" {
		return grant.Errorf(grant.OutsideGrant, "cannot POST to a path inside a strand: post to the strand's location itself, "+
			"and the vault chooses the file's name")
	}

	fileName, err := files.GenerateAppendedFileName(c.r.URL.Query(), a.Row.Content.Permission)
	if err != nil {
		return err
	}

	body, err := h.uploads.BeginUpload(c.r, http.NewResponseController(c.w), key)
	if err != nil {
		return err
	}
	defer body.End()
	c.holder = a.Row.Content.Iss
	c.upload = body

	at, receipt, err := h.files.AppendFile(ctx, a, fileName, body)
	if err != nil {
		return err
	}
	c.w.Header().Set("Location", c.issuer.URL+at.RelativeURLPath())
	return c.writeJSON(http.StatusCreated, vault.Receipted{Name: at.Name, Receipt: receipt})
}

package gate

import (
	"bytes"
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/grantfeed"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// handlers serve the HTTP routes under dcann/. Each parses and authenticates its request, calls one component, and replies.
//
// tokens.Service.Authenticate checks a request against the client's registry record. Its third argument sets how fresh the proof
// of that record must be:
//   - tokens.LastProof accepts an old proof, so that revoking and listing work while a registry is down.
//   - tokens.RecentProof needs a recent proof.
//   - tokens.NewProof always queries the registry.
type handlers struct {
	provider *lookups.Provider
	issuers  *lookups.IssuerSelector
	tokens   *tokens.Service
	receipts *grants.Receipts
	feed     *grantfeed.Feed
	grants   *grants.Service
	trash    *trash.Bin
	folders  *folders.Service
	moves    *folders.MoveService
	now      func() time.Time
	features []vault.Feature
	config   *Config
}

// metadata serves the vault's OAuth authorization server metadata (RFC 8414).
func (h *handlers) metadata(c *call) error {
	if !c.issuer.ServesPath(c.r.URL.Path) {
		return grant.Errorf(vault.NotFound, "this is not the vault's URL: use %s", c.issuer.URL)
	}

	space := h.config.Limits.Bytes
	if h.config.Upstream != nil {
		space = 0 // the storage server behind the gate has its own quota
	}

	return c.writeJSON(http.StatusOK, vault.Metadata{
		Issuer: c.issuer.URL, TokenEndpoint: c.issuer.URL + vault.PathToken, Provider: h.provider.ID,
		GrantTypes: []string{"client_credentials"}, AuthMethods: []string{"private_key_jwt"},
		Algorithms: []string{"Ed25519", "EdDSA", "ES256"}, DetailTypes: []string{grant.DetailType},
		Scopes: []vault.Scope{vault.ScopeHolder, vault.ScopeGrantee}, Features: h.features,
		Space: space, Price: h.config.Price, Terms: h.config.Terms, Invitations: h.config.Invitations,
		MaxFileBytes: h.config.Limits.FileBytes,
	})
}

// The method folder handles PUT, POST and DELETE of dcann/places/{id}.
func (h *handlers) folder(c *call, id string) error {
	if err := folders.ValidateStrandID(id); err != nil {
		return err
	}
	if c.r.Method == http.MethodDelete {
		return h.deleteFolder(c, id)
	}
	if c.r.Method == http.MethodPost {
		return h.removeCopied(c, id)
	}

	if _, err := h.tokens.ParseToken(c.r.Context(), c.caller().Authorization); err != nil { // reject a bad token before reading the body
		return err
	}
	body, err := c.body(wire.TypeJSON, grant.MaxText)
	if err != nil {
		return err
	}
	var request vault.PlaceRequest
	if err := jws.DecodeJSON(body, &request); err != nil {
		return err
	}

	if err := folders.ValidateMoveRequest(request); err != nil {
		return err
	}

	switch {
	case request.Disclosure != "":
		return h.disclose(c, id, request.Disclosure)
	case request.Path != "":
		return h.moveStep(c, id, request)
	}
	return h.newFolder(c, id, request)
}

// moveStep handles a PUT that advances or cancels the move of a strand between vaults.
func (h *handlers) moveStep(c *call, id string, request vault.PlaceRequest) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	p, err := h.moves.ApplyMoveStep(c.r.Context(), who.ResolvedRecord, id, request)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, p)
}

// newFolder handles a PUT that creates a folder. It returns the existing folder if the holder already has one with this id.
func (h *handlers) newFolder(c *call, id string, request vault.PlaceRequest) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	p, created, err := h.folders.Create(c.r.Context(), who.ResolvedRecord, id, request)
	if err != nil {
		return err
	}

	if created {
		return c.writeJSON(http.StatusCreated, p)
	}
	return c.writeJSON(http.StatusOK, p)
}

// The method redeem handles POST dcann/invitation.
func (h *handlers) redeem(c *call) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	body, err := c.body(wire.TypeJSON, grant.MaxText)
	if err != nil {
		return err
	}
	var request vault.Redemption
	if err := jws.DecodeJSON(body, &request); err != nil {
		return err
	}

	redeemed, err := h.folders.RedeemInvitation(c.r.Context(), who.ResolvedRecord, request)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, redeemed)
}

// The method disclose handles a PUT with a disclosure. A disclosure is the plain text behind a strand's digest in the holder's
// record.
func (h *handlers) disclose(c *call, id, text string) error {
	d, err := registry.ParseDisclosure(text)
	if err != nil {
		return err
	}
	if d.Strand.Provider != h.provider.ID {
		return grant.Errorf(grant.NotYours, "the strand in this request names the provider %s: expected %s, "+
			"the provider of this vault", d.Strand.Provider, h.provider.ID)
	}

	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.NewProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	p, err := h.folders.StoreDisclosure(c.r.Context(), who.ResolvedRecord, id, d, text)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, p)
}

func (h *handlers) deleteFolder(c *call, id string) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	path := c.r.URL.Query().Get("path")
	if !registry.ValidPath(path) {
		return grant.Errorf(vault.Invalid, "the query parameter 'path' is missing or invalid: "+
			"expected the path of the strand's folder to delete")
	}

	copied := vault.Copied(c.r.URL.Query().Get("copied"))
	if copied != "" && copied != vault.CopiedAll && copied != vault.CopiedSome {
		return grant.Errorf(vault.Invalid, "the query parameter 'copied' is invalid: expected all or some")
	}

	if err := h.folders.Delete(c.r.Context(), who.ID, id, path, copied); err != nil {
		return err
	}
	return c.writeStatus(http.StatusNoContent)
}

// removeCopied handles a POST that deletes files which have already been copied to another vault during a move.
func (h *handlers) removeCopied(c *call, id string) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	// A name has up to 1,024 bytes, and JSON may need six bytes to escape each of them.
	const maxBody = vault.MaxCopied * 8 << 10
	body, err := c.body(wire.TypeJSON, maxBody)
	if err != nil {
		return err
	}
	var request vault.CopiedFiles
	if err := jws.DecodeJSON(body, &request); err != nil {
		return err
	}

	deleted, err := h.moves.RemoveCopiedFiles(c.r.Context(), who.ID, id, request)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, vault.CopiedFiles{Path: request.Path, Names: deleted})
}

// listHolder handles GET dcann/holder.
func (h *handlers) listHolder(c *call) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.LastProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	after, err := files.ParseCursor(c.r)
	if err != nil {
		return err
	}

	all, err := h.folders.ListFoldersAndGrants(c.r.Context(), who.ResolvedRecord, after)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, all)
}

// The method deposit handles POST dcann/grants, with which a holder uploads a signed grant.
func (h *handlers) deposit(c *call) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.NewProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	body, err := c.body("application/jwt", grant.MaxText+len("\r\n"))
	if err != nil {
		return err
	}
	g, err := grant.Parse(string(bytes.TrimSpace(body)))
	if err != nil {
		return err
	}

	receipt, known, err := h.grants.StoreGrant(c.r.Context(), c.from, who.ResolvedRecord, g)
	if err != nil {
		return err
	}

	answer := vault.Receipted{Name: string(g.Name), Receipt: receipt}
	if known {
		return c.writeJSON(http.StatusOK, answer)
	}
	return c.writeJSON(http.StatusCreated, answer)
}

// deleteGrant handles DELETE dcann/grants/{name}. It revokes the grant, or marks it as replaced if the query names a successor.
func (h *handlers) deleteGrant(c *call, text string) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.LastProof, vault.ScopeHolder, vault.ScopeGrantee)
	if err != nil {
		return err
	}

	name, err := grant.ParseName(text)
	if err != nil {
		return err
	}
	q := c.r.URL.Query()
	ending := journal.GrantEnding{Grant: name, Provider: registry.ID(q.Get("provider")), Successor: grant.Name(q.Get("successor"))}

	replace := q.Has("provider") || q.Has("successor")
	receipt, err := h.grants.Revoke(c.r.Context(), who.ID, who.Holder, ending, replace)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, vault.Receipted{Receipt: receipt})
}

// listReceipts handles GET dcann/receipts, and returns one page. An empty page marks the end of the list.
func (h *handlers) listReceipts(c *call) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.LastProof, vault.ScopeHolder, vault.ScopeGrantee)
	if err != nil {
		return err
	}

	q, err := parseReceiptQuery(c.r)
	if err != nil {
		return err
	}

	batch, err := h.receipts.List(c.r.Context(), who.ID, q)
	if err != nil {
		return err
	}

	var lines []byte
	for _, e := range batch {
		line, err := files.EncodeJSON(vault.ReceiptLine{Cursor: e.Key, Receipt: e.Value})
		if err != nil {
			return err
		}
		lines = append(lines, line...)
	}
	return c.writeBody(http.StatusOK, wire.TypeNDJSON, lines)
}

func parseReceiptQuery(r *http.Request) (grants.ReceiptQuery, error) {
	after, err := files.ParseCursor(r)
	if err != nil {
		return grants.ReceiptQuery{}, err
	}

	query := r.URL.Query()
	limit, err := strconv.Atoi(cmp.Or(query.Get("limit"), strconv.Itoa(rows.PageSize)))
	if err != nil || limit < 1 || limit > rows.PageSize {
		return grants.ReceiptQuery{}, grant.Errorf(vault.Invalid,
			"the query parameter 'limit' is invalid: expected 1 to %d", rows.PageSize)
	}

	// A cursor is a time, written as 14 hexadecimal digits (56 bits). An empty "before" starts at the newest receipt.
	before, err := strconv.ParseUint(cmp.Or(query.Get("before"), grants.MaxTimeKey), 16, 56)
	if err != nil || query.Has("before") && after != "" {
		return grants.ReceiptQuery{}, grant.Errorf(vault.Invalid, "query parameter 'before' must be empty or a receipt's cursor, "+
			"and cannot be combined with 'after'")
	}
	return grants.ReceiptQuery{After: after, Backwards: query.Has("before"), Before: int64(before), Limit: limit}, nil
}

// listGrantFeed handles GET dcann/news, the grant feed. It returns a company's new receipts, and the file changes under its
// grants.
func (h *handlers) listGrantFeed(c *call) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.LastProof, vault.ScopeGrantee)
	if err != nil {
		return err
	}

	after, err := grantfeed.ParseCursor(c.r.URL.Query().Get("after"))
	if err != nil {
		return err
	}

	rewind := c.r.URL.Query().Get("rewind")
	if rewind != "" && rewind != "short" {
		return grant.Errorf(vault.Invalid, "the query parameter 'rewind' is invalid: expected 'short', or no such parameter")
	}

	news, err := h.feed.ReadPage(c.r.Context(), who.ID, after, rewind == "short")
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, news)
}

// listDeleted handles GET dcann/deleted.
func (h *handlers) listDeleted(c *call) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}

	after, err := files.ParseCursor(c.r)
	if err != nil {
		return err
	}

	l, err := h.trash.List(c.r.Context(), who.ID, after)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, l)
}

// The method undelete handles POST dcann/deleted/{id}.
func (h *handlers) undelete(c *call, id string) error {
	who, err := h.tokens.Authenticate(c.r.Context(), c.caller(), tokens.RecentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	if err := h.trash.Undelete(c.r.Context(), who.ID, who.Account, id); err != nil {
		return err
	}
	return c.writeStatus(http.StatusNoContent)
}

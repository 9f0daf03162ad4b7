package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The constant "all" is passed to call.access as the limit, to get every usable grant.
const all = -1

// The type strand describes one of a customer's strands. It includes the grant under which the strand is accessed, and the scopes
// that cover the strand.
type strand struct {
	usableEntitlement
	location string
	id       string // an opaque ID that applications see instead of the vault's URL
}

// strands returns the strands covered by a scope that satisfies the predicate "met". If the query names a strand, only that
// strand is returned. Finding no strand is an error.
func (c *call) strands(customer *customers.Customer, what string, met need) (found []strand, _ error) {
	usable, err := c.access(customer, all, what, met)
	if err != nil {
		return nil, err
	}

	only := c.query.Get("strand")
	for _, a := range usable {
		// A scope without shapes gives access to whole strands, but only if every class of the strand is covered. Several such
		// scopes may cover a strand together, so merge their classes.
		var whole grant.Permission
		for _, scope := range a.scopes {
			if len(scope.Shapes) == 0 {
				whole.Class = union(whole.Class, scope.Class...)
			}
		}

		for _, location := range a.access.Locations() {
			sum := sha256.Sum256([]byte(location))
			classes := a.access.Classes(location)
			s := strand{a, location, "str_" + hex.EncodeToString(sum[:8])}
			s.scopes = slices.DeleteFunc(slices.Clone(a.scopes), func(scope grant.Ask) bool {
				return len(common(scope.Class, classes)) == 0 || len(scope.Shapes) == 0 && !whole.Covers(classes)
			})
			if len(s.scopes) > 0 && (only == "" || only == s.id) {
				found = append(found, s)
			}
		}
	}

	if found == nil {
		return nil, grant.Errorf(grant.StrandGone, "the permission no longer covers that strand: list the customer's files again")
	}
	return found, nil
}

func (s strand) shows(name string) bool {
	return slices.ContainsFunc(s.scopes, func(scope grant.Ask) bool { return scope.Shows(name) })
}

func (s strand) list(ctx context.Context, c *call) (items []vault.Item, _ error) {
	err := c.withRetries(ctx, func() (err error) {
		items, err = s.access.Files(ctx, s.location)
		return err
	})
	return items, err
}

func toRead(s grant.Ask) bool { return s.Allows(grant.Read) }

func toAppend(s grant.Ask) bool { return s.Allows(grant.Append) && len(s.Shapes) == 0 }

type file struct {
	Name       string    `json:"name"`
	Size       int64     `json:"size"`
	Modified   time.Time `json:"modified,omitzero"`
	SHA256     string    `json:"sha256,omitzero"`
	Damaged    bool      `json:"damaged,omitzero"`
	Strand     string    `json:"strand"`
	Permission string    `json:"permission"`
}

func listFiles(c *call) error {
	customer, err := c.customer("permission", "strand")
	if err != nil {
		return err
	}
	strands, err := c.strands(customer, "read files", toRead)
	if err != nil {
		return err
	}

	var files []file
	seen := map[[2]string]bool{} // two grants may cover the same strand
	for _, s := range strands {
		items, err := s.list(c.ctx(), c)
		if err != nil {
			return err
		}
		c.progress()
		for _, f := range items {
			if key := [2]string{s.id, f.Name}; s.shows(f.Name) && !seen[key] {
				seen[key] = true
				files = append(files, file{f.Name, f.Size, f.Modified, f.SHA256, f.Damaged, s.id, s.ID})
			}
		}
	}

	slices.SortStableFunc(files, func(a, b file) int { return cmp.Compare(a.Name, b.Name) })
	return c.json(http.StatusOK, map[string]any{"files": files})
}

func getFile(c *call) error {
	customer, err := c.customer("permission", "strand")
	if err != nil {
		return err
	}
	name := c.r.PathValue("name")
	if err := vault.CheckName(name); err != nil {
		return err
	}

	strands, err := c.strands(customer, "read files", toRead)
	if err != nil {
		return err
	}

	for _, s := range strands {
		if !s.shows(name) {
			continue
		}
		err := c.withRetries(c.ctx(), func() error { return c.proxyFile(s, name) })
		if c.begun || !errors.Is(err, vault.NotFound) {
			return err
		}
	}
	return grant.Errorf(vault.NotFound, "the application's scopes give access to no file with this name")
}

var (
	toVault   = []string{"Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"}
	fromVault = []string{"Content-Type", "Content-Length", "Content-Range", "Accept-Ranges", "Etag", "Last-Modified",
		vault.HeaderDigest}
	buffers = sync.Pool{New: func() any { return new([256 << 10]byte) }}
)

func copyHeaders(to, from http.Header, names []string) {
	for _, name := range names {
		if values := from[name]; values != nil {
			to[name] = values
		}
	}
}

// proxyFile streams a file from the vault to the application.
func (c *call) proxyFile(s strand, name string) error {
	r, err := http.NewRequestWithContext(c.ctx(), c.r.Method, s.location+(&url.URL{Path: name}).EscapedPath(), nil)
	if err != nil {
		return grant.Errorf(vault.Invalid, "the file name cannot be used in a URL")
	}
	copyHeaders(r.Header, c.r.Header, toVault)
	r.Header.Set("Accept-Encoding", "identity")

	answer, err := s.access.Client().Transport.RoundTrip(r)
	if err != nil {
		return unreachable(err)
	}
	defer answer.Body.Close()

	if !slices.Contains([]int{http.StatusOK, http.StatusPartialContent, http.StatusNotModified}, answer.StatusCode) {
		if answer.StatusCode == http.StatusRequestedRangeNotSatisfiable {
			copyHeaders(c.w.Header(), answer.Header, []string{"Content-Range"})
		}
		return vault.Refusal(answer)
	}

	h := c.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	copyHeaders(h, answer.Header, fromVault)
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	c.writeHeader(answer.StatusCode)
	c.begun = true

	buffer := buffers.Get().(*[256 << 10]byte)
	defer buffers.Put(buffer)
	_, err = io.CopyBuffer(c, answer.Body, buffer[:])
	return err
}

func unreachable(err error) error {
	if grant.ReasonOf(err) == "" {
		return grant.Errorf(vault.Unreachable, "the vault does not answer: %v", err)
	}
	return err
}

func appendFile(c *call) error {
	customer, err := c.customer("permission", "strand")
	if err != nil {
		return err
	}

	return c.once(func(ctx context.Context, t *attempt) (answer appendResponse, _ error) {
		strands, err := c.strands(customer, "append files", toAppend)
		if err != nil {
			return answer, err
		}
		s := strands[0]
		if i := slices.IndexFunc(strands, func(other strand) bool { return other.id != s.id }); i >= 0 {
			return answer, grant.Errorf(vault.Invalid, "several strands accept files: name one in the query parameter 'strand', "+
				"such as %s or %s",
				s.id, strands[i].id)
		}

		if err := c.checkProvider(ctx, s.usableEntitlement); err != nil {
			return answer, err
		}

		sum := sha256.Sum256(t.body)
		u := vault.Upload{Size: int64(len(t.body)), Type: c.r.Header.Get("Content-Type"), SHA256: hex.EncodeToString(sum[:])}
		answer = appendResponse{Permission: s.ID, Strand: s.id}
		try := func() error {
			name, err := s.appendOnce(ctx, c, t, u)
			answer.Files = []string{name}
			return err
		}
		err = c.withRetries(ctx, try)
		if errors.Is(err, grant.Replaced) || errors.Is(err, vault.Unauthorised) {
			err = c.withRetries(ctx, try) // retry once, because s.access has fetched a new token
		}
		return answer, err
	})
}

// appendOnce appends the attempt's body, unless an earlier attempt stored the body but lost the gate's response.
func (s strand) appendOnce(ctx context.Context, c *call, t *attempt, u vault.Upload) (name string, _ error) {
	if t.Sent {
		unknown := grant.Errorf(OutcomeUnknown, "an earlier attempt may have stored the file, "+
			"and the vault does not show whether it has. To append it at the risk of a duplicate, use a new Idempotency-Key")
		if !s.access.Grant().Allows(grant.Read) {
			return "", unknown
		}
		items, err := s.list(ctx, c)
		if err != nil {
			return "", err
		}
		for _, f := range items {
			switch earlier := !f.Stored.IsZero() && f.Stored.Before(t.Began.Add(-clockSkew)); {
			case earlier || f.Size != u.Size:
			case f.SHA256 == u.SHA256:
				return f.Name, nil
			case f.SHA256 == "":
				return "", unknown
			}
		}
	}

	u.Body = bytes.NewReader(t.body)
	receipt, err := s.access.Append(ctx, s.location, u)
	t.sent(err)
	if err != nil {
		return "", err
	}
	return receipt.File, nil
}

// clockSkew is how far a gate's clock may be behind the connector's.
const clockSkew = 5 * time.Minute

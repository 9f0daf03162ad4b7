package api

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// call is one API request from an application.
type call struct {
	*api
	w           http.ResponseWriter
	r           *http.Request
	query       url.Values
	application customers.Application

	stalled *time.Timer // cancels r's context if the request stalls
	renewed time.Time   // when call.progress last extended the deadlines
	begun   bool        // the response has started
	status  int         // 0 unless writeHeader was called
}

func (c *call) ctx() context.Context { return c.r.Context() }

// The method progress extends the deadlines, so that a transfer of any length times out only if it stalls.
func (c *call) progress() {
	now := time.Now()
	if now.Sub(c.renewed) < c.StallTimeout/50 {
		return
	}
	c.renewed = now
	c.stalled.Reset(c.StallTimeout)
	connection := http.NewResponseController(c.w)
	// The connection's deadlines expire later than the stall timer, so that the handler still has time to send an error.
	_ = connection.SetReadDeadline(now.Add(2 * c.StallTimeout))
	_ = connection.SetWriteDeadline(now.Add(2 * c.StallTimeout))
}

func (c *call) writeHeader(status int) {
	c.status = status
	c.w.WriteHeader(status)
}

func (c *call) Write(p []byte) (int, error) {
	c.progress()
	c.begun = true
	return c.w.Write(p)
}

func (c *call) Read(p []byte) (int, error) {
	c.progress()
	return c.r.Body.Read(p)
}

func (c *call) json(status int, v any) error {
	text, err := json.Marshal(v, jsontext.AllowInvalidUTF8(true), json.Deterministic(true))
	if err != nil {
		return err
	}
	c.w.Header().Set("Content-Type", "application/json")
	c.writeHeader(status)
	_, err = c.Write(append(text, '\n'))
	return err
}

// checkQuery rejects unknown or repeated query parameters, because a mistyped filter would otherwise silently return too much.
func (c *call) checkQuery(names ...string) error {
	if _, err := url.ParseQuery(c.r.URL.RawQuery); err != nil {
		return grant.Errorf(vault.Invalid, "the query cannot be read: %v", err)
	}
	for name, values := range c.query {
		if !slices.Contains(names, name) || len(values) > 1 {
			return grant.Errorf(vault.Invalid, "query parameter %.40q is unknown or repeated: this route accepts %s", name,
				cmp.Or(strings.Join(names, ", "), "none")+" (a parameter may appear only once)")
		}
	}
	return nil
}

// customer returns the customer named in the path. It rejects any query parameter that is not listed.
func (c *call) customer(parameters ...string) (*customers.Customer, error) {
	if err := c.checkQuery(parameters...); err != nil {
		return nil, err
	}
	passport, err := registry.ParseID(c.r.PathValue("did"))
	if err != nil {
		return nil, grant.Errorf(vault.Invalid, "expected the customer's passport identifier (the ID token's claim sub) in "+
			"the URL path: %v", err)
	}
	return c.Store.Customer(c.ctx(), c.application.ID, passport)
}

// MaxPageSize is the maximum number of customers or events in one response.
const MaxPageSize = 1000

func (c *call) page() (after string, limit int, _ error) {
	limit, err := strconv.Atoi(cmp.Or(c.query.Get("limit"), "100"))
	if err != nil || limit < 1 || limit > MaxPageSize {
		return "", 0, grant.Errorf(vault.Invalid, "the query parameter 'limit' is invalid: expected 1 to %d", MaxPageSize)
	}
	return c.query.Get("after"), limit, c.checkQuery("after", "limit")
}

// maxBody is the size limit of an append, in bytes. The body is held in memory, because customer data must not
// reach the disk.
const maxBody = 16 << 20

func (c *call) body() ([]byte, error) {
	if cmp.Or(c.r.Header.Get("Content-Encoding"), "identity") != "identity" {
		return nil, grant.Errorf(vault.Invalid, "the request body must not have a Content-Encoding")
	}
	body, err := io.ReadAll(io.LimitReader(c, maxBody+1))
	switch {
	case err != nil:
		return nil, grant.Errorf(vault.Invalid, "the request body is incomplete")
	case len(body) > maxBody:
		return nil, grant.Errorf(vault.TooLarge, "the body has more than %d MiB: append it in parts", maxBody>>20)
	}
	return body, nil
}

// retryBudget is the total time that one step of a request may spend waiting when a gate asks it to retry.
const retryBudget = 10 * time.Second

// withRetries calls the given function, and retries it after a rate limit or after a temporary error with a short Retry-After. It
// does not retry once the response has started.
func (c *call) withRetries(ctx context.Context, do func() error) error {
	// Only the waits between attempts count against the budget, because an attempt itself may be slow.
	left := retryBudget
	temporary := func(err error) (bool, time.Duration) {
		refusal, ok := errors.AsType[*grant.Error](err)
		if !ok || c.begun || !vault.Temporary(err) || refusal.RetryAfter == 0 && refusal.Reason != vault.RateLimited {
			return false, 0
		}
		wait := max(refusal.RetryAfter, 100*time.Millisecond)
		left -= wait
		return left >= 0, wait
	}
	return retry.Run(ctx, retry.Policy{For: retry.Forever, If: temporary}, do)
}

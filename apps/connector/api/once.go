package api

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The row key prefixes. An ID is the SHA-256 of the application, passport and idempotency key, so no row reveals the customer.
const (
	rowKeys = "api/key/" // followed by an ID. The value is a keyRow as JSON.
	rowAges = "api/age/" // followed by "<keyRow.Began>/<ID>". These empty rows are an index for expiry.
)

const (
	keyLife    = 24 * time.Hour
	appendTime = time.Minute                 // the time limit for appending all files of one request
	leaseTime  = appendTime + 30*time.Second // how long a key stays locked if its connector dies
)

type appendResponse struct {
	Permission string   `json:"permission"`
	Strand     string   `json:"strand,omitzero"`
	Files      []string `json:"files"` // the file names that the gate assigned
}

// keyRow is the stored state of an idempotency key.
type keyRow struct {
	// Request is an HMAC of the request, keyed by the idempotency key. That key is not stored, so someone who reads the
	// row cannot test a guess of the body.
	Request []byte          `json:"request"`
	Began   time.Time       `json:"began"`
	Until   time.Time       `json:"until,omitzero"` // the end of the lease, while a connector is working on the request
	Sent    bool            `json:"sent,omitzero"`  // the vault may already have stored the data
	Answer  *appendResponse `json:"answer,omitzero"`
}

// attempt is one attempt at an idempotent append.
type attempt struct {
	keyRow
	id   string
	body []byte
}

// refusals lists the error reasons after which the gate is certain to have stored nothing.
var refusals = []grant.Reason{vault.Invalid, vault.Unauthorised, vault.TooLarge, vault.RateLimited, vault.Quota, vault.Full,
	vault.Moving, grant.Revoked, grant.Replaced, grant.Expired, grant.Paused, grant.OutsideGrant, grant.StrandGone, grant.TooFrequent}

// The method sent sets t.Sent to true, unless err shows that the gate stored nothing.
func (t *attempt) sent(err error) { t.Sent = t.Sent || !slices.Contains(refusals, grant.ReasonOf(err)) }

// The method "once" performs an append at most one time per idempotency key, and writes the response. If the key already has a
// stored response, that response is replayed. Otherwise the given function is called, and it keeps running even if the
// application disconnects.
func (c *call) once(do func(context.Context, *attempt) (appendResponse, error)) error {
	key := strings.Trim(c.r.Header.Get("Idempotency-Key"), `"`)
	if key == "" || len(key) > 255 {
		return grant.Errorf(vault.Invalid, "the Idempotency-Key header is required: use up to 255 bytes, such as a new UUID")
	}
	body, err := c.body()
	if err != nil {
		return err
	}

	request := hmac.New(sha256.New, []byte(key))
	fmt.Fprintf(request, "%q %q\n", c.r.URL.Path, c.query.Encode())
	request.Write(body)
	id := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", c.application.ID, c.r.PathValue("did"), key))
	t := &attempt{body: body, id: fmt.Sprintf("%x", id)}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.ctx()), appendTime)
	defer cancel()
	if err := c.Rows.Update(ctx, func(tx storage.Tx) error { return t.claim(tx, request.Sum(nil), c.Store.Now()) }); err != nil {
		return err
	}
	if t.Answer != nil {
		c.w.Header().Set("Idempotent-Replayed", "true")
		return c.json(http.StatusCreated, t.Answer)
	}

	answer, failure := do(ctx, t)
	if failure == nil {
		t.Answer = &answer
	}

	ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), (leaseTime-appendTime)/2)
	defer cancel()
	if err := c.Rows.Update(ctx, t.settle); err != nil {
		failure = err
	}

	switch {
	case failure != nil && (t.Sent || t.Answer != nil):
		return cause.OutcomeUnknown.Attach(failure)
	case failure != nil:
		return failure
	}
	return c.json(http.StatusCreated, answer)
}

// The method claim reads the key's row into t, and takes a lease on the key if the row has no stored response.
func (t *attempt) claim(tx storage.Tx, request []byte, now time.Time) error {
	if err := tx.Lock(rowKeys); err != nil {
		return err
	}
	if err := expire(tx, now.Add(-keyLife)); err != nil {
		return err
	}

	found, err := storage.GetJSON(tx, rowKeys+t.id, &t.keyRow)
	switch {
	case err != nil:
		return err
	case !found:
		t.keyRow = keyRow{Request: request, Began: now}
		if err := tx.Put(ageKey(now)+t.id, nil); err != nil {
			return err
		}
	case !bytes.Equal(t.Request, request):
		return grant.Errorf(IdempotencyKeyReused, "this Idempotency-Key was used for another body or URL: use a new key for each append")
	case t.Answer != nil:
		return nil
	case now.Before(t.Until):
		return &grant.Error{Reason: InProgress, RetryAfter: time.Second, Cause: cause.OutcomeUnknown,
			Detail: "a request with this Idempotency-Key is under way: try again"}
	case !t.Until.IsZero(): // the connector that held the lease has died
		t.Sent = true
	}

	t.Until = now.Add(leaseTime)
	return storage.PutJSON(tx, rowKeys+t.id, t.keyRow)
}

// settle ends the lease, and saves the attempt's result. If the vault stored nothing, settle deletes the idempotency key, so that
// the application can reuse it.
func (t *attempt) settle(tx storage.Tx) error {
	if err := tx.Lock(rowKeys); err != nil {
		return err
	}
	var stored keyRow
	found, err := storage.GetJSON(tx, rowKeys+t.id, &stored)
	if !found || !stored.Until.Equal(t.Until) { // the row has expired, or another attempt took over the lease
		return err
	}
	t.Until = time.Time{}
	if t.Sent {
		return storage.PutJSON(tx, rowKeys+t.id, t.keyRow)
	}
	return errors.Join(tx.Delete(rowKeys+t.id), tx.Delete(ageKey(t.Began)+t.id))
}

func ageKey(began time.Time) string { return fmt.Sprintf("%s%09x/", rowAges, began.Unix()) }

// expire deletes up to 32 idempotency keys that were first used before the given time.
func expire(tx storage.Tx, before time.Time) error {
	old, err := customers.DeleteRowsBefore(tx, rowAges, strings.TrimPrefix(ageKey(before), rowAges))
	for _, key := range old {
		if err == nil {
			err = tx.Delete(rowKeys + key[len(ageKey(before)):])
		}
	}
	return err
}

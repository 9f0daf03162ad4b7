package gate

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// contents are the files of all places: the gate's own (stored.go), or those of a vault behind it (proxied.go).
// The caller has authorised the request. read and write take a ResponseWriter because http.ServeContent and the
// proxy stream to one.
type contents interface {
	// read answers a GET or HEAD, to w.
	read(w http.ResponseWriter, r *http.Request, at target) error
	// list returns a page of the gate's own listing of a folder.
	list(ctx context.Context, at target, q selection) (vault.Listing, error)
	// exact reports false if reading the target could give a file or folder with another name, as at an upstream that
	// ignores case. For an absent target it may report either.
	exact(ctx context.Context, at target) (bool, error)
	// write answers a holder's PUT or DELETE of a file, to w. body is nil for a DELETE.
	write(w http.ResponseWriter, r *http.Request, at target, body *upload) error
	// add stores a new file, and keeps it only if commit succeeds. commit runs in an update under the holder's lock.
	add(ctx context.Context, at target, body *upload, commit func(*rows) error) error
	// remove removes a file for good, with its deleted versions.
	remove(ctx context.Context, at target) error
	// clear is called when a place was deleted.
	clear(ctx context.Context, path string) error
	// has reports whether there is a file, or a folder with something in it, under exactly this name.
	has(ctx context.Context, at target) (bool, error)
	isEmpty(ctx context.Context, p place) (bool, error)
}

// cursorOf returns the cursor of a request for a page.
func cursorOf(r *http.Request) (string, error) {
	after := r.URL.Query().Get("after")
	if len(after) > vault.MaxSegment+1 {
		return "", grant.Errorf(vault.Invalid, "the query parameter 'after' is invalid: "+
			"expected the value of the field 'next' from the previous page")
	}
	return after, nil
}

// selection chooses a page from the items of a folder.
type selection struct {
	after, prefix string
	most          int                    // items; 0 for a whole page
	shows         func(name string) bool // nil for all
}

func (q selection) has(name string) bool {
	return name > q.after && strings.HasPrefix(name, q.prefix) && (q.shows == nil || q.shows(name))
}

func selectionOf(r *http.Request) (q selection, err error) {
	q.prefix = r.URL.Query().Get("prefix")
	if len(q.prefix) > vault.MaxSegment || strings.Contains(q.prefix, "/") {
		return q, grant.Errorf(vault.Invalid,
			"query parameter 'prefix' is invalid: expected the first characters of a file name, without a slash")
	}
	q.after, err = cursorOf(r)
	return q, err
}

// answerListing answers a request for a folder with the gate's own listing.
func answerListing(w http.ResponseWriter, r *http.Request, in contents, at target) error {
	q, err := selectionOf(r)
	if err != nil {
		return err
	}
	l, err := in.list(r.Context(), at, q)
	if err != nil {
		return err
	}
	return writeListing(w, l)
}

func encode(v any) ([]byte, error) {
	text, err := json.Marshal(v, jsontext.AllowInvalidUTF8(true))
	return append(text, '\n'), err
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

// failureOf returns the error for a status with which the contents have refused a request.
func failureOf(status int) error {
	reason := vault.ReasonOf(status)
	if status/100 == 4 {
		reason = cmp.Or(reason, vault.Invalid)
	}
	if reason == "" || reason == vault.Unauthorised {
		return fmt.Errorf("%w: the server behind the gate answered %d", vault.UpstreamFailed, status)
	}
	return grant.Errorf(reason, "the vault's storage refused the request for this file: %s", http.StatusText(status))
}

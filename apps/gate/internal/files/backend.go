package files

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// Backend stores the files of all customers' folders. There are two implementations: the gate's own blobs (backend_blob.go), and
// an upstream server (backend_upstream.go).
//
// The caller has authorised the request. Read and Write take a ResponseWriter, because http.ServeContent and the proxy stream to
// one. A target is a file or a subfolder within a customer's folder.
type Backend interface {
	// Read serves a GET or HEAD request.
	Read(w http.ResponseWriter, r *http.Request, target rows.FileLocation) error
	// list returns a page of a folder's listing, in the gate's format.
	list(ctx context.Context, target rows.FileLocation, q listQuery) (vault.Listing, error)
	// hasExactName reports whether reading the target would return a file or folder with exactly the requested name. For example,
	// a case-insensitive upstream might return "A.txt" for "a.txt". If the target does not exist, either result is allowed.
	hasExactName(ctx context.Context, target rows.FileLocation) (bool, error)
	// Write serves a holder's PUT or DELETE of a file. The body is nil for a DELETE.
	Write(w http.ResponseWriter, r *http.Request, target rows.FileLocation, body *uploads.Upload) error
	// The method add stores a new file, and keeps it only if done.commit succeeds.
	add(ctx context.Context, target rows.FileLocation, body *uploads.Upload, done *completion) error
	// The method remove deletes a file permanently, including its versions in the trash.
	remove(ctx context.Context, target rows.FileLocation) error
	// ClearFolder disposes of a deleted folder's files. It is not called when the deletion ends a move to another vault. It
	// returns ErrFilesMayRemainUpstream if it cannot confirm that the files are gone.
	ClearFolder(ctx context.Context, p rows.Folder) error
	// The "has" method reports whether a file or a non-empty folder exists under exactly this name.
	has(ctx context.Context, target rows.FileLocation) (bool, error)
	// isEmpty reports whether a customer's folder has no files.
	isEmpty(ctx context.Context, p rows.Folder) (bool, error)
}

// ParseCursor returns the query parameter "after" of a paginated request.
func ParseCursor(r *http.Request) (string, error) {
	after := r.URL.Query().Get("after")
	if len(after) > vault.MaxSegment+1 {
		return "", grant.Errorf(vault.Invalid, "the query parameter 'after' is invalid: "+
			"expected the value of the field 'next' from the previous page")
	}
	return after, nil
}

// listQuery selects a page from the items of a folder.
type listQuery struct {
	after, prefix string
	limit         int                    // number of items; 0 for a full page
	filter        func(name string) bool // nil for all items
}

func (q listQuery) matches(name string) bool {
	return name > q.after && strings.HasPrefix(name, q.prefix) && (q.filter == nil || q.filter(name))
}

func parseListQuery(r *http.Request) (q listQuery, err error) {
	q.prefix = r.URL.Query().Get("prefix")
	if len(q.prefix) > vault.MaxSegment || strings.Contains(q.prefix, "/") {
		return q, grant.Errorf(vault.Invalid,
			"query parameter 'prefix' is invalid: expected the first characters of a file name, without a slash")
	}
	q.after, err = ParseCursor(r)
	return q, err
}

// serveListing responds to a request for a folder with a listing in the gate's own format.
func serveListing(w http.ResponseWriter, r *http.Request, backend Backend, at rows.FileLocation) error {
	q, err := parseListQuery(r)
	if err != nil {
		return err
	}
	l, err := backend.list(r.Context(), at, q)
	if err != nil {
		return err
	}
	return writeListing(w, l)
}

// EncodeJSON returns one line of JSON. It accepts invalid UTF-8, which a file's name may have.
func EncodeJSON(v any) ([]byte, error) {
	text, err := json.Marshal(v, jsontext.AllowInvalidUTF8(true))
	return append(text, '\n'), err
}

func writeListing(w http.ResponseWriter, l vault.Listing) error {
	text, err := EncodeJSON(l)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", wire.TypeJSON)
	_, err = w.Write(text)
	return err
}

// ErrorForBackendStatus converts an HTTP error status from a backend into the error for the client.
func ErrorForBackendStatus(httpStatus int) error {
	reason := vault.ReasonOf(httpStatus)
	if httpStatus/100 == 4 {
		reason = cmp.Or(reason, vault.Invalid)
	}

	// A 401 means that the backend rejected the gate's credentials. Do not pass it on, or the client would blame its own token.
	if reason == "" || reason == vault.Unauthorised {
		return fmt.Errorf("%w: the server behind the gate answered %d", vault.UpstreamFailed, httpStatus)
	}
	return grant.Errorf(reason, "the vault's storage refused the request for this file: %s", http.StatusText(httpStatus))
}

// completion holds the callbacks with which the caller of Backend.add finishes an upload.
type completion struct {
	prepare func()                // runs when the whole content has arrived, outside any transaction
	commit  func(*rows.Txn) error // runs after the "prepare" callback, in a transaction under the holder's lock
}

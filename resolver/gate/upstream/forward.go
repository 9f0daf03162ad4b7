package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// The only headers that pass, in their canonical form.
var (
	headersUp = []string{
		"Accept", "Accept-Language", "Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since",
	}
	headersBack    = []string{"Accept-Ranges", "Content-Range", "Etag", "Last-Modified", "Retry-After"}
	contentHeaders = []string{"Content-Type", "Content-Length", "Content-Language"}
)

// callersFaults are the refusals that say something about the request, and not about the gate or the vault.
var callersFaults = []int{
	http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotAcceptable, http.StatusConflict,
	http.StatusGone, http.StatusLengthRequired, http.StatusPreconditionFailed, http.StatusRequestEntityTooLarge,
	http.StatusRequestURITooLong, http.StatusUnsupportedMediaType, http.StatusRequestedRangeNotSatisfiable,
	http.StatusUnprocessableEntity, http.StatusLocked, http.StatusPreconditionRequired, http.StatusTooManyRequests,
}

const unknownType = "application/octet-stream"

var buffers = sync.Pool{New: func() any { return new([64 << 10]byte) }}

// Forward passes a GET, HEAD, PUT or DELETE for path to the vault, and streams the answer to w. Of r's URL nothing
// is used. A refusal that is the caller's fault, such as 404 or 412, is passed on without the vault's text. A 404
// is an error if the root is missing too. PUT and DELETE get none of the checks of Put and Delete.
//
// If Forward returns an error, it has not touched w. If the transfer breaks later, it panics with
// http.ErrAbortHandler, as httputil.ReverseProxy does, so that no client takes a part for the whole.
func (v *Vault) Forward(w http.ResponseWriter, r *http.Request, path string) error {
	if err := CheckPath(path); err != nil {
		return err
	}
	up := request{method: r.Method, path: path, header: make(http.Header, 4)}
	pass(up.header, r.Header, headersUp)
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodDelete:
	case http.MethodPut:
		if isFolder(path) {
			return errFolderName
		}
		if err := v.makeFolder(r.Context(), parent(path)); err != nil {
			return err
		}
		up.header.Set("Content-Type", cmp.Or(r.Header.Get("Content-Type"), unknownType))
		up.body = r.Body
		up.length = r.ContentLength
	default:
		return fmt.Errorf("%w: the method %.20q is not passed to the upstream", errors.ErrUnsupported, r.Method)
	}
	resp, err := v.send(r.Context(), up)
	if err != nil {
		return err
	}
	status := resp.StatusCode
	if done(status) && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
		defer resp.Body.Close()
		return stream(w, resp)
	}
	discard(resp)
	if !done(status) && status != http.StatusNotModified {
		if status, err = v.refusal(r.Context(), up, status); err != nil {
			return err
		}
	}
	if status == http.StatusResetContent { // Solid's answer to a write, which other clients do not expect
		status = http.StatusNoContent
	}
	pass(w.Header(), resp.Header, headersBack)
	w.WriteHeader(status)
	return nil
}

// refusal returns the status that the caller gets for one of the vault, or an error if the vault is at fault.
func (v *Vault) refusal(ctx context.Context, r request, status int) (int, error) {
	if absent(status) {
		return status, v.Ping(ctx)
	}
	reading := r.method == http.MethodGet || r.method == http.MethodHead
	oddForAFile := status/100 == 3 || status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented
	if reading && oddForAFile && !isFolder(r.path) {
		if asked, _ := v.status(ctx, lookAt(r.path+"/")); asked == http.StatusMultiStatus {
			return http.StatusNotFound, nil
		}
	}
	if !slices.Contains(callersFaults, status) {
		return status, unexpected(r.method, status)
	}
	return status, nil
}

func stream(w http.ResponseWriter, resp *http.Response) error {
	buf := buffers.Get().(*[64 << 10]byte)
	defer buffers.Put(buf)
	// A vault that fails before its first byte still gets a proper answer, and costs the grantee no access.
	n, err := resp.Body.Read(buf[:])
	if err != nil && err != io.EOF {
		return fmt.Errorf("cannot read from the upstream: %w", err)
	}
	header := w.Header()
	header["Content-Type"] = []string{unknownType} // or else net/http would guess one from the content
	pass(header, resp.Header, contentHeaders)
	pass(header, resp.Header, headersBack)
	// The gate asks for no encoding, so this label describes the stored file, as Apache's does for *.gz. A client
	// would unpack the file if it got the label.
	if encoding := resp.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		header["Content-Type"] = []string{unknownType}
	}
	if _, varies := resp.Header["Vary"]; varies {
		header.Add("Vary", "Accept, Accept-Language")
	}
	w.WriteHeader(resp.StatusCode)
	for {
		if n > 0 {
			if _, err := w.Write(buf[:n]); err != nil {
				panic(http.ErrAbortHandler)
			}
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		n, err = resp.Body.Read(buf[:])
	}
}

func pass(to, from http.Header, names []string) {
	for _, name := range names {
		if values := from[name]; len(values) > 0 {
			to[name] = values
		}
	}
}

func isFolder(path string) bool { return strings.HasSuffix(path, "/") }

package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// The only headers that are forwarded, in canonical form.
var (
	requestHeaders = []string{
		"Accept", "Accept-Language", "Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since",
	}
	responseHeaders = []string{"Accept-Ranges", "Content-Range", "Etag", "Last-Modified", "Retry-After"}
	contentHeaders  = []string{"Content-Type", "Content-Length", "Content-Language"}
)

// clientErrors are the statuses caused by the client's request, as opposed to a fault in the gate or the upstream.
var clientErrors = []int{
	http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotAcceptable, http.StatusConflict,
	http.StatusGone, http.StatusLengthRequired, http.StatusPreconditionFailed, http.StatusRequestEntityTooLarge,
	http.StatusRequestURITooLong, http.StatusUnsupportedMediaType, http.StatusRequestedRangeNotSatisfiable,
	http.StatusUnprocessableEntity, http.StatusLocked, http.StatusPreconditionRequired, http.StatusTooManyRequests,
}

const unknownType = "application/octet-stream"

var buffers = sync.Pool{New: func() any { return new([64 << 10]byte) }}

// ProxyRead proxies a GET or HEAD for path to the upstream, and streams the response to w. It ignores r's URL. If the client has
// caused an error status, such as 404 or 412, ProxyRead passes the status on without the upstream's body. But if the upstream also
// returns 404 for its root, the upstream is broken, and ProxyRead returns an error.
//
// If ProxyRead returns an error, it has not written to w. If the transfer fails after the first write, ProxyRead panics with
// http.ErrAbortHandler, as httputil.ReverseProxy does. The panic keeps a client from mistaking a partial response for a complete
// one.
func (v *Client) ProxyRead(w http.ResponseWriter, r *http.Request, path string) error {
	if err := CheckPath(path); err != nil {
		return err
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return fmt.Errorf("%w: the method %.20q is not passed to the upstream", errors.ErrUnsupported, r.Method)
	}

	up := request{method: r.Method, path: path, header: make(http.Header, 4)}
	copyHeaders(up.header, r.Header, requestHeaders)
	resp, err := v.send(r.Context(), up)
	if err != nil {
		return err
	}

	status := resp.StatusCode
	if succeeded(status) {
		defer resp.Body.Close()
		return stream(w, resp)
	}

	discard(resp)
	if status != http.StatusNotModified {
		if status, err = v.statusForClient(r.Context(), up, status); err != nil {
			return err
		}
	}
	copyHeaders(w.Header(), resp.Header, responseHeaders)
	w.WriteHeader(status)
	return nil
}

// statusForClient converts an error status of the upstream into the status for the client. It returns an error if the
// upstream is at fault.
func (v *Client) statusForClient(ctx context.Context, r request, status int) (int, error) {
	if isAbsent(status) {
		return status, v.Ping(ctx)
	}

	// If a client reads "a" and the upstream has the folder "a/", servers answer with a redirect, 405 or 501. If PROPFIND
	// confirms that "a/" is a folder, tell the client that there is no such file.
	oddForAFile := status/100 == 3 || status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented
	if oddForAFile && !isFolder(r.path) {
		if davStatus, _ := v.status(ctx, propfindRequest(r.path+"/")); davStatus == http.StatusMultiStatus {
			return http.StatusNotFound, nil
		}
	}

	if !slices.Contains(clientErrors, status) {
		return status, unexpected(r.method, status)
	}
	return status, nil
}

// The stream function copies a successful response to w.
func stream(w http.ResponseWriter, resp *http.Response) error {
	buf := buffers.Get().(*[64 << 10]byte)
	defer buffers.Put(buf)

	// Read from the upstream before writing the response header. If the upstream fails before its first byte, the client can
	// still get a proper error, and the request does not count against the grant's access limit.
	n, err := resp.Body.Read(buf[:])
	if err != nil && err != io.EOF {
		return fmt.Errorf("cannot read from the upstream: %w", err)
	}

	header := w.Header()
	header["Content-Type"] = []string{unknownType} // otherwise net/http would guess the type from the content
	copyHeaders(header, resp.Header, contentHeaders)
	copyHeaders(header, resp.Header, responseHeaders)
	// The gate requests no encoding, so a Content-Encoding header describes the stored file. Apache sends one for *.gz, for
	// example. The header is not forwarded, because a client would then decompress the file.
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

func copyHeaders(to, from http.Header, names []string) {
	for _, name := range names {
		if values := from[name]; len(values) > 0 {
			to[name] = values
		}
	}
}

func isFolder(path string) bool { return strings.HasSuffix(path, "/") }

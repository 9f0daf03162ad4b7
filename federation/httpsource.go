package federation

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry/wire"
)

// SourceAt returns the zone at an http or https URL, or else in a directory. It follows no redirect. Credentials in
// the URL are sent as Basic authentication, and no error shows them.
func SourceAt(location string, transport http.RoundTripper) Source {
	if strings.HasPrefix(location, "http://") || strings.HasPrefix(location, "https://") {
		return httpSource{strings.TrimSuffix(location, "/"), transport}
	}
	return Dir(location)
}

type httpSource struct {
	url       string
	transport http.RoundTripper
}

func (w httpSource) String() string { return outbound.Shown(w.url) }

// The answers that some hosts give for a missing file.
var (
	errForbidden = errors.New("status 403: the host lacks the file, or does not let everybody read it")
	errPage      = errors.New("the host or a proxy has answered with a page of its own instead of the file")
)

// isAbsent reports whether a source seems to lack a file. A bucket that may not be listed answers 403, and the host of
// a web application its first page. Believing them is no risk: a source can also answer 404.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, errForbidden) || errors.Is(err, errPage)
}

func (w httpSource) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url+"/"+name, nil)
	if err != nil { // it may quote a part of the password
		return nil, errors.New("the URL is malformed: percent-encode special characters")
	}
	outbound.Authorize(req)
	if name == TimestampFile { // the one name whose content changes
		req.Header.Set("Cache-Control", "no-cache")
	}
	res, err := w.transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	body := bufio.NewReader(res.Body)
	if err := checkResponse(res, body); err != nil {
		res.Body.Close()
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{body, res.Body}, nil
}

// refusalOf returns nil if an answer may be a file of the zone. Many hosts give those a wrong media type.
func checkResponse(res *http.Response, body *bufio.Reader) error {
	switch to := res.Header.Get("Location"); {
	case res.StatusCode == http.StatusNotFound:
		return fs.ErrNotExist
	case res.StatusCode == http.StatusForbidden:
		return errForbidden
	case res.StatusCode/100 == 3 && to != "":
		to, _, _ = strings.Cut(outbound.Shown(to), "?") // a query may hold a token
		return fmt.Errorf("the server answered with status %d, a redirect to %.200q: redirects are not followed, "+
			"so use the final address directly",
			res.StatusCode, to)
	case res.StatusCode != http.StatusOK:
		return fmt.Errorf("status %d", res.StatusCode)
	}
	start, err := body.Peek(64)
	if err != nil && err != io.EOF {
		return err
	}
	start = bytes.TrimLeft(start, "\ufeff \t\r\n")
	html := wire.IsMediaType(res.Header.Get("Content-Type"), "text/html")
	if bytes.HasPrefix(start, []byte("<")) || html && !bytes.HasPrefix(start, []byte("{")) {
		return errPage
	}
	return nil
}

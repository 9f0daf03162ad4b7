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

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry/wire"
)

// SourceAt returns the Source at urlOrDir, which is an http or https URL, or otherwise a directory. Redirects are not
// followed. Credentials in the URL are sent as Basic authentication, and never appear in errors.
func SourceAt(urlOrDir string, transport http.RoundTripper) Source {
	if strings.HasPrefix(urlOrDir, "http://") || strings.HasPrefix(urlOrDir, "https://") {
		return httpSource{strings.TrimSuffix(urlOrDir, "/"), transport}
	}
	return Dir(urlOrDir)
}

// httpSource fetches the files of the root zone, the signed list of all registries, from a web server.
type httpSource struct {
	url       string
	transport http.RoundTripper
}

func (w httpSource) String() string { return outbound.RedactURL(w.url) }

// Errors for the responses that some hosts send instead of 404 when a file is missing.
var (
	errForbidden = fmt.Errorf("%w: the host lacks the file, or does not let everybody read it", cause.FromHTTPStatus(http.StatusForbidden))
	errPage      = cause.WebPage.Attach(errors.New("the host or a proxy has answered with a page of its own instead of the file"))
)

// isAbsent reports whether err suggests that a file does not exist. A client finds the zone's newest root by requesting
// successive versions until one is missing, so a missing file is normal. For a missing file, a storage bucket that forbids
// listing responds with 403, and the host of a single-page application serves its index page. Treating these responses as "not
// found" adds no risk, because a malicious source could just as well respond with 404.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, errForbidden) || errors.Is(err, errPage)
}

func (w httpSource) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url+"/"+name, nil)
	if err != nil { // do not return err, because its text may quote part of the password
		return nil, errors.New("the URL is malformed: percent-encode special characters")
	}
	outbound.SetBasicAuthFromURL(req)
	if name == TimestampFile { // the only file whose content changes under the same name
		req.Header.Set("Cache-Control", "no-cache")
	}

	res, err := w.transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}

	body := bufio.NewReader(res.Body)
	if err := checkResponse(res, body); err != nil {
		if name == TimestampFile || errors.Is(err, errPage) { // this host does not serve the zone
			outbound.MarkResponseFromWrongServer(res)
		}
		res.Body.Close()
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{body, res.Body}, nil
}

// checkResponse returns nil if a response could be a file of the zone. It detects an HTML page mainly by the first bytes of the
// body, because many hosts serve JSON files with a wrong media type.
func checkResponse(res *http.Response, body *bufio.Reader) error {
	switch to := res.Header.Get("Location"); {
	case res.StatusCode == http.StatusNotFound:
		return fs.ErrNotExist
	case res.StatusCode == http.StatusForbidden:
		return errForbidden
	case res.StatusCode/100 == 3 && to != "":
		to, _, _ = strings.Cut(outbound.RedactURL(to), "?") // drop the query, which may contain a token
		return cause.Redirect.Attach(fmt.Errorf("the server answered with status %d, a redirect to %.200q: "+
			"redirects are not followed, so use the final address directly", res.StatusCode, to))
	case res.StatusCode != http.StatusOK:
		return cause.FromHTTPStatus(res.StatusCode).Attach(fmt.Errorf("status %d", res.StatusCode))
	}

	start, err := body.Peek(64)
	if err != nil && err != io.EOF {
		return err
	}

	start = bytes.TrimLeft(start, "\ufeff \t\r\n") // a byte order mark and whitespace
	labelledHTML := wire.IsMediaType(res.Header.Get("Content-Type"), "text/html")
	looksLikeHTML := bytes.HasPrefix(start, []byte("<"))
	looksLikeJSON := bytes.HasPrefix(start, []byte("{"))
	if looksLikeHTML || labelledHTML && !looksLikeJSON {
		return errPage
	}
	return nil
}

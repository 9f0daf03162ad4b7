package s3

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
)

// maxErrorDocument is the maximum number of bytes read from a 404's body.
const maxErrorDocument = 64 << 10

var errForeignNotFound = errors.New("the response is a 404 without an S3 error document, as from a proxy that has lost its route " +
	"to the bucket's server, or from a wrong endpoint")

// notFoundCheckTransport detects a 404 that does not come from an S3 server, and returns an error for which IsUnavailable is
// true. Without this check, minio-go would report the 404 as NoSuchKey, and callers would conclude that an intact object is gone.
type notFoundCheckTransport struct{ next http.RoundTripper }

func (t notFoundCheckTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	// A response to HEAD has no body to check.
	if err != nil || response.StatusCode != http.StatusNotFound || r.Method == http.MethodHead {
		return response, err
	}

	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxErrorDocument))
	if err != nil {
		return nil, err
	}

	var document struct {
		XMLName xml.Name `xml:"Error"`
		Code    string
	}
	if xml.Unmarshal(body, &document) != nil || document.Code == "" {
		return nil, errForeignNotFound
	}

	checked := *response
	checked.Body = io.NopCloser(bytes.NewReader(body))
	return &checked, nil
}

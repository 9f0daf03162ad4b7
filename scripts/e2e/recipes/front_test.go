//go:build e2e

package recipes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// front is a reverse proxy that makes a real gate misbehave.
type front struct {
	*httptest.Server
	failResumes  atomic.Bool // if set, token requests for grants fail
	hideReceipts atomic.Bool
	forged       atomic.Pointer[[]grant.Name] // each page of the grant feed reports these grants as revoked
}

func startFront(t *testing.T, gateAddress string) *front {
	f := &front{}
	f.setForged()
	gate := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: gateAddress})
	gate.ModifyResponse = f.editFeed
	gate.ErrorLog = log.New(io.Discard, "", 0)

	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || f.failResumes.Load() && bytes.Contains(body, []byte("scope=grant%3A")) {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		gate.ServeHTTP(w, r)
	}))
	t.Cleanup(f.Close)
	return f
}

func (f *front) setForged(names ...grant.Name) { f.forged.Store(&names) }

func (f *front) editFeed(response *http.Response) error {
	if response.StatusCode != http.StatusOK || !strings.HasSuffix(response.Request.URL.Path, "/dcann/news") {
		return nil
	}
	defer response.Body.Close()

	var page map[string]any
	if err := json.NewDecoder(response.Body).Decode(&page); err != nil {
		return err
	}
	receipts, _ := page["receipts"].([]any)
	if f.hideReceipts.Load() {
		receipts = nil
	}
	for _, name := range *f.forged.Load() {
		claims := jws.EncodeBase64(fmt.Appendf(nil, `{"event":"revoked","grant":%q}`, name))
		receipts = append(receipts, map[string]string{"receipt": "e30." + claims + ".AAAA"})
	}
	page["receipts"] = receipts

	text, err := json.Marshal(page)
	response.Body = io.NopCloser(bytes.NewReader(text))
	response.Header.Del("Content-Length")
	return err
}

package storagetest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
)

// S3FaultProxy is a reverse proxy in front of an S3 server. It injects faults, to imitate other S3 services. It is safe for
// concurrent use.
type S3FaultProxy struct {
	URL   string
	fault atomic.Pointer[S3FaultHandler]
}

// S3FaultHandler handles a request in place of the S3 server. It may call next to forward the request to the server.
type S3FaultHandler func(w http.ResponseWriter, r *http.Request, next http.Handler)

// NewS3FaultProxy starts a proxy for the S3 server at endpoint, initially without a fault.
func NewS3FaultProxy(t testing.TB, endpoint string) *S3FaultProxy {
	target, err := url.Parse(endpoint)
	Must(t, err)
	next := httputil.NewSingleHostReverseProxy(target)

	p := new(S3FaultProxy)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fault := p.fault.Load(); fault != nil {
			(*fault)(w, r, next)
			return
		}
		next.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)

	p.URL = server.URL
	return p
}

// SetFault replaces the proxy's fault.
func (p *S3FaultProxy) SetFault(fault S3FaultHandler) { p.fault.Store(&fault) }

// ClearFault makes the proxy forward all requests unchanged again.
func (p *S3FaultProxy) ClearFault() { p.fault.Store(nil) }

// WriteS3Error writes an error response in S3's XML format.
func WriteS3Error(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

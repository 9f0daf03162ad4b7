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

// Proxy stands before an S3 server, and adds the faults of other services. It is safe for concurrent use.
type Proxy struct {
	URL   string
	fault atomic.Pointer[Fault]
}

// Fault answers a request. It may pass the request on to the server, which is next.
type Fault func(w http.ResponseWriter, r *http.Request, next http.Handler)

// NewProxy starts a proxy without a fault.
func NewProxy(t testing.TB, endpoint string) *Proxy {
	target, err := url.Parse(endpoint)
	Must(t, err)
	next := httputil.NewSingleHostReverseProxy(target)

	p := new(Proxy)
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

// Inject replaces the proxy's fault.
func (p *Proxy) Inject(fault Fault) { p.fault.Store(&fault) }

// Heal removes the proxy's fault.
func (p *Proxy) Heal() { p.fault.Store(nil) }

// Refuse answers with an error of S3.
func Refuse(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

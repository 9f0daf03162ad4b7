package clitest

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"

	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// An interceptor handles a request in place of a server. It may pass the request on to backend.
type interceptor = func(w http.ResponseWriter, r *http.Request, backend http.Handler)

// badGateway responds like a proxy whose backend is down.
func badGateway(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
	w.WriteHeader(http.StatusBadGateway)
}

// badGatewayAt responds with 502 to requests that have the given method and a path that begins with route.
func badGatewayAt(method, route string) interceptor {
	return func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method == method && strings.HasPrefix(r.URL.Path, "/"+route) {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	}
}

// dropRequest aborts a write request before it reaches the registry.
func dropRequest(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) }

// dropResponse lets a write reach the registry, but drops the response.
func dropResponse(w http.ResponseWriter, r *http.Request, backend http.Handler) {
	if strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) { // this POST only reads
		backend.ServeHTTP(w, r)
		return
	}
	backend.ServeHTTP(httptest.NewRecorder(), r)
	panic(http.ErrAbortHandler)
}

// dropEachResponseOnce forwards every write, but replaces the response to its first attempt with a 502.
func dropEachResponseOnce() interceptor {
	var seen sync.Map
	return func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		reads := r.Method == http.MethodGet || strings.HasSuffix(r.URL.Path, vault.PathToken) ||
			strings.HasSuffix(r.URL.Path, wire.SuffixPrivate)

		// Attempts are matched by method and path. A write that carries a disclosure, and so has a large body, counts separately.
		step := r.Method + r.URL.Path
		if r.ContentLength > 100 {
			step += " with a disclosure"
		}

		if _, again := seen.LoadOrStore(step, true); again || reads {
			backend.ServeHTTP(w, r)
			return
		}
		backend.ServeHTTP(httptest.NewRecorder(), r)
		w.WriteHeader(http.StatusBadGateway)
	}
}

// rewriteResponses applies the "change" function to the body of each response that a gate sends for the route.
func rewriteResponses(route string, change func(string) string) interceptor {
	return func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.URL.Path != "/"+route {
			backend.ServeHTTP(w, r)
			return
		}
		answer := httptest.NewRecorder()
		backend.ServeHTTP(answer, r)
		sendWithBody(w, answer, []byte(change(answer.Body.String())))
	}
}

// sendWithBody sends the status and headers of a recorded response, with a different body.
func sendWithBody(w http.ResponseWriter, answer *httptest.ResponseRecorder, body []byte) {
	maps.Copy(w.Header(), answer.Header())
	w.Header().Del("Content-Length")
	w.WriteHeader(answer.Code)
	_, _ = w.Write(body)
}

// isDisclosure reports whether r sends a strand's disclosure to a gate. It decides by the body's size, since the tests' file
// uploads are smaller than a disclosure.
func isDisclosure(r *http.Request) bool {
	return r.Method == http.MethodPut && r.ContentLength > 250
}

func isDeposit(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, vault.PathGrants) }

func isDelete(r *http.Request) bool { return r.Method == http.MethodDelete }

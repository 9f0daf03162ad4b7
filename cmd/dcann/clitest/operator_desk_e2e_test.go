//go:build e2e && linux

package clitest

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"
)

// The applicants' site listens on port 443 in the test's own network namespace, with a certificate for private.example.
func TestClerkPageVerifiesDomainOverHTTPS(t *testing.T) {
	t.Parallel()
	if !runInNetworkNamespace(t, "127.0.0.1 localhost private.example uncertified.example\n") {
		return
	}

	a := newApplicants(t)
	listed := a.apply("Evergreen", "--domain", "private.example")
	uncertified := a.apply("Falcon", "--domain", "uncertified.example")
	var redirects atomic.Bool
	startThirdPartySite(t, a.file("ca.pem"), func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/.well-known/dcann-organisation":
			t.Errorf("the site is asked for %s", r.URL)
		case redirects.Load():
			http.Redirect(w, r, "/elsewhere", http.StatusFound)
		default:
			_, _ = io.WriteString(w, *a.domainFile.Load())
		}
	})
	desk := func(name string, flags ...string) string {
		link, _ := startClerkPage(t, a.registryProxy.URL, a.file(name), freeAddress(t), flags...)
		return link
	}
	check := func(link, id string, want ...string) {
		t.Helper()
		page := browse(t, link+"application?check&id="+id, nil, http.StatusOK, "")
		commandResult{t: t, stdout: page}.expect(0, want...)
	}

	check(desk("guarded", "--ca", a.file("ca.pem")), listed, "Domain unreachable", "--allow-private")
	check(desk("untrusting", "--allow-private"), listed, "Domain not confirmed", "unknown authority")

	link := desk("desk", "--allow-private", "--ca", a.file("ca.pem"))
	check(link, listed, "Domain confirmed", "mailto:anna@firm.example", "!Warnings")
	check(link, uncertified, "Domain not confirmed", "certificate is valid for")

	redirects.Store(true)
	check(link, listed, "Domain not confirmed", "without a redirect")
	redirects.Store(false)
	a.domainFile.Store(&uncertified)
	check(link, listed, "Domain not confirmed", "does not list")
}

package clitest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// outageList holds input lists for "dcann resolve". Country xz has 60 passports, and country xa never responds.
type outageList struct {
	flags []string
	// These lists have one ID per line. The list "own" has xz's passports, and "mixed" also has 60 passports from xa.
	own, mixed string
	abroad     string // xz's passports, mixed with 60 more passports that use a provider in xa
}

// newOutageList starts the nodes of both countries. The "fault" callback receives each request to xz, with the request's sequence
// number. The callback returns true if it has handled the request.
func newOutageList(t *testing.T, fault func(n int64, w http.ResponseWriter, r *http.Request) bool) (l outageList) {
	home := rogue.New()
	foreign := rogue.NewForCountry("xa")
	for i := range 60 {
		id := home.AddCustomer(home)
		l.own += fmt.Sprintln(id)
		l.abroad += fmt.Sprintf("%s\n%s\n", id, home.AddCustomer(foreign))
		l.mixed += fmt.Sprintf("%s\n%s\n", id, registry.NewID("xa", registry.OpIDOf([32]byte{byte(i)})))
	}

	view := home.SealAndSnapshot()
	var requests atomic.Int64
	node := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(100 * time.Millisecond)
		if !fault(requests.Add(1), w, r) {
			view.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(node.Close)
	dead := newServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { neverRespond(r) }))
	t.Cleanup(dead.Close)

	trust := t.TempDir() + "/trust.txt"
	deadURL := strings.Replace(dead.URL, "//", "//user:secret@", 1)
	text := fmt.Appendf(nil, "log %s %s\nlog %s %s\nquorum none\n", home.VerifierKey(), node.URL, foreign.VerifierKey(), deadURL)
	rogue.Must(0, os.WriteFile(trust, text, 0o600))
	l.flags = []string{"resolve", "--trust", trust, "-o", "csv", "-"}
	return l
}

func neverRespond(r *http.Request) bool {
	io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	return true
}

// The method "want" runs "dcann resolve" on a list. It checks the exit code, the number of resolved rows and the elapsed time.
func (l outageList) want(t *testing.T, list string, code, rows int, limit time.Duration, flags ...string) {
	t.Helper()
	var out, messages bytes.Buffer
	began := time.Now()
	got := run(t.Context(), slices.Concat(l.flags, flags), strings.NewReader(list), &out, &messages, nil)

	resolved := strings.Count(out.String(), "https://vault.example/")
	if took := time.Since(began); got != code || resolved != rows || took > limit {
		t.Errorf("%q: got exit code %d and %d rows after %s, want %d and %d within %s\n%s", flags, got, resolved, took, code, rows, limit, &messages)
	}
	if strings.Contains(out.String()+messages.String(), "secret") {
		t.Errorf("%q: the output has a URL's password", flags)
	}
}

// In each case, the node never responds to one request. That is either request 1, which waits for the next checkpoint, or request
// 3.
func TestBulkResolveSurvivesLostRequest(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		for _, lost := range []int64{1, 3} {
			l := newOutageList(t, func(n int64, _ http.ResponseWriter, r *http.Request) bool { return n == lost && neverRespond(r) })
			l.want(t, l.own, 0, 60, 6*time.Second)
		}
	})
}

func TestBulkResolveSurvivesShortOutage(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		for _, keepGoing := range []string{"--keep-going=false", "--keep-going"} {
			end := time.Now().Add(9 * time.Second)
			l := newOutageList(t, func(n int64, w http.ResponseWriter, _ *http.Request) bool {
				down := n > 2 && time.Now().Before(end)
				if down {
					w.WriteHeader(http.StatusBadGateway)
				}
				return down
			})
			l.want(t, l.own, 0, 60, 15*time.Second, "--retry", "10s", keepGoing)
		}
	})
}

func TestBulkResolveWaitsOnlyOnceForUnreachableCountry(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		l := newOutageList(t, func(int64, http.ResponseWriter, *http.Request) bool { return false })
		l.want(t, l.mixed, program.ExitUnavailable, 60, 50*time.Second, "--keep-going", "--timeout", "5s", "--retry", "20s")
		l.want(t, l.abroad, 0, 60, 50*time.Second, "--keep-going")

		// Without --keep-going, the command gives up after 40 s: 10 s for xa's next checkpoint, and 30 s for one request's
		// timeout.
		l.want(t, l.mixed, program.ExitUnavailable, 1, 41*time.Second)
	})
}

package gate_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/gate"
)

// auditedWay is the way from a gate to the registry. It adds an auditor's cosignature to each bundle. Once it has a
// fault, that answers for one record instead.
type auditedWay struct {
	auditor *witness.Cosigner
	next    http.RoundTripper

	mu     sync.Mutex
	last   map[string][]byte // by path: the newest cosigned bundle
	record registry.ID
	fault  wayFault
}

// wayFault is given the registry's present bundle without a cosignature, and the last one that had one.
type wayFault func(w http.ResponseWriter, present, last []byte)

func (a *auditedWay) fail(record registry.ID, fault wayFault) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.record, a.fault = record, fault
}

func (a *auditedWay) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := a.next.RoundTrip(r)
	if err != nil || !strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
		return answer, err
	}
	defer answer.Body.Close()
	present, out := must(io.ReadAll(answer.Body)), httptest.NewRecorder()
	out.Header().Set("Content-Type", wire.TypeJSON)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fault != nil && strings.Contains(r.URL.Path, string(a.record)) {
		a.fault(out, present, a.last[r.URL.Path])
		return out.Result(), nil
	}
	b := must(proof.ParseBundle(present))
	b.Log += must(a.auditor.Cosign(must(b.Checkpoint()).Note, b.Seal.Time.Time()))
	a.last[r.URL.Path] = b.JSON()
	_, _ = out.Write(b.JSON())
	return out.Result(), nil
}

func auditedScene(t *testing.T) (*scene, *auditedWay) {
	way := &auditedWay{auditor: must(witness.NewCosigner("auditor.example", testkit.Key())), last: map[string][]byte{}}
	return newScene(t, func(c *gate.Config) {
		home := must(c.Trust.Registry(t.Context(), rogue.Country))
		file := "log " + home.Signers.Logs()[0].Keys[0] + "\nwitness auditor " + way.auditor.Key() + "\nquorum auditor\n"
		way.next = c.Resolver.Transport
		c.Trust, c.Resolver.Transport = must(resolver.Pinned([]byte(file), home.Nodes...)), way
	}), way
}

// Anything new needs a proof of the last 5 minutes, reading under a grant one of the last hour, and revoking one of
// the last day.
func TestWhatAGateAllowsDuringAnOutage(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]wayFault{
		"the auditor is away": func(w http.ResponseWriter, present, _ []byte) { _, _ = w.Write(present) },
		"only old proofs":     func(w http.ResponseWriter, _, last []byte) { _, _ = w.Write(last) },
		"the country is down": func(w http.ResponseWriter, _, _ []byte) { gatetest.Down(w, nil) },
		"a proxy's page":      func(w http.ResponseWriter, _, _ []byte) { http.Error(w, "blocked", http.StatusForbidden) },
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s, way := auditedScene(t)
				deposit := func(nonce string) (*grant.Grant, error) {
					c := s.draft()
					c.Nonce = nonce
					g := must(c.Sign(s.alice.Grant))
					return g, second(s.holder().Deposit(s.Context(), g))
				}
				read, early, late := must(deposit("read")), must(deposit("early")), must(deposit("late"))
				way.fail(s.alice.ID, fault)

				s.Pass(3 * time.Minute)
				s.is("", s.read(s.holder()))
				s.is("", second(deposit("after 3 minutes")))

				s.Pass(3 * time.Minute)
				s.is(grant.CountryUnreachable, s.read(s.holder()))
				s.is(grant.CountryUnreachable, second(deposit("after 6 minutes")))
				s.is(grant.CountryUnreachable, second(s.holder().Place(s.Context(), "another", "")))
				s.is("", s.read(s.under(read)))

				s.Pass(50 * time.Minute)
				s.is("", s.read(s.under(read)))

				s.Pass(10 * time.Minute)
				s.is(grant.CountryUnreachable, s.read(s.under(read)))
				s.Pass(22 * time.Hour)
				s.is("", second(s.holder().Revoke(s.Context(), early.Name)))

				s.Pass(2 * time.Hour)
				s.is(grant.CountryUnreachable, second(s.holder().Revoke(s.Context(), late.Name)))

				way.fail("", nil)
				s.Pass(6 * time.Minute) // the longest pause between tries
				s.is("", s.read(s.under(read)))
			})
		})
	}
}

func TestAFalseBundleEndsReadingAtOnceAlsoWithoutAnAuditor(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, way := auditedScene(t)
		g := s.give(nil)
		way.fail(s.alice.ID, func(w http.ResponseWriter, present, _ []byte) {
			_, _ = w.Write(bytes.Replace(present, []byte(`"jws":"e`), []byte(`"jws":"f`), 1))
		})
		s.Refresh()
		s.is(grant.Unverifiable, s.read(s.under(g)))
		s.is("", second(s.holder().Revoke(s.Context(), g.Name)))
	})
}

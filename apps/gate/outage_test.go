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

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// auditedTransport connects a gate to the registry, and adds an auditor's cosignature to each bundle (the proof of a record).
// Call its fail method to make a transportFault write the responses for one record.
type auditedTransport struct {
	auditor *witness.Cosigner
	next    http.RoundTripper

	mu     sync.Mutex
	last   map[string][]byte // the newest cosigned bundle for each path
	record registry.ID
	fault  transportFault
}

// A transportFault writes a faulty response. The argument "present" is the registry's current bundle, without a cosignature. The
// argument "last" is the most recent cosigned bundle.
type transportFault func(w http.ResponseWriter, present, last []byte)

func (a *auditedTransport) fail(record registry.ID, fault transportFault) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.record = record
	a.fault = fault
}

func (a *auditedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := a.next.RoundTrip(r)
	if err != nil || !strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
		return answer, err
	}
	defer answer.Body.Close()
	present := must(io.ReadAll(answer.Body))
	out := httptest.NewRecorder()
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

// auditedScene returns a scene whose gate requires the auditor's cosignature.
func auditedScene(t *testing.T) (*scene, *auditedTransport) {
	transport := &auditedTransport{auditor: must(witness.NewCosigner("auditor.example", testkit.Key())), last: map[string][]byte{}}
	return newScene(t, func(c *gate.Config) {
		home := must(c.Trust.Registry(t.Context(), rogue.DefaultCountry))
		file := "log " + home.Signers.Logs()[0].Keys[0] + "\nwitness auditor " + transport.auditor.Key() + "\nquorum auditor\n"
		transport.next = c.Resolver.Transport
		c.Trust = must(resolver.Pinned([]byte(file), home.Nodes...))
		c.Resolver.Transport = transport
	}), transport
}

// During a registry outage, the gate relies on its last proof of a record. That proof may be up to 5 minutes old for creating
// anything, an hour old for reading under a grant, and a day old for revoking.
func TestRegistryOutageRestrictsAccessInStages(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]transportFault{
		"the auditor is away": func(w http.ResponseWriter, present, _ []byte) { _, _ = w.Write(present) },
		"only old proofs":     func(w http.ResponseWriter, _, last []byte) { _, _ = w.Write(last) },
		"the country is down": func(w http.ResponseWriter, _, _ []byte) { gatetest.RespondUnavailable(w, nil) },
		"a proxy's page":      func(w http.ResponseWriter, _, _ []byte) { http.Error(w, "blocked", http.StatusForbidden) },
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s, transport := auditedScene(t)
				deposit := func(nonce string) (*grant.Grant, error) {
					c := s.draft()
					c.Nonce = nonce
					g := must(c.Sign(s.alice.Grant))
					return g, errOf(s.holder().Deposit(s.Context(), g))
				}

				read := must(deposit("read"))
				early := must(deposit("early"))
				late := must(deposit("late"))
				transport.fail(s.alice.ID, fault)

				// After 3 minutes, everything works.
				s.AdvanceClock(3 * time.Minute)
				s.noError(s.read(s.holder()))
				s.noError(errOf(deposit("after 3 minutes")))

				// From 6 minutes into the outage until one hour, existing grants can still be used.
				s.AdvanceClock(3 * time.Minute)
				s.wantReason(grant.CountryUnreachable, s.read(s.holder()))
				s.wantReason(grant.CountryUnreachable, errOf(deposit("after 6 minutes")))
				s.wantReason(grant.CountryUnreachable, errOf(s.holder().Place(s.Context(), "another", "")))
				s.noError(s.read(s.shopSession(read)))

				s.AdvanceClock(50 * time.Minute)
				s.noError(s.read(s.shopSession(read)))

				// After an hour, the holder can only revoke.
				s.AdvanceClock(10 * time.Minute)
				s.wantReason(grant.CountryUnreachable, s.read(s.shopSession(read)))
				s.AdvanceClock(22 * time.Hour)
				s.noError(errOf(s.holder().Revoke(s.Context(), early.Name)))

				// After a day, revoking fails too.
				s.AdvanceClock(2 * time.Hour)
				s.wantReason(grant.CountryUnreachable, errOf(s.holder().Revoke(s.Context(), late.Name)))

				transport.fail("", nil)
				s.AdvanceClock(6 * time.Minute) // the gate's maximum backoff between lookups
				s.noError(s.read(s.shopSession(read)))
			})
		})
	}
}

// A forged proof is not treated as an outage: reads stop at once instead of after an hour. The holder can still revoke.
func TestForgedProofIsNotTreatedAsOutage(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, transport := auditedScene(t)
		g := s.giveGrant(nil)
		transport.fail(s.alice.ID, func(w http.ResponseWriter, present, _ []byte) {
			_, _ = w.Write(bytes.Replace(present, []byte(`"jws":"e`), []byte(`"jws":"f`), 1))
		})
		s.ExpireCaches()
		s.wantReason(grant.Unverifiable, s.read(s.shopSession(g)))
		s.noError(errOf(s.holder().Revoke(s.Context(), g.Name)))
	})
}

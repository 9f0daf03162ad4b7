package clitest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// This file uses these helpers:
//   - addHolder creates a holder with "shoes" in purchases/2026.json.
//   - approve gives Corner Shop a grant to read that file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.

// A revocation must work however wrong the holder's clock is. A sign-in works if the clock is less than five minutes off, and
// otherwise fails with an error that names the offset.
func TestLargeClockOffsetBlocksSignInButNotRevocation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		for _, clock := range wrongClocks {
			p.clockOffset = 0
			g := d.approve(p)

			// Remove the cached proof of the vault. The wallet must not save a new proof unless its clock is nearly right.
			d.check(os.Remove(p.proofPath(v.id)))

			p.clockOffset = clock.offset
			correctable := clock.offset.Abs() < 5*time.Minute
			signIn := d.signInAction(p)
			if !correctable {
				p.expectExit(program.ExitRefused, clock.words, signIn.args...)
			} else if !signIn.tookEffect(p.mustRun(signIn.args...), "") {
				t.Errorf("%s: the shop refuses the sign-in: expected it to be accepted", clock.words)
			}

			p.mustRun("grant", "revoke", "Corner Shop")
			d.expectShopReads(g, "revoked")
			if saved := textOf(p.proofPath(v.id)) != ""; saved != correctable {
				t.Errorf("%s: the vault's proof is saved: %t: expected %t", clock.words, saved, correctable)
			}
		}
	})
}

// A fast clock can make a grant seem expired. Even then, the wallet must not report the grant as revoked until the gate confirms
// the revocation.
func TestRevocationWithWrongClockNeedsGateConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		g := d.approve(p)
		p.clockOffset = 400 * 24 * time.Hour // the grant seems to have expired

		v.intercept(badGateway)
		p.expectExit(program.ExitUnavailable, "NOT revoked", "grant", "revoke", "Corner Shop")
		v.intercept(nil) // back to normal service

		// Even with a wrong clock, the wallet verifies the vault's proof: with another registry's trust file, nothing is revoked.
		other, _ := devNode(t)
		foreign := p.writeFile("foreign.txt", newPerson(t, other).mustRun("trust")+"\n")
		p.expectExit(program.ExitRefused, "trust file", "grant", "revoke", "--trust", foreign, "Corner Shop")
		d.expectShopReads(g, "shoes")

		p.mustRun("grant", "revoke", "Corner Shop")
		d.expectShopReads(g, "revoked")
	})
}

// A fast clock makes a live grant seem expired. An offline revocation must queue that grant too.
func TestOfflineRevocationIncludesGrantsThatSeemExpired(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)

		var offline atomic.Bool
		line := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if offline.Load() {
				panic(http.ErrAbortHandler)
			}
			p.registryProxy.Config.Handler.ServeHTTP(w, r)
		}))
		defer line.Close()
		p.env = []string{"DCANN_REGISTRY=" + line.URL, "DCANN_TRUST=" + p.writeFile("trust.txt", p.mustRun("trust")+"\n")}

		short := d.approve(p, "--days", "1")
		long := d.approve(p)
		time.Sleep(time.Minute)
		p.mustRun("passport", "check") // saves the proof that the wallet uses while offline

		// By this clock, the one-day grant has expired. The registry and the vault are unreachable.
		p.clockOffset = 3 * 24 * time.Hour
		offline.Store(true)
		v.intercept(badGateway)
		p.expectExit(program.ExitUnavailable, string(short.name)+" is NOT revoked", "grant", "revoke", "Corner Shop")

		// Back online, the next command sends both revocations.
		p.clockOffset = 0
		offline.Store(false)
		v.intercept(nil)
		p.mustRun("grant", "list")
		d.expectShopReads(short, "revoked")
		d.expectShopReads(long, "revoked")
	})
}

// replayingRegistry starts a proxy for the registry that replays the first proof of each record forever. It backdates the Date
// header of every response by the given duration.
func (d *deployment) replayingRegistry(behind time.Duration) (address string) {
	to, err := url.Parse(d.address)
	d.check(err)
	backend := httputil.NewSingleHostReverseProxy(to)

	var proofs sync.Map
	server := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := httptest.NewRecorder()
		backend.ServeHTTP(answer, r)
		if strings.HasSuffix(r.URL.Path, "/bundle") {
			first, _ := proofs.LoadOrStore(r.URL.Path, answer)
			answer = first.(*httptest.ResponseRecorder)
		}
		answer.Header().Set("Date", time.Now().Add(-behind).UTC().Format(http.TimeFormat))
		sendWithBody(w, answer, answer.Body.Bytes())
	}))
	d.t.Cleanup(server.Close)
	return server.URL
}

// A registry must not be able to pass off an old proof as fresh by sending an old Date header.
func TestBackdatedResponseDoesNotMakeStaleProofFresh(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const age = 6 * time.Minute // a proof is valid for five minutes
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		g := d.approve(p)

		// If the proof is fresh, a sign-in succeeds even though the Date header is two hours old.
		signIn := d.signInAction(p)
		if !signIn.tookEffect(p.mustRun(append(signIn.args, "--registry", d.replayingRegistry(2*time.Hour))...), "") {
			t.Error("a proxy's wrong Date has spoilt the sign-in")
		}

		// Both proxies record a proof now, and replay it once it is stale.
		lagging := d.replayingRegistry(0)
		backdating := d.replayingRegistry(age)
		for _, address := range []string{lagging, backdating} {
			p.expectStdout("shoes", "vault", "get", "purchases/2026.json", "--registry", address)
		}
		time.Sleep(age)

		for _, address := range []string{lagging, backdating} {
			code, _, stderr := p.run(t.Context(), "vault", "get", "purchases/2026.json", "--registry", address)
			refused := code == program.ExitRefused && strings.Contains(stderr, " old: ")
			if !refused || strings.Contains(stderr, "clock") != (address == backdating) {
				t.Errorf("backdated: %t: exit code %d, %s: expected a refusal of the old proof, which names the clock only if backdated",
					address == backdating, code, stderr)
			}
		}

		// A revocation is still sent, although the proof is stale.
		p.expectExit(program.ExitUnavailable, "may be missing", "grant", "revoke", "Corner Shop", "--registry", lagging)
		d.expectShopReads(g, "revoked")
	})
}

package resolver

import (
	"errors"
	"net/http"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// The fixture trusts only country xz, whose registry has the passport Alice and her provider Vault. rogue.New().Alice is
// a passport that this registry does not have.
func TestEachFailureHasItsErrorKind(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.wantError("did:web:example.org", Invalid, "did:dcann")
		f.wantError(registry.ID(strings.Replace(string(f.Alice), ":xz:", ":xa:", 1)), Untrusted, "country xa")
		if e := f.wantError(rogue.New().Alice, Absent, "does not exist"); e.Result.Proof.Origin != f.Origin {
			f.Errorf("absent record: got the proof %+v, want one from %s", e.Result.Proof, f.Origin)
		}

		// An outdated proof.
		f.advance(proof.MaxAge + time.Second)
		f.wantError(f.Alice, Stale, "old")

		// A deactivated passport.
		f.DeactivateAlice()
		f.publish()
		if e := f.wantError(f.Alice, Gone, "deactivated"); len(e.Result.Keys()) > 0 || e.Result.Seq != 1 {
			f.Errorf("deactivated passport: got %+v, want seq 1 without keys", e.Result)
		}

		// An erased passport, and one that has moved away.
		f.advance(73 * time.Hour)
		f.EraseAlice()
		moved := rogue.New().Alice
		f.AppendLeaf(merkle.TypeMoved, merkle.RecordKey(string(moved)), 0, "")
		f.publish()
		f.wantError(f.Alice, Gone, "erased")
		f.wantError(moved, Unverifiable, "another country") // the node names no destination

		// Even during an outage, the resolver still reports the erasure.
		f.node.Close()
		f.wantError(f.Alice, Gone, "erased")
		f.wantError(f.Vault, Unreachable, "did not answer")
	})
}

func TestCacheHonoursRefreshAndMaxAge(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		cold := f.mustResolve(f.Alice)
		requests := f.node.Requests.Load()
		f.restart()
		if warm := f.mustResolve(f.Alice); !reflect.DeepEqual(cold, warm) || f.node.Requests.Load() != requests {
			f.Errorf("from the cache: %+v, want %+v without a request", warm, cold)
		}

		// A change shows only after the refresh interval.
		f.SetVaultEndpoint("https://new.example/")
		f.publish()
		f.wantEndpoint(endpoint)
		f.advance(DefaultRefresh)
		f.wantEndpoint("https://new.example/s/8f3c/")

		// During an outage, the answer is served until MaxAge.
		f.node.RejectAllRequests(registry.Unavailable)
		f.advance(DefaultRefresh)
		f.mustResolve(f.Alice)
		f.advance(proof.MaxAge - 2*DefaultRefresh + time.Second)
		f.wantError(f.Alice, Unreachable, "")

		// The caller can lower MaxAge.
		f.options.MaxAge = 30 * time.Second
		f.restart()
		f.publish()
		f.mustResolve(f.Alice)
		f.advance(31 * time.Second)
		f.wantError(f.Alice, Stale, "from the last 30s")
	})
}

// After each of these events, the cached answer must not be served, not even during an outage.
func TestInvalidatedAnswerIsNotServedDuringOutage(t *testing.T) {
	for name, learn := range map[string]func(*fixture){
		"a wrong answer": func(f *fixture) {
			f.advance(DefaultRefresh)
			f.node.SetHandler(respondWith(wire.TypeJSON, `{"v":1}`))
			f.wantError(f.Alice, Unverifiable, "")
		},
		"a withdrawal that another process has proved": func(f *fixture) {
			first := f.resolver
			f.options.Refresh = -1
			f.restart()
			f.SetStrandAccepted(false)
			f.publish()
			f.mustResolve(f.Alice)
			f.resolver = first
		},
		"another trust file": func(f *fixture) { f.addWitness("one") },
		"a fork": func(f *fixture) {
			f.TimelineNumber++
			f.publish()
			f.wantError(f.Vault, Unverifiable, "old origin")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(f *fixture) {
				f.wantEndpoint(endpoint)
				learn(f)
				f.node.Close()
				f.wantError(f.Alice, Unreachable, "")
			})
		})
	}
}

// After a provider has changed, the resolver sends one request, for only the new part of the provider's history.
func TestProviderHistoryIsFetchedIncrementally(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		f.wantEndpoint(endpoint)
		f.SetVaultEndpoint("https://new.example/")
		v := f.SealAndSnapshot()
		queries := make(chan string, 10)

		f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, string(f.Vault)) {
				queries <- r.URL.RawQuery
			}
			v.ServeHTTP(out, r)
		})

		for range 2 {
			f.advance(DefaultRefresh)
			f.wantEndpoint("https://new.example/s/8f3c/")
		}

		// The first lookup cached one policy and three of the provider's entries. The last of those entries is requested again.
		const want = "from=2&policy_from=1"
		if got := <-queries; got != want || len(queries) > 0 {
			f.Errorf("requests for the provider: got %q and %d more, want only %q", got, len(queries), want)
		}
	})
}

// Each bad response must fail the lookup with the given error kind and text.
func TestBadResponseIsNotEvidenceAgainstLog(t *testing.T) {
	t.Parallel()

	// The function endless makes the node repeat a part of a body forever.
	endless := func(part string, pause time.Duration) func(*fixture) {
		return func(f *fixture) {
			f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
				for tick := time.Tick(pause); r.Context().Err() == nil; <-tick {
					respondWith(wire.TypeJSON, part)(out, r)
					out.(http.Flusher).Flush()
				}
			})
		}
	}

	// The function altered makes the node serve a changed bundle of Alice, with this media type.
	altered := func(typ string, alter func(*fixture, *proof.Bundle)) func(*fixture) {
		return func(f *fixture) {
			b := f.SealAndSnapshot().RecordBundle(f.Alice, proof.Query{})
			alter(f, b)
			f.node.SetHandler(respondWith(typ, string(b.JSON())))
		}
	}

	for name, c := range map[string]struct {
		attack func(*fixture)
		kind   Kind
		text   string
	}{
		"slow loris": {
			attack: func(f *fixture) {
				f.options.Timeout = 200 * time.Millisecond
				f.restart()
				endless(" ", 10*time.Millisecond)(f)
			},
			kind: Unreachable,
			text: "timeout",
		},
		"endless body": {attack: endless(strings.Repeat(" ", 1<<16), time.Microsecond), kind: Unverifiable, text: "longer than"},
		"wrong type":   {attack: altered("text/html", func(*fixture, *proof.Bundle) {}), kind: Unreachable, text: "text/html"},
		"a bundle for another subject": {
			attack: altered(wire.TypeJSON, func(f *fixture, b *proof.Bundle) {
				*b = *f.SealAndSnapshot().RecordBundle(f.Vault, proof.Query{})
			}),
			kind: Unverifiable,
			text: "something else",
		},
		"the absence of another subject": {
			attack: altered(wire.TypeJSON, func(f *fixture, b *proof.Bundle) {
				*b = *f.SealAndSnapshot().RecordBundle(rogue.New().Alice, proof.Query{})
				b.Record.ID = f.Alice
			}),
			kind: Unverifiable,
			text: "proof of absence",
		},
		"a checkpoint too long for evidence": {
			attack: altered(wire.TypeJSON, func(_ *fixture, b *proof.Bundle) {
				b.Log += strings.Repeat("— x "+strings.Repeat("A", 50_000)+"\n", 3)
			}),
			kind: Unverifiable,
			text: "expected at most",
		},
		"a page that repeats": {
			attack: altered(wire.TypeJSON,
				func(_ *fixture, b *proof.Bundle) { b.Record.More = true }),
			kind: Unverifiable,
			text: "repeats",
		},
		"a redirect": {
			attack: func(f *fixture) { f.node.SetHandler(http.RedirectHandler("/elsewhere", http.StatusFound)) },
			kind:   Unreachable,
			text:   "302",
		},
		"404 without a proof": {
			attack: func(f *fixture) { f.node.RejectAllRequests(registry.NotFound) },
			kind:   Unverifiable,
			text:   "sent only an error",
		},
		"410 without a proof": {attack: func(f *fixture) { f.node.RejectAllRequests(registry.Gone) }, kind: Unverifiable, text: "sent only an error"},
		"421 without a proof": {
			attack: func(f *fixture) { f.node.RejectAllRequests(registry.Misdirected) },
			kind:   Unverifiable,
			text:   "sent only an error",
		},
		"too many requests": {attack: func(f *fixture) { f.node.RejectAllRequests(registry.Quota) }, kind: Unreachable, text: ""},
		"another key": {
			attack: func(f *fixture) { f.node.SetHandler(rogue.New().SealAndSnapshot()) },
			kind:   Unverifiable,
			text:   "a key of the trust file",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, nil)
			c.attack(f)
			if e := f.wantError(f.Alice, c.kind, c.text); e.Lie != nil {
				t.Errorf("got evidence against the log, want none for a node's fault: %v", e.Lie)
			}
		})
	}
}

// The resolver tries the nodes in turn until one gives a valid proof, and remembers that node.
func TestLookupSucceedsIfOneNodeIsHonest(t *testing.T) {
	withServerOptions(t, func(f *fixture, honest *http.Handler, _ *atomic.Int64) {
		const liar = "http://liar"
		nodes := map[string]http.Handler{
			"liar":   rogue.New().SealAndSnapshot(),
			"honest": *honest,
			"down":   http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(out, registry.Unavailable) }),
		}

		trust := rogue.Must(Pinned([]byte("log "+f.VerifierKey()+"\nquorum none"), liar, "http://down", "http://honest"))
		f.resolver = New(trust, Options{Transport: inProcess(func(r *http.Request) http.Handler { return nodes[r.URL.Host] })})
		defer f.resolver.Close()
		if r := f.mustResolve(f.Alice); len(r.Refused) != 1 || !strings.Contains(r.Refused[0].Error(), liar) {
			f.Errorf("first lookup: Refused = %v, want only %s", r.Refused, liar)
		}
		if r := f.mustResolve(f.Vault); len(r.Refused) > 0 {
			f.Errorf("second lookup: Refused = %v, want the honest node to be asked first", r.Refused)
		}

		time.Sleep(DefaultRefresh)
		delete(nodes, "honest")
		f.wantError(f.Alice, Unverifiable, liar)
	})
}

// The trust file requires two witnesses and the auditor. Each case is an invalid substitute for the second witness's cosignature.
func TestLookupNeedsQuorumOfValidCosignatures(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	one, _ := f.addWitness("one")
	two, _ := f.addWitness("two")
	auditor, _ := f.addWitness("auditor")
	f.trustFile = strings.Replace(f.trustFile, "quorum none",
		"group witnesses 2 one two\ngroup both all witnesses auditor\nquorum both", 1)
	f.restart()
	v := f.SealAndSnapshot()
	by := func(c *witness.Cosigner, later time.Duration) string {
		return rogue.Must(c.Cosign(v.Note, v.Time.Add(later)))
	}

	// The function show serves the checkpoint with two of the three required cosignatures, plus the given signature lines.
	show := func(lines string) {
		shown := v
		shown.Note += by(one, 0) + by(auditor, 0) + lines
		f.node.SetHandler(shown)
	}

	for name, c := range map[string]struct {
		line, text string
		kind       Kind
	}{
		"one cosigner twice": {line: by(one, time.Second), text: "2 good cosignatures", kind: Unreachable},
		"the auditor as a witness": {
			line: strings.Replace(by(auditor, 0), "auditor.example", "two.example", 1),
			text: "2 good cosignatures",
			kind: Unreachable,
		},
		"another origin's cosignature": {
			line: rogue.Must(two.Cosign("other."+v.Note, v.Time)),
			text: "not for this text",
			kind: Unverifiable,
		},
		"a late cosignature": {line: by(two, 6*time.Minute), text: "that of two does not count", kind: Unreachable},
	} {
		t.Log(name)
		show(c.line)
		f.wantError(f.Alice, c.kind, c.text)
	}

	show(by(two, 0))
	if p := f.mustResolve(f.Alice).Proof; p.Quorum != "both" {
		t.Errorf("with all cosignatures: got the quorum %q, want both", p.Quorum)
	}
}

// A bundle is a record's proof for a third party, so it must include even the parts that this resolver has cached.
func TestBundleIsVerifiableOnItsOwn(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	f.wantEndpoint(endpoint) // caches the histories of the policy and the provider
	signers := rogue.Must(proof.ParseTrust([]byte(f.trustFile)))

	for id, want := range map[registry.ID]registry.Status{f.Alice: registry.Active, f.Vault: registry.Active, rogue.New().Alice: ""} {
		b := rogue.Must(proof.ParsePages(rogue.Must(f.resolver.Bundle(t.Context(), string(id), Query{}))))
		if a, err := proof.Verify(b, signers, nil, time.Now()); err != nil || a.Record(id).Status() != want {
			t.Errorf("%s: %v, want a proof of the status %q", id, err, want)
		}
	}

	// The node omits the entries that the resolver has cached, so a third party could not verify its bundle.
	v := f.SealAndSnapshot()
	partial := v.RecordBundle(f.Vault, proof.Query{From: 3, PolicyFrom: 1})
	f.node.SetHandler(routeIf(isBundleRequest, respondWith(wire.TypeJSON, string(partial.JSON())), v))
	if _, err := f.resolver.Bundle(t.Context(), string(f.Vault), Query{}); !errors.Is(err, Unverifiable) {
		t.Errorf("partial bundle: got %v, want %v", err, Unverifiable)
	}

	f.node.Close()
	if _, err := f.resolver.Bundle(t.Context(), string(f.Alice), Query{}); !errors.Is(err, Unreachable) {
		t.Errorf("Bundle during an outage: got %v, want %v", err, Unreachable)
	}
}

package gate_test

import (
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

const day = 24 * time.Hour

// A grant lets a shop read Alice's folder until she revokes it. Both Alice and the shop can list a receipt for each event. The
// scene's folder starts with the file a.txt, which s.read fetches.
func TestGrantAllowsReadsUntilRevoked(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g := s.giveGrant(nil)
		shop := s.shopSession(g)
		token := must(shop.Token(ctx))
		s.equal("grant", token.Grant, g.Text())
		s.equal("location", token.Details[0].Locations[0], s.vault.URL+s.path+"/")
		s.wantReason(vault.NotFound, errOf(s.get(shop, "none.txt")))
		// Neither issuing a token nor a failed read leaves a receipt.
		s.equal("receipts", s.events(s.holder()), "granted")

		s.noError(s.read(shop))
		s.noError(s.read(shop))
		s.equal("name", must(shop.List(ctx, s.path, ""))[0].Name, "a.txt")

		// A revocation takes effect at once, is final, and can be repeated.
		first := must(s.holder().Revoke(ctx, g.Name))
		s.wantReason(grant.Revoked, s.read(shop)) // with the same token
		s.wantReason(grant.Revoked, s.read(s.shopSession(g)))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, g)))
		s.equal("receipt of the repeated revocation", must(s.holder().Revoke(ctx, g.Name)).Name, first.Name)
		s.equal("receipts", s.events(s.holder()), "granted read revoked")
		s.equal("shop's receipts", s.events(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee)), "granted read revoked")
		s.equal("status", must(s.holder().Holder(ctx)).Grants[0].Status, "revoked")
	})
}

// Depositing a grant again returns the same receipt, with 200 instead of 201. A trailing line break is ignored.
func TestGrantDepositIsIdempotent(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := must(s.draft().Sign(s.alice.Grant))
		first, receipt := s.send(s.holder(), "POST", vault.PathGrants, g.Text()+"\r\n", "Content-Type", "application/jwt")
		again, same := s.send(s.holder(), "POST", vault.PathGrants, g.Text(), "Content-Type", "application/jwt")
		s.equal("status of the first deposit", first.StatusCode, 201)
		s.equal("status of the second deposit", again.StatusCode, 200)
		s.equal("repeated receipt", same, receipt)
	})
}

func TestFrequencyLimitUsesSlidingWindow(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		other := s.alice.AddStrand(s.vault, "other", registry.Granted, gatetest.Purchases).Strand.Path
		g := s.giveGrant(func(c *grant.Content) {
			c.Frequency = registry.Frequency{N: 2, Per: 30}
			c.Paths = []string{s.path, other}
		})

		// The grant allows two accesses in 30 days. Reads within an hour count as one.
		s.noError(s.read(s.shopSession(g)))
		s.AdvanceClock(50 * time.Minute)
		s.noError(s.read(s.shopSession(g))) // counts as the same access
		s.AdvanceClock(10 * day)
		s.noError(s.read(s.shopSession(g)))
		s.AdvanceClock(day)
		err := s.read(s.shopSession(g))
		s.wantReason(grant.TooFrequent, err)

		refusal, _ := errors.AsType[*grant.Error](err)
		want := 19*day - 50*time.Minute // the time until the first access leaves the window
		if (refusal.RetryAfter - want).Abs() > 5*time.Minute {
			t.Fatalf("RetryAfter = %s, want about %s", refusal.RetryAfter, want)
		}

		s.noError(errOf(s.shopSession(g).List(t.Context(), other, ""))) // each strand has its own count
		s.AdvanceClock(19 * day)
		s.noError(s.read(s.shopSession(g)))
		s.AdvanceClock(2 * time.Hour)
		s.wantReason(grant.TooFrequent, s.read(s.shopSession(g)))
		s.equal("receipts", s.events(s.holder()), "granted read read read read")
	})
}

func TestConcurrentFirstReadsAreCountedOnce(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Frequency = registry.Frequency{N: 1, Per: 1} }))
		var all sync.WaitGroup
		for range 16 {
			all.Go(func() {
				if err := s.read(shop); err != nil {
					t.Errorf("concurrent read: %v", err)
				}
			})
		}
		all.Wait()
		s.equal("receipts", s.events(s.holder()), "granted read")
	})
}

func TestAppendGrantAllowsOnlyNewFilesWithinQuota(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) {
			c.Limits.AppendFiles = 2
			c.Limits.AppendBytes = 10
		})

		ctx := t.Context()
		shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Append} }))
		r := must(shop.Append(ctx, s.path, textUpload("bicycle")))
		s.equal("s256", r.S256, registry.DigestOf(sha256.Sum256([]byte("bicycle"))))
		s.equal("content", must(s.get(s.holder(), r.File)), "bicycle")

		// The grant allows nothing else.
		s.wantReason(grant.OutsideGrant, errOf(s.get(shop, r.File)))
		s.wantReason(grant.OutsideGrant, shop.Put(ctx, s.path, "a.txt", textUpload("x")))
		s.wantReason(grant.OutsideGrant, shop.Delete(ctx, s.path, "a.txt"))

		// The quota is two files, and ten bytes in all. The content "bicycle" has used seven bytes, so "bell" is too long. The
		// upload "b" would be a third file.
		s.wantReason(vault.Quota, errOf(shop.Append(ctx, s.path, textUpload("bell"))))
		s.wantReason(vault.Quota, errOf(shop.Append(ctx, s.path, vault.Upload{Body: io.MultiReader(strings.NewReader("bell")), Size: -1})))
		s.noError(errOf(shop.Append(ctx, s.path, textUpload("a"))))
		s.wantReason(vault.Quota, errOf(shop.Append(ctx, s.path, textUpload("b"))))
		s.equal("listed files", len(must(s.holder().Files(ctx, s.path))), 3)
		s.equal("receipts", s.events(s.holder()), "granted appended appended")
	})
}

// An open grant lets anybody read a public strand without a token, under a licence.
func TestOpenGrantAllowsAnonymousReadsOfPublicStrand(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		const licence = "https://creativecommons.org/licenses/by/4.0/"
		open := func(path string) grant.Content {
			c := s.DraftGrant(s.vault, s.shop, path)
			c.Grantee = grant.Grantee{ID: grant.Anyone}
			c.Nonce = ""
			c.Purpose = ""
			c.Terms = &grant.Terms{URI: licence}
			return c
		}

		// The scene's own strand is not public, so it cannot have an open grant.
		s.wantReason(grant.StrandGone, errOf(s.holder().Deposit(t.Context(), must(open(s.path).Sign(s.alice.Grant)))))
		public := s.alice.AddStrand(s.vault, "public", registry.Public, gatetest.Purchases)
		status := func(route string) int {
			answer, _ := s.send(nil, "GET", route+"/a.txt", "")
			return answer.StatusCode
		}
		// The strand's address is public, but its files need a grant.
		s.equal("status before the grant", status(public.Strand.Path), 401)

		g := s.alice.GiveGrant(s.vault, open(public.Strand.Path))
		answer, body := s.send(nil, "GET", public.Strand.Path+"/a.txt", "")
		s.equal("content", body, "hello")
		s.equal("Link", answer.Header.Get("Link"), "<"+licence+`>; rel="license"`)
		s.equal("status of the private strand", status(s.path), 401)
		s.equal("receipts", s.events(s.holder()), "granted")

		// A strand can have eight open grants.
		var more []*grant.Grant
		for range 7 {
			more = append(more, s.alice.GiveGrant(s.vault, open(public.Strand.Path)))
		}
		s.wantReason(vault.Quota, errOf(s.holder().Deposit(t.Context(), must(open(public.Strand.Path).Sign(s.alice.Grant)))))

		for _, g := range more {
			must(s.holder().Revoke(t.Context(), g.Name))
		}

		// The grant stops working once the strand is no longer public.
		private := public.Strand
		private.Visibility = registry.Granted
		d := must(registry.NewDisclosure(private))
		must(s.holder().Disclose(t.Context(), "public", d.Text))
		s.alice.ReplaceStrand(public.Digest, d.Digest)
		s.ExpireCaches()
		s.equal("status once the strand is private", status(public.Strand.Path), 403)
		must(s.holder().Revoke(t.Context(), g.Name))
		s.equal("status after the revocation", status(public.Strand.Path), 401)
	})
}

// Only the holder can replace a grant. The successor must already be deposited, and must name the old grant as its predecessor.
func TestGrantReplacementRequiresHolderAndValidSuccessor(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) { c.Limits.Grants = 2 })
		ctx := t.Context()
		old, stranger := s.giveGrant(nil), s.giveGrant(nil)
		next := must(old.Successor(s.Now()).Sign(s.alice.Grant))
		s.wantReason(vault.Conflict, errOf(s.holder().Replace(ctx, old.Name, next))) // not deposited
		s.wantReason(vault.Conflict, errOf(s.holder().Replace(ctx, old.Name, stranger)))

		s.noError(errOf(s.holder().Deposit(ctx, next))) // a successor may exceed the quota of two grants
		s.wantReason(vault.WrongScope, errOf(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee).Replace(ctx, old.Name, next)))
		s.equal("successor", must(s.holder().Replace(ctx, old.Name, next)).Successor, next.Name)

		// The error for the old grant names its successor.
		e, _ := errors.AsType[*grant.Error](s.read(s.shopSession(old)))
		s.equal("refusal", *e, grant.Error{Reason: grant.Replaced, Detail: e.Detail, Provider: s.vault.ID, Successor: next.Name})
		s.noError(s.read(s.shopSession(next)))
		s.wantReason(vault.Quota, errOf(s.holder().Deposit(ctx, must(s.draft().Sign(s.alice.Grant)))))

		s.AdvanceClock(91 * day)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.wantReason(grant.Expired, s.read(s.shopSession(next)))
		s.giveGrant(nil) // expired grants do not count towards the quota
	})
}

func TestOnlyHolderAndCompanyCanRevokeGrant(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := s.giveGrant(nil)

		// Neither another holder nor another company can revoke the grant. The shop cannot revoke it with its read token either.
		s.wantReason(vault.NotFound, errOf(s.NewPassport().SessionAt(s.vault).Revoke(t.Context(), g.Name)))
		s.wantReason(vault.NotFound, errOf(s.vault.Client().As(s.NewCompany(nil).Signer, vault.ScopeGrantee).Revoke(t.Context(), g.Name)))
		s.wantReason(vault.WrongScope, errOf(s.shopSession(g).Revoke(t.Context(), g.Name)))

		// The shop can revoke with a token of scope "grantee".
		s.noError(errOf(s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee).Revoke(t.Context(), g.Name)))
		s.wantReason(grant.Revoked, s.read(s.shopSession(g)))
	})
}

// addSiblingGate starts a second gate on the same store, and alternates requests between the two.
func (s *scene) addSiblingGate() {
	var turn atomic.Int64
	gates := []*gate.Gate{s.vault.Gate, s.vault.StartAnotherGate()}
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { gates[turn.Add(1)%2].ServeHTTP(w, r) }))
}

func TestNoReadSucceedsAfterRevocationIsAcknowledged(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.addSiblingGate()
		for range 5 {
			g := s.giveGrant(nil)
			shop := s.shopSession(g)

			// Eight clients read in a loop. The holder revokes once each has read at least once.
			var revoked atomic.Bool
			var reading, all sync.WaitGroup
			for range 8 {
				reading.Add(1)
				all.Go(func() {
					began := sync.OnceFunc(reading.Done)
					defer began()
					for {
						afterRevocation := revoked.Load()
						err := s.read(shop)
						if err != nil && !errors.Is(err, grant.Revoked) {
							t.Errorf("read: got %v, want success or %v", err, grant.Revoked)
						}
						if afterRevocation && err == nil {
							t.Errorf("read after the revocation succeeded, want %v", grant.Revoked)
						}
						if afterRevocation || err != nil {
							return
						}
						began()
					}
				})
			}
			reading.Wait()
			must(s.holder().Revoke(t.Context(), g.Name))
			revoked.Store(true)
			all.Wait()
		}
		s.equal("receipts", s.events(s.holder()), strings.TrimSpace(strings.Repeat("granted read revoked ", 5)))
	})
}

func TestRevocationAbortsRunningTransfers(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		const size = 1 << 20 // spans several transfer chunks
		s.noError(s.put("big", strings.Repeat("x", size)))
		g := s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} })

		// Begin a download and an upload.
		download := must(s.shopSession(g).Get(ctx, s.path, "big"))
		defer download.Body.Close()
		content, sender := io.Pipe()
		appended := make(chan error)
		shop := s.shopSession(g)
		go func() { appended <- errOf(shop.Append(ctx, s.path, vault.Upload{Body: content, Size: -1})) }()
		must(sender.Write([]byte("the beginning")))
		synctest.Wait() // wait until the gate is reading the upload

		// Revoke at another gate on the same store.
		s.vault.SetHandler(s.vault.StartAnotherGate())
		must(s.holder().Revoke(ctx, g.Name))
		if n, err := io.Copy(io.Discard, download.Body); err == nil || n == size {
			t.Fatalf("got %d bytes, and %v, want a transfer that breaks off", n, err)
		}

		sender.Close()
		s.wantReason(grant.Revoked, <-appended)
		s.equal("listed files", len(must(s.holder().Files(ctx, s.path))), 2)
	})
}

// revokingWriter is a ResponseWriter that calls its revoke function before each write.
type revokingWriter struct {
	*httptest.ResponseRecorder
	revoke func()
}

func (w revokingWriter) Write(b []byte) (int, error) {
	w.revoke()
	return w.ResponseRecorder.Write(b)
}

func TestRevocationAbortsDownloadWithinOneChunk(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.noError(s.put("big", strings.Repeat("x", 1<<20)))
		g := s.giveGrant(nil)
		r := httptest.NewRequest("GET", s.vault.URL+s.path+"/big", nil)
		r.Header.Set("Authorization", "Bearer "+must(s.shopSession(g).Token(t.Context())).AccessToken)
		w := revokingWriter{httptest.NewRecorder(), sync.OnceFunc(func() { must(s.holder().Revoke(t.Context(), g.Name)) })}
		defer func() {
			if cut := recover(); cut != any(http.ErrAbortHandler) || w.Body.Len() > 256<<10 {
				t.Errorf("%d bytes have left, and then %v, want at most 256 KiB, and an aborted answer", w.Body.Len(), cut)
			}
		}()
		s.vault.Gate.ServeHTTP(w, r)
	})
}

// Gates that share a store also share the newest passport record that any of them has verified.
func TestGatesOnOneStoreShareVerifiedRecords(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		sibling := s.vault.StartAnotherGate()
		thief := s.holder()
		s.vault.SetHandler(sibling)
		s.noError(s.read(thief))

		// Only the first gate sees that Alice replaces the stolen key, and adds a strand.
		s.vault.SetHandler(s.vault.Gate)
		s.alice.Keys = s.alice.Keys[:1]
		s.alice.Auth = s.alice.AddKey("auth-1", registry.UseAuth, jws.ES256)
		s.path = s.alice.AddStrand(s.vault, "new", registry.Granted, gatetest.Purchases).Strand.Path
		g := s.giveGrant(nil)

		s.vault.SetHandler(sibling)
		s.wantReason(grant.KeyGone, s.read(thief))
		s.noError(s.read(s.shopSession(g)))
	})
}

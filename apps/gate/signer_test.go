package gate_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// hardwareModule is a fake HSM that signs with the gate's key. A test can make it fail or be slow.
type hardwareModule struct {
	down       atomic.Bool
	beforeSign atomic.Pointer[func()]
}

func (m *hardwareModule) configure(c *gate.Config) {
	key := c.Key
	c.Key = jws.ExternalKey(key.Public(), func(input []byte) ([]byte, error) {
		if hook := m.beforeSign.Load(); hook != nil {
			(*hook)()
		}
		if m.down.Load() {
			return nil, io.EOF
		}
		return key.Sign(input)
	})
}

func allowReadAndAppend(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} }

func TestRevocationTakesEffectWhileSignerIsDown(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var module hardwareModule
		s := newScene(t, module.configure)
		g := s.giveGrant(nil)
		shop := s.shopSession(g)
		// The gate signs a receipt for this read. The next reads share that receipt, and need no signature.
		s.noError(s.read(shop))

		module.down.Store(true)
		_, err := s.holder().Revoke(s.Context(), g.Name)
		s.wantReason(vault.Unavailable, err)
		s.contains(err.Error(), "the grant has ended")
		s.equal("the refusal says that it has ended", err.(*grant.Error).Ended, true)
		s.wantReason(grant.Revoked, s.read(shop))

		s.vault.SetHandler(s.vault.StartAnotherGate())
		s.wantReason(grant.Revoked, s.read(shop))

		time.Sleep(time.Minute) // the retries to sign the receipt fail during this minute of virtual time
		module.down.Store(false)
		time.Sleep(time.Minute)
		s.equal("receipts", s.events(s.holder()), "granted read revoked")
	})
}

func TestCompanyAccessFailsWhileReceiptsCannotBeSigned(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var module hardwareModule
		root := t.TempDir()
		s := newScene(t, func(c *gate.Config) {
			module.configure(c)
			c.Upstream = upstreamOf(t, webDAV(root))
		})
		shop := s.shopSession(s.giveGrant(allowReadAndAppend))

		module.down.Store(true)
		s.wantReason(vault.Unavailable, s.read(shop))
		s.wantReason(vault.Unavailable, errOf(shop.Append(s.Context(), s.path, textUpload("new"))))
		s.equal("files at the upstream", len(must(os.ReadDir(filepath.Join(root, s.path)))), 1)
		s.noError(s.read(s.holder()))

		module.down.Store(false)
		s.noError(s.read(shop))
		s.equal("receipts", s.events(s.holder()), "granted read")
	})
}

// The signer's hook writes to the store, which would deadlock if the gate signed inside a transaction.
func TestSlowSignerDoesNotBlockOtherWrites(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var module hardwareModule
		s := newScene(t, module.configure)

		var signatures atomic.Int64
		slow := func() {
			signatures.Add(1)
			time.Sleep(2 * time.Second)
			if err := s.vault.Config.Rows.Update(context.Background(), func(storage.Tx) error { return nil }); err != nil {
				t.Error(err)
			}
		}
		module.beforeSign.Store(&slow)

		g := s.giveGrant(allowReadAndAppend)
		s.noError(s.read(s.shopSession(g)))
		s.noError(errOf(s.shopSession(g).Append(s.Context(), s.path, textUpload("new"))))
		s.noError(errOf(s.holder().Revoke(s.Context(), g.Name)))

		s.equal("receipts", s.events(s.holder()), "granted read appended revoked")
		s.equal("signatures", signatures.Load(), int64(4))
	})
}

// Forty reads of two strands start at once, under one grant. Together they must cause one signature for each strand. While the
// signer is down, they must cause only one failed attempt to sign.
func TestParallelReadsShareOneReceiptSignature(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var module hardwareModule
		s := newScene(t, module.configure)
		other := s.alice.AddStrand(s.vault, "other", registry.Granted, gatetest.Purchases).Strand.Path
		paths := []string{s.path, other}
		shop := s.shopSession(s.alice.GiveGrant(s.vault, s.DraftGrant(s.vault, s.shop, paths...)))
		must(shop.Token(s.Context()))

		var signatures atomic.Int64
		slow := func() {
			signatures.Add(1)
			time.Sleep(time.Second)
		}
		module.beforeSign.Store(&slow)

		readAll := func() int64 {
			var answered atomic.Int64
			var reads sync.WaitGroup
			for i := range 40 {
				reads.Go(func() {
					if file, err := shop.Get(s.Context(), paths[i%2], "a.txt"); err == nil {
						file.Body.Close()
						answered.Add(1)
					}
				})
			}
			reads.Wait()
			return answered.Load()
		}

		module.down.Store(true)
		s.equal("answered reads", readAll(), int64(0))
		s.equal("attempts to sign", signatures.Swap(0), int64(1))

		module.down.Store(false)
		s.equal("answered reads", readAll(), int64(40))
		s.equal("signatures", signatures.Load(), int64(2))
		s.equal("receipts", s.events(s.holder()), "granted read read")
	})
}

func TestRevocationWaitsForABusySigner(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var module hardwareModule
		s := newScene(t, module.configure)
		g := s.giveGrant(nil)

		module.down.Store(true)
		time.AfterFunc(2*time.Second, func() { module.down.Store(false) })
		s.noError(errOf(s.holder().Revoke(s.Context(), g.Name)))
		s.equal("receipts", s.events(s.holder()), "granted revoked")
	})
}

func TestReloadedKeyIsNotUsedUntilRegistered(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var inFile atomic.Pointer[jws.Signer]
		s := newScene(t, func(c *gate.Config) {
			inFile.Store(new(c.Key))
			c.ReloadKey = func() jws.Signer { return *inFile.Load() }
		})
		expectValidReceipt := func(warnings int) {
			t.Helper()
			s.ExpireCaches()
			s.noError(must(s.holder().Revoke(t.Context(), s.giveGrant(nil).Name)).Verify(&s.vault.Record.Record))
			s.equal("warnings", len(s.vault.Gate.KeyReloadWarnings()), warnings)
		}

		inFile.Store(new(jws.Signer(must(jws.GenerateKey(jws.Ed25519)))))
		expectValidReceipt(1)

		inFile.Store(new(s.vault.AddKey("next", registry.UseSign, jws.ES256).Key))
		s.vault.Keys[0].Retired = new(s.Now().Unix())
		s.vault.PublishChanges()
		expectValidReceipt(0)
		s.noError(s.read(s.shopSession(s.giveGrant(nil))))
	})
}

package gate_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// hardwareModule holds a gate's key, and can fail or be slow.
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

func TestRevocationHoldsWhileSignerIsDown(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		var module hardwareModule
		s := newScene(t, module.configure)
		g := s.giveGrant(nil)
		shop := s.shopSession(g)
		s.noError(s.read(shop)) // further reads of this access need no signature

		module.down.Store(true)
		_, err := s.holder().Revoke(s.Context(), g.Name)
		s.wantReason(vault.Unavailable, err)
		s.contains(err.Error(), "the grant has ended")
		s.wantReason(grant.Revoked, s.read(shop))

		s.vault.Serve(s.vault.Sibling())
		s.wantReason(grant.Revoked, s.read(shop))

		module.down.Store(false)
		time.Sleep(12 * time.Minute) // virtual time, in which the failed job runs again
		s.equal("receipts", s.events(s.holder()), "granted read revoked")
	})
}

func TestNothingPassesWithoutReceiptWhileSignerIsDown(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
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

// The signer itself writes to the store here. That would never return if it were called inside a transaction.
func TestSlowSignerHoldsUpNoOtherWrite(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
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

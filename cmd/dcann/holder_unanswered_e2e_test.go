//go:build e2e

package main

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/resolver/gate"
)

// The first tier has a sample of these stories, in holder_unanswered_test.go.

func TestLastDecisionWinsOverDelayedRenewal(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		for _, c := range []struct{ then, wants []string }{
			{[]string{"revoke"}, []string{"revoked", "revoked"}},
			{[]string{"renew", "--yes"}, []string{"live", "replaced"}},
			{[]string{"renew", "--yes", "--days", "7"}, []string{"live", "replaced", "revoked"}},
		} {
			p, _ := m.alice(v)
			phone, name := p.secondDevice(m), string(m.approve(p).name)
			arrive := v.delaysDeposit(t)
			p.fails(cli.ExitUnavailable, "may be in force", "grant", "renew", "--yes", name)
			v.disturb(nil)
			time.Sleep(2 * time.Second) // a grant that is signed now has another name
			p.must(append(append([]string{"grant"}, c.then...), name)...)
			arrive()
			phone.hasGrants(c.wants...)
		}
		for _, silent := range []bool{false, true} {
			p, id := m.alice(v)
			p.must("strand", "add", "--id", "notes", "--provider", v.id, "--path", "notes/"+id[len(id)-8:], id) // keeps the vault
			name, arrive := string(m.approve(p).name), v.delaysDeposit(t)
			p.fails(cli.ExitUnavailable, "may be in force", "grant", "renew", "--yes", name)
			v.disturb(nil)
			if silent {
				v.meets("404", nil)
				arrive()
			}
			p.must("strand", "remove", "--id", "purchases")
			if !silent {
				arrive()
			}
			p.hasGrants("revoked", "revoked")
		}
	})
}

func TestConfirmAndRevokeFollowSuccessorOfLostGrant(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		old, next := m.vault("Old Vault"), m.vault("Next Vault")
		m.restart(old, func(c *gate.Config) { c.Revocations = filepath.Join(t.TempDir(), "journal") })
		laptop, _ := m.alice(old)
		phone := laptop.secondDevice(m)
		var backup bytes.Buffer
		m.check(old.gate.Load().Backup(t.Context(), &backup, true))
		kept, ended := m.approve(laptop), m.approve(laptop)
		phone.must("strand", "move", "purchases", "--to", next.id, "--yes")
		m.check(old.gate.Load().Close())
		m.restart(old, func(c *gate.Config) {
			_, err := gate.Restore(t.Context(), &backup, c.Rows, c.Blobs, bytes.NewBufferString(textOf(c.Revocations)))
			m.check(err)
		})
		laptop.hasGrants("live", "live", "missing", "missing")
		laptop.fails(cli.ExitOK, "the grant was replaced", "grant", "confirm", "--yes", string(kept.name))
		laptop.must("grant", "revoke", string(ended.name))
		laptop.hasGrants("dropped", "dropped", "live", "revoked")
	})
}

func TestLastDecisionWinsOverDelayedApproval(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		for _, c := range []struct{ then, wants []string }{
			{[]string{"deny"}, []string{"revoked"}},
			{[]string{"approve", "--yes"}, []string{"live"}},
			{[]string{"approve", "--yes", "--days", "7"}, []string{"live", "revoked"}},
		} {
			p, _ := m.alice(v)
			link, arrive := m.request(), v.delaysDeposit(t)
			p.fails(cli.ExitUnavailable, "may be in force", "grant", "approve", "--yes", link)
			v.disturb(nil)
			p.must(append(append([]string{"grant"}, c.then...), link)...)
			arrive()
			p.hasGrants(c.wants...)
		}
	})
}

// delaysDeposit lets a deposit time out at a proxy. It reaches the gate when arrive is called.
func (v *testVault) delaysDeposit(t *testing.T) (arrive func()) {
	held := make(chan *http.Request, 1)
	v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if !isDeposit(r) {
			pass.ServeHTTP(w, r)
			return
		}
		body, _ := io.ReadAll(r.Body)
		late := r.Clone(t.Context())
		late.Body = io.NopCloser(bytes.NewReader(body))
		held <- late
		w.WriteHeader(http.StatusGatewayTimeout)
	})
	return func() { v.gate.Load().ServeHTTP(httptest.NewRecorder(), <-held) }
}

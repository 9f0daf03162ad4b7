//go:build e2e

package clitest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// This file tests grants whose status the wallet does not know, because a request was delayed or a vault was restored. The cases
// that run without the e2e tag are in holder_unanswered_test.go. The tests use these helpers:
//   - addHolder creates a holder with "shoes" in purchases/2026.json.
//   - approve gives Corner Shop a grant to read that file.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// A renewal times out, and reaches the gate only after the holder's next command. The later command must take precedence.
func TestLaterCommandOverridesDelayedGrantRenewal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		for _, c := range []struct {
			then  []string // the "dcann grant" subcommand that the holder runs next
			wants []string // the final statuses of all grants
		}{
			// Revoking ends the grant and its delayed successor.
			{[]string{"revoke"}, []string{"revoked", "revoked"}},
			// Repeating the same renewal does not create a second successor.
			{[]string{"renew", "--yes"}, []string{"live", "replaced"}},
			// A different renewal revokes the delayed one.
			{[]string{"renew", "--yes", "--days", "7"}, []string{"live", "replaced", "revoked"}},
		} {
			p, _ := d.addHolder(v)
			phone := p.secondDevice(d)
			name := string(d.approve(p).name)

			arrive := v.delayDeposit(t)
			p.expectExit(program.ExitUnavailable, "may be in force", "grant", "renew", "--yes", name)
			v.intercept(nil) // back to normal service

			time.Sleep(2 * time.Second) // wait, so that a newly signed grant gets a different ID
			p.mustRun(append(append([]string{"grant"}, c.then...), name)...)
			arrive()
			phone.expectGrants(c.wants...)
		}

		// Removing the strand ends the renewal too, even if the vault fails at that moment.
		for _, vaultFails := range []bool{false, true} {
			p, id := d.addHolder(v)
			// This second strand keeps the vault in use after the first strand is removed.
			p.mustRun("strand", "add", "--id", "notes", "--provider", v.id, "--path", "notes/"+id[len(id)-8:], id)
			name := string(d.approve(p).name)
			arrive := v.delayDeposit(t)
			p.expectExit(program.ExitUnavailable, "may be in force", "grant", "renew", "--yes", name)
			v.intercept(nil)
			if vaultFails {
				v.injectFault("404", nil)
				arrive()
			}
			p.mustRun("strand", "remove", "--yes", "--id", "purchases")
			if !vaultFails {
				arrive()
			}
			p.expectGrants("revoked", "revoked")
		}
	})
}

// A restore makes the old vault lose two grants, which have since been replaced by successors at another vault. "grant confirm"
// must not revive a lost grant, and "grant revoke" of a lost grant must end its successor.
func TestReplacedGrantStaysReplacedAfterOldVaultIsRestored(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		old := d.addVault("Old Vault")
		next := d.addVault("Next Vault")
		d.restartEmpty(old, func(c *gate.Config) { c.Revocations = filepath.Join(t.TempDir(), "journal") })
		laptop, _ := d.addHolder(old)
		phone := laptop.secondDevice(d)

		// Back up the old vault, approve two grants, move them to the new vault from the phone, and restore the backup.
		var backup bytes.Buffer
		d.check(old.gate.Load().WriteBackup(t.Context(), &backup, true))
		kept := d.approve(laptop)
		ended := d.approve(laptop)
		phone.mustRun("strand", "move", "purchases", "--to", next.id, "--yes")
		d.check(old.gate.Load().Close())
		d.restartEmpty(old, func(c *gate.Config) {
			_, err := gate.Restore(t.Context(), &backup, c.Rows, c.Blobs,
				gate.RestoreOptions{Journals: []io.Reader{bytes.NewBufferString(textOf(c.Revocations))}})
			d.check(err)
		})

		// The two successors are live, and the two originals are missing.
		laptop.expectGrants("live", "live", "missing", "missing")
		laptop.expectExit(program.ExitOK, "the grant was replaced", "grant", "confirm", "--yes", string(kept.name))
		laptop.mustRun("grant", "revoke", string(ended.name))
		laptop.expectGrants("dropped", "dropped", "live", "revoked")
	})
}

// An approval times out, and reaches the gate only after the holder's next command. The later command must take precedence.
func TestLaterCommandOverridesDelayedGrantApproval(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		for _, c := range []struct {
			then  []string // the "dcann grant" subcommand that the holder runs next
			wants []string // the final statuses of all grants
		}{
			{[]string{"deny"}, []string{"revoked"}},
			// Repeating the same approval does not create a second grant.
			{[]string{"approve", "--yes"}, []string{"live"}},
			// A different approval revokes the delayed one.
			{[]string{"approve", "--yes", "--days", "7"}, []string{"live", "revoked"}},
		} {
			p, _ := d.addHolder(v)
			link := d.requestLink()
			arrive := v.delayDeposit(t)
			p.expectExit(program.ExitUnavailable, "may be in force", "grant", "approve", "--yes", link)
			v.intercept(nil)

			p.mustRun(append(append([]string{"grant"}, c.then...), link)...)
			arrive()
			p.expectGrants(c.wants...)
		}
	})
}

// delayDeposit holds back a grant deposit and responds with 504, as a proxy does after a timeout. The returned function delivers
// the deposit to the gate.
func (v *testVault) delayDeposit(t *testing.T) (arrive func()) {
	held := make(chan *http.Request, 1)
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if !isDeposit(r) {
			backend.ServeHTTP(w, r)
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

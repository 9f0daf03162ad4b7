package gate

import (
	"context"
	"net/http"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// deleteGrant answers DELETE dcann/grants/{name}.
func (g *Gate) deleteGrant(c *call, text string) error {
	who, err := g.client(c, lastProof, vault.ScopeHolder, vault.ScopeGrantee)
	if err != nil {
		return err
	}
	name, err := grant.ParseName(text)
	if err != nil {
		return err
	}
	var row grantRow
	if _, err := g.store.read(c.r.Context(), grants+text, &row); err != nil {
		return err
	}
	if row.Content.Iss != who.id && row.Content.Grantee.ID != who.id {
		return grant.Errorf(vault.NotFound, "this vault has no such grant of %s", who.id)
	}
	how := ending{Grant: name}
	if q := c.r.URL.Query(); q.Has("provider") || q.Has("successor") {
		how.Provider, how.Successor = registry.ID(q.Get("provider")), grant.Name(q.Get("successor"))
		if err := g.checkSuccessor(c.r.Context(), who, how, &row); err != nil {
			return err
		}
	}
	receipt, err := g.end(context.WithoutCancel(c.r.Context()), how)
	if err != nil {
		return err
	}
	return c.json(http.StatusOK, vault.Receipted{Receipt: receipt})
}

// checkSuccessor checks what this gate can know of a successor. One at another vault is for the grantee to
// check.
func (g *Gate) checkSuccessor(ctx context.Context, who *client, how ending, old *grantRow) error {
	if !who.holder {
		return grant.Errorf(vault.WrongScope, "only the holder can name a successor")
	}
	if _, err := registry.ParseID(string(how.Provider)); err != nil {
		return grant.Errorf(vault.Invalid, "provider: %v", err)
	}
	if _, err := grant.ParseName(string(how.Successor)); err != nil {
		return grant.Errorf(vault.Invalid, "successor: %v", err)
	}
	if how.Provider != g.config.Provider {
		return nil
	}
	var next grantRow
	if _, err := g.store.read(ctx, grants+string(how.Successor), &next); err != nil {
		return err
	}
	if next.Content.Succeeds(how.Grant, &old.Content) != nil {
		return grant.Errorf(vault.Conflict, "this vault has no grant %s that replaces this one: deposit it first", how.Successor)
	}
	return nil
}

// ending is a revocation, or a replacement if it has a successor.
type ending struct {
	Grant     grant.Name
	Provider  registry.ID
	Successor grant.Name
}

func (r *grantRow) ended() bool {
	return r.Deposit.Stopped == grant.Revoked || r.Deposit.Stopped == grant.Replaced
}

// end ends a grant for good, unless it has ended, and returns the receipt that says so.
func (g *Gate) end(ctx context.Context, how ending) (receipt string, _ error) {
	var row grantRow
	var signed grantTexts
	key := string(how.Grant)
	err := g.store.view(ctx, func(t *rows) error {
		t.get(grants+key, &row)
		t.get(texts+key, &signed)
		return nil
	})
	if err != nil || signed.Ended != "" {
		return signed.Ended, err
	}
	// The copy comes first, so no crash leaves an ended grant without it. Its failure refuses nothing.
	var uncopied error
	if !row.ended() {
		if uncopied = g.revocations.append(how); uncopied != nil {
			g.config.Log.Error("a revocation could not be copied, and is tried again", "error", uncopied)
		}
	}
	err = g.store.update(ctx, row.Content.Iss, func(t *rows) (err error) {
		if t.get(texts+key, &signed); signed.Ended != "" || !t.get(grants+key, &row) {
			return nil
		}
		t.applyEnding(how, &row)
		if uncopied != nil {
			t.schedule(g.now(), workCopy, key)
		}
		d := row.Deposit
		signed.Ended, err = g.addReceipt(t, how.Grant, &row,
			grant.ReceiptContent{Event: grant.Event(d.Stopped), Provider: d.Provider, Successor: d.Successor})
		t.put(texts+key, signed)
		return err
	})
	return signed.Ended, err
}

// applyEnding changes a row that has not ended. The caller stores it.
func (t *rows) applyEnding(how ending, row *grantRow) {
	if row.ended() {
		return
	}
	t.release(how.Grant, row)
	if row.Deposit.Stopped = grant.Revoked; how.Successor != "" {
		row.Deposit.Stopped, row.Deposit.Provider, row.Deposit.Successor = grant.Replaced, how.Provider, how.Successor
	}
}

// release takes a grant that is about to end out of its holder's quota, and out of the open grants.
func (t *rows) release(name grant.Name, row *grantRow) {
	if row.Content.Iss == "" || !row.counts() {
		return
	}
	a := t.account(row.Content.Iss)
	a.Grants--
	t.putAccount(row.Content.Iss, a)
	for _, path := range row.Content.Paths {
		if row.Content.Open() {
			t.delete(openGrants + path + " " + string(name))
		}
	}
}

// revokeAll revokes the grants that have a place's path.
func (g *Gate) revokeAll(ctx context.Context, p place) error {
	return each(ctx, g.store, grantsOf+string(p.Holder)+"/", func(name string, _ anyValue) error {
		var row grantRow
		_, err := g.store.read(ctx, grants+name, &row)
		if err == nil && row.counts() && slices.Contains(row.Content.Paths, p.Path) {
			_, err = g.end(ctx, ending{Grant: grant.Name(name)})
		}
		return err
	})
}

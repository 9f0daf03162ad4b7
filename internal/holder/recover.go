package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// Recovery says how a wallet gets a passport that exists.
type Recovery struct {
	Passport registry.ID

	// Key returns the key to sign with. among has every rotation key that the passport ever had.
	Key func(among []jws.Multikey) (jws.PrivateKey, error)

	// Choose returns the first change that is not hers, or "". That one is undone, with all after it. The others
	// become final. It is not called if nothing can be undone.
	Choose func([]Change) (registry.OpID, error)

	KeepKeys bool // her other devices keep their keys
}

// Change is an operation that the recovery key can undo.
type Change struct {
	Op      registry.OpID
	Time    time.Time
	Words   string
	Effects Effects
	Suspect bool // it does more than add or remove strands
}

// Recovered is the result of Recover.
type Recovered struct {
	ID      registry.ID   `json:"id"`
	Undone  registry.OpID `json:"undone,omitzero"` // the first operation that was taken off
	Strands []Strand      `json:"strands"`
	Grants  []*Grant      `json:"grants"` // that have not ended
}

// Recover gives the wallet new keys, and lists them in a passport with one operation. It then finds her strands,
// and signs in at each vault, which makes the vault forget the removed keys.
func (h *Holder) Recover(ctx context.Context, r Recovery) (done Recovered, err error) {
	if h.Owner.Passport != "" && h.Owner.Passport != r.Passport {
		return done, invalid("the wallet directory %s is that of another passport, %s: name another directory with --wallet",
			h.Wallet.Dir, h.Owner.Passport)
	}
	h.Owner.Passport, done.ID = r.Passport, r.Passport
	if err := h.load(ctx); err != nil {
		return done, err
	}
	if h.record.Kind != registry.Passport {
		return done, invalid("%s is an organisation: expected a passport", r.Passport)
	}
	var among []jws.Multikey
	for _, record := range h.records {
		among = append(among, record.Rotation...)
	}
	key, err := r.Key(among)
	if err != nil {
		return done, err
	}
	if h.keys, err = h.begin("recover"); err != nil {
		return done, err
	}
	err = h.change(ctx, key, func(history *registry.Replay) (*wallet.Draft, error) {
		d, err := h.recovery(ctx, history, key, r)
		if err == nil {
			done.Undone = d.Undo
		}
		return d, err
	})
	if err != nil {
		return done, err
	}
	if t, err := h.Wallet.Prove(ctx, h.Client, r.Passport); err == nil {
		_ = (&wallet.Wallet{Dir: h.Wallet.Dir}).Accept(t) // she has just reviewed the history
	}
	if err := h.findStrands(ctx); err != nil {
		return done, fmt.Errorf("the passport is yours again, but its strands were not found: %w: "+
			"type the same command again", err)
	}
	if err := h.finish(); err != nil {
		return done, err
	}
	done.Strands = h.Strands(ctx)
	return done, nil
}

// recovery returns the operation that lists the wallet's new keys.
func (h *Holder) recovery(ctx context.Context, history *registry.Replay, key jws.PrivateKey,
	r Recovery) (*wallet.Draft, error) {
	able, err := wallet.Undoable(history, key, h.Wallet.Now())
	if err != nil {
		return nil, err
	}
	d, inv := wallet.Update(history), h.inventory(ctx, history)
	if len(able) > 0 {
		_ = inv.Fetch(ctx, h.Client, key) // only for the names of strands; it fails if a thief has removed the key
		undo, err := r.Choose(changes(inv, able))
		if err == nil && undo != "" {
			d, err = wallet.Recover(history, undo)
		}
		if err != nil {
			return nil, err
		}
	}
	rank := d.Record.Rank(key.Public().Multikey())
	if rank == len(d.Record.Rotation) {
		return nil, registry.Errorf(registry.Forbidden, "this key was taken out of the passport, and that is not undone: "+
			"use a newer sheet, or see dcann passport history %s", r.Passport)
	}
	if !r.KeepKeys {
		d.Record.Rotation = d.Record.Rotation[:rank+1]
	}
	if err := h.keys.list(d.Record); err != nil { // before the lost keys go, so that no id is used again
		return nil, err
	}
	d.Record.Keys = slices.DeleteFunc(d.Record.Keys, func(k registry.Key) bool {
		return !r.KeepKeys && k.Key != h.keys.grant.Public().Multikey() && k.Key != h.keys.auth.Public().Multikey()
	})
	if d.Undo == "" && reflect.DeepEqual(d.Record, h.record) {
		return nil, errDone
	}
	return d, h.Preview(inv.Would(d.Content))
}

func changes(inv *Inventory, able []registry.Standing) (list []Change) {
	history := inv.History
	for _, s := range able {
		op := history.Operations()[s.Seq].Operation
		before, _ := history.RecordAt(s.Base) // Undoable has read it
		after := cmp.Or(op.Record, before)
		var did []string
		note := func(happened bool, what string) {
			if happened {
				did = append(did, what)
			}
		}
		note(op.Act == registry.Deactivate, "deactivated the passport")
		note(op.Act == registry.Transfer, "began a move to country "+string(op.To))
		note(op.Act == registry.Recover, "undid earlier changes")
		note(!slices.Equal(before.Rotation, after.Rotation), "changed the keys that own the passport")
		note(!reflect.DeepEqual(before.Keys, after.Keys), "changed the keys that sign grants and open vaults")
		suspect := did != nil
		note(!slices.Equal(before.Strands, after.Strands), "added, changed or removed a strand")
		summary := cmp.Or(strings.Join(did, "; "), "changed nothing")
		list = append(list, Change{s.Op, s.Time.Time(), summary, inv.Did(s.Seq), suspect})
	}
	return list
}

// Review goes through the grants that a removed key has signed. If ask is true, she decides about each: it gets a
// successor with the same end, or is revoked. Otherwise they stay stopped: a thief may have signed any of them.
// Review returns the grants that have not ended.
func (h *Holder) Review(ctx context.Context, ask bool) ([]*Grant, error) {
	all, unreached := h.Grants(ctx)
	var left []*Grant
	for _, g := range all {
		if g.Status == string(grant.KeyGone) && ask {
			keep, err := h.Confirm(g.Lines(), "Did you give this grant, and do you keep it?")
			switch {
			case err == nil && keep:
				if _, gone := h.presentLinks(ctx, g); errors.Is(gone, registry.Conflict) {
					h.say("WARNING: %v", gone) // it stays stopped, and the other grants get their turn
					break
				}
				g, err = h.succeed(ctx, g, g.Provider, g.grant.Paths, g.grant.Exp)
			case err == nil:
				_, err = h.Revoke(ctx, g)
			}
			if err != nil {
				return left, errors.Join(err, unreached)
			}
		}
		if !g.Ended() {
			left = append(left, g)
		}
	}
	return left, unreached
}

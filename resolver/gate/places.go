package gate

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

const (
	placePrefix    = "s" // the first segment of each path that the gate gives
	maxDisclosures = 64  // of a place
)

var errNotYours = grant.Errorf(grant.NotYours, "this passport has no place with that path here")

// place answers PUT and DELETE of dcann/places/{id}.
func (g *Gate) place(c *call, id string) error {
	if !registry.ValidLabel(id) {
		return grant.Errorf(vault.Invalid, "id %.40q: expected that of a strand, [a-z][a-z0-9-]{0,31}", id)
	}
	if c.r.Method == http.MethodDelete {
		return g.deletePlace(c, id)
	}
	if _, err := g.bearer(c); err != nil { // before the body is read
		return err
	}
	body, err := c.body(wire.TypeJSON, grant.MaxText)
	if err != nil {
		return err
	}
	var asked vault.PlaceRequest
	if err := jws.DecodeJSON(body, &asked); err != nil {
		return err
	}
	if asked.Disclosure != "" {
		return g.disclose(c, id, asked.Disclosure)
	}
	return g.newPlace(c, id, asked.Invitation)
}

func (g *Gate) newPlace(c *call, id, invitation string) error {
	who, err := g.client(c, recentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	if err := g.mayBegin(c.r.Context()); err != nil {
		return err
	}
	p, status := place{Holder: who.id, ID: id, Path: placePrefix + "/" + randomName()}, http.StatusCreated
	err = g.store.update(c.r.Context(), who.id, func(t *rows) error {
		for _, old := range t.placesOf(who.id) {
			if old.ID == id && old.Deleted == "" {
				p, status = old, http.StatusOK
				return nil
			}
		}
		a := t.account(who.id)
		if a.Blocked {
			return errBlocked
		}
		if g.config.Invitations && !a.Customer {
			if err := g.useInvitation(t, invitation); err != nil {
				return err
			}
		}
		a.prove(who.party)
		t.schedule(g.now().Add(day), workUnused, p.Path)
		return g.addPlace(t, a, p)
	})
	if err != nil {
		return err
	}
	return c.json(status, p.shown(who.Party))
}

// mayBegin returns an error unless the provider is proved to be active now.
func (g *Gate) mayBegin(ctx context.Context) error {
	p, err := g.provider(ctx)
	if err != nil {
		return err
	}
	return refusalFor(p.aged(fresh, g.now()))
}

func (g *Gate) addPlace(t *rows, a account, p place) error {
	p.Usage, p.Created, a.Customer = usage{Places: 1}, g.now().Unix(), true
	if err := g.config.Limits.admit(a, p.Usage, p.Usage); err != nil {
		return err
	}
	a.Live.add(1, p.Usage)
	a.Held.add(1, p.Usage)
	t.putAccount(p.Holder, a)
	t.put(places+p.Path, p)
	t.put(placesOf+string(p.Holder)+"/"+p.Path, p.ID)
	return nil
}

// admit checks that an account may grow by live, and by held with what it has deleted.
func (l Limits) admit(a account, live, held usage) error {
	for _, q := range []struct {
		what                               string
		most, live, held, addLive, addHeld int64
	}{
		{"places", l.Places, a.Live.Places, a.Held.Places, live.Places, held.Places},
		{"files", l.Files, a.Live.Files, a.Held.Files, live.Files, held.Files},
		{"bytes", l.Bytes, a.Live.Bytes, a.Held.Bytes, live.Bytes, held.Bytes},
	} {
		if q.addLive > 0 && q.live+q.addLive > q.most {
			return grant.Errorf(vault.Quota, "a passport may have %d %s here, and this one has %d: delete some", q.most, q.what, q.live)
		}
		if q.addHeld > 0 && q.held+q.addHeld > 2*q.most {
			return grant.Errorf(vault.Quota, "with what it has deleted or overwritten, a passport may have %d %s here: "+
				"each deletion counts for four days", 2*q.most, q.what)
		}
	}
	return nil
}

// inRecord returns the disclosure of the place that a record has, or nil.
func (p *place) inRecord(record *registry.Record) *disclosed {
	for i := range p.Strands {
		if p.Strands[i].In(record) {
			return &p.Strands[i]
		}
	}
	return nil
}

func (p *place) shown(holder grant.Party) vault.Place {
	state := vault.Waiting
	if holder.Record == nil {
		state = vault.Unknown
	} else if p.inRecord(holder.Record) != nil {
		state = vault.Ready
	}
	return vault.Place{ID: p.ID, Path: p.Path, State: state}
}

func (g *Gate) disclose(c *call, id, text string) error {
	d, err := registry.ParseDisclosure(text)
	if err != nil {
		return err
	}
	if d.Strand.Provider != g.config.Provider {
		return grant.Errorf(grant.NotYours, "the disclosure names the provider %s: expected %s", d.Strand.Provider, g.config.Provider)
	}
	who, err := g.client(c, newProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	var p place
	strand := grant.Strand{Digest: d.Digest, Public: d.Strand.Visibility == registry.Public, Class: d.Strand.Class}
	err = g.store.update(c.r.Context(), who.id, func(t *rows) (err error) {
		var ok bool
		if p, ok = t.placeOf(who.id, d.Strand.Path); !ok || p.ID != id {
			return errNotYours
		}
		if strand.Public && !strand.In(who.Record) {
			t.schedule(g.now().Add(time.Minute), workAccept, p.Path)
		}
		return g.addDisclosure(t, &p, who.party, strand, text)
	})
	if err == nil {
		err = g.accept(c.r.Context(), who.party, &p)
	}
	if err != nil {
		return err
	}
	return c.json(http.StatusOK, p.shown(who.Party))
}

// addDisclosure keeps a disclosure beside the earlier ones. It drops only those that no recovery can bring
// back, so a thief cannot push the owner's out.
func (g *Gate) addDisclosure(t *rows, p *place, holder *party, strand grant.Strand, text string) error {
	if !slices.ContainsFunc(p.Strands, func(s disclosed) bool { return s.Digest == strand.Digest }) {
		p.Strands = append(p.Strands, disclosed{Strand: strand})
		t.put(disclosures+p.Path+" "+string(strand.Digest), text)
	}
	now, kept := g.now(), p.Strands[:0]
	for _, s := range p.Strands {
		switch {
		case s.In(holder.Record):
			s.Missing, p.Used = 0, true
		case s.Missing == 0 || s.Digest == strand.Digest:
			s.Missing = now.Unix()
		case now.Sub(time.Unix(s.Missing, 0)) > KeepDeleted && holder.settled(now):
			t.delete(disclosures + p.Path + " " + string(s.Digest))
			continue
		}
		kept = append(kept, s)
	}
	if p.Strands = kept; len(kept) > maxDisclosures {
		return grant.Errorf(vault.Quota, "a place may have %d disclosures: earlier ones go after four days", maxDisclosures)
	}
	t.put(places+p.Path, p)
	return nil
}

func (g *Gate) deletePlace(c *call, id string) error {
	who, err := g.client(c, recentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	var p place
	path := c.r.URL.Query().Get("path")
	if !registry.ValidPath(path) {
		return grant.Errorf(vault.Invalid, "path: expected that of the place, so that a repeated request cannot delete a newer one")
	}
	found, err := g.store.read(c.r.Context(), places+path, &p)
	if err != nil {
		return err
	}
	if found && p.Holder == who.id && p.ID == id { // otherwise it is gone already, for all that she may know
		if err := g.removePlace(c.r.Context(), p); err != nil {
			return err
		}
	}
	return c.empty(http.StatusNoContent)
}

// removePlace revokes the grants of a place, and deletes it so that it can be brought back.
func (g *Gate) removePlace(ctx context.Context, p place) error {
	for done := false; !done; { // a grant may be deposited meanwhile
		var before account
		if _, err := g.store.read(ctx, accounts+string(p.Holder), &before); err != nil {
			return err
		}
		if err := g.revokeAll(ctx, p); err != nil {
			return err
		}
		err := g.store.update(ctx, p.Holder, func(t *rows) error {
			a := t.account(p.Holder)
			done = a.Day == before.Day && a.Deposits == before.Deposits
			if now, ok := t.placeOf(p.Holder, p.Path); ok && done {
				now.Deleted = g.keepDeleted(t, now, "", file{Size: now.Usage.Bytes})
				a.Live.add(-1, now.Usage)
				t.putAccount(p.Holder, a)
				t.put(places+p.Path, now)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return g.contents.clear(ctx, p.Path)
}

// listHolder answers GET dcann/holder.
func (g *Gate) listHolder(c *call) error {
	who, err := g.client(c, lastProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	after, err := c.after()
	if err != nil {
		return err
	}
	var all vault.Holder
	err = g.store.view(c.r.Context(), func(t *rows) error {
		for _, p := range t.placesOf(who.id) {
			if p.Deleted != "" {
				continue
			}
			shown, s := p.shown(who.Party), p.inRecord(who.Record)
			if s == nil && len(p.Strands) > 0 {
				s = &p.Strands[len(p.Strands)-1]
			}
			if s != nil {
				t.get(disclosures+p.Path+" "+string(s.Digest), &shown.Disclosure)
			}
			all.Places = append(all.Places, shown)
		}
		all.Grants, all.Next = g.grantsOf(t, who.id, after)
		return nil
	})
	if err != nil {
		return err
	}
	return c.json(http.StatusOK, all)
}

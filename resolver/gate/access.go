package gate

import (
	"context"
	"net/http"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// allowed is a request that has passed the check of its grant.
type allowed struct {
	name  grant.Name
	row   grantRow
	facts grant.Facts
}

// allow runs the check for one strand of a grant. choose picks its path from those of the grant.
func (g *Gate) allow(ctx context.Context, name grant.Name, key jws.Multikey, action grant.Action,
	choose func(paths []string) string) (*allowed, error) {
	a := &allowed{name: name, facts: grant.Facts{Now: g.now(), Action: action, TokenKey: key}}
	f, content := &a.facts, &a.row.Content
	var holder account
	err := g.store.view(ctx, func(t *rows) error {
		if !recall(t, grants+string(name), &a.row) {
			return grant.Errorf(vault.Unauthorised, "this vault has no such grant")
		}
		f.Deposit, f.Path = a.row.Deposit, choose(content.Paths)
		if err := grant.CheckScope(content, f); err != nil {
			return err
		}
		recall(t, accounts+string(content.Iss), &holder)
		switch p := (place{}); {
		case holder.Blocked:
		case content.LinksAlone():
			p = t.allPlaces(content.Iss)
			f.Strands = p.strands()
		case recall(t, places+f.Path, &p) && p.belongsTo(content.Iss):
			f.Strands = p.strands()
		}
		recall(t, a.accessesKey(), &f.Accesses)
		return nil
	})
	if err != nil {
		return nil, err
	}
	age := g.config.Outage
	if action == grant.Append {
		age = fresh
	}
	provider, _ := g.provider(ctx) // Check says what is wrong with it
	f.Provider = provider.aged(age, f.Now)
	f.Holder = g.parties.atLeast(ctx, content.Iss, holder.Seq).aged(age, f.Now)
	if !content.Open() {
		f.Grantee = g.parties.get(ctx, content.Grantee.ID).aged(age, f.Now)
	}
	return a, grant.Check(content, f)
}

func (a *allowed) accessesKey() string { return grants + string(a.name) + "/" + a.facts.Path }

// containing chooses the path that a route lies in.
func containing(route string) func([]string) string {
	return func(paths []string) string {
		for _, path := range paths {
			if rest, ok := strings.CutPrefix(route, path); ok && strings.HasPrefix(rest, "/") {
				return path
			}
		}
		return ""
	}
}

// again runs the check once more, with what other requests may have changed. The update holds the holder's
// lock, so no revocation and no other access comes between this and the receipt.
func (g *Gate) again(t *rows, a *allowed) error {
	a.row, a.facts.Accesses = grantRow{}, grant.Accesses{}
	recall(t, grants+string(a.name), &a.row)
	t.get(a.accessesKey(), &a.facts.Accesses)
	a.facts.Now, a.facts.Deposit = g.now(), a.row.Deposit
	return grant.Check(&a.row.Content, &a.facts)
}

// addAccess counts a new access, and returns its receipt.
func (g *Gate) addAccess(t *rows, a *allowed, c grant.ReceiptContent) (string, error) {
	t.put(a.accessesKey(), a.facts.Accesses.Add(a.facts.Action, a.row.Content.Frequency, a.facts.Now))
	c.Path = a.facts.Path
	return g.addReceipt(t, a.name, &a.row, c)
}

// watches returns the checks for a transfer under way. They see what any gate of the provider has done.
func (g *Gate) watches(ctx context.Context, a *allowed) (ended, allowed func() error) {
	content, path, key := a.row.Content, a.facts.Path, a.facts.TokenKey
	ended = func() error {
		var row grantRow
		if err := g.store.view(ctx, func(t *rows) error { recall(t, grants+string(a.name), &row); return nil }); err != nil {
			return err
		}
		return grant.CheckScope(&content, &grant.Facts{Now: g.now(), Deposit: row.Deposit, Path: path})
	}
	return ended, func() error {
		_, err := g.allow(ctx, a.name, key, "", func([]string) string { return path })
		return err
	}
}

func (g *Gate) readGranted(c *call, name grant.Name, key jws.Multikey, route string) error {
	ctx := c.r.Context()
	a, err := g.allow(ctx, name, key, grant.Read, containing(route))
	if err != nil {
		return err
	}
	return g.read(c, a, route, func() error {
		if a.facts.Accesses.Reading(g.now()) {
			return nil
		}
		receipt := grant.ReceiptContent{Event: grant.EventRead, Path: a.facts.Path}
		signed, err := g.nextReceipt(name, &a.row, receipt, g.now()).Sign(g.signer())
		if err != nil {
			return err
		}
		return g.store.update(ctx, a.row.Content.Iss, func(t *rows) error {
			if err := g.again(t, a); err != nil || a.facts.Accesses.Reading(a.facts.Now) {
				return err
			}
			t.signed = signed
			_, err := g.addAccess(t, a, receipt)
			return err
		})
	})
}

// read sends a file or a listing. begin runs before the first byte of a successful answer.
func (g *Gate) read(c *call, a *allowed, route string, begin func() error) error {
	at, err := targetOf(a.row.Content.Iss, a.facts.Path, route)
	if err != nil {
		return err
	}
	w := &transfer{call: c, begin: begin}
	w.watch(g.watches(c.r.Context(), a))
	return w.result(g.contents.read(w, c, at))
}

// readOpen answers a read without a token, if an open grant allows it. It writes no receipt.
func (g *Gate) readOpen(c *call, route string) error {
	var open []entry[anyValue]
	err := g.store.view(c.r.Context(), func(t *rows) error {
		for path := range pathsIn(route) {
			if len(open) == 0 && registry.ValidPath(path) {
				open = scan[anyValue](t, openGrants+path+" ", "", maxOpenGrants)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	refusal := error(errNoToken)
	for _, e := range open {
		a, err := g.allow(c.r.Context(), grant.Name(e.key), "", grant.Read, containing(route))
		if refusal = err; err == nil {
			return g.read(c, a, route, func() error {
				c.w.Header().Add("Link", "<"+a.row.Content.Terms.URI+`>; rel="license"`)
				return nil
			})
		}
	}
	return refusal
}

// appendGranted answers any request under a grant that is not a read.
func (g *Gate) appendGranted(c *call, name grant.Name, key jws.Multikey, route string) error {
	ctx, action := c.r.Context(), grant.Append
	if c.r.Method != http.MethodPost {
		action = grant.Action(c.r.Method) // no grant has that
	}
	a, err := g.allow(ctx, name, key, action, containing(route))
	if err != nil {
		return err
	}
	if route != a.facts.Path+"/" {
		return grant.Errorf(grant.OutsideGrant, "post to the strand's location itself: the vault chooses the file's name")
	}
	body, err := g.upload(c, key)
	if err != nil {
		return err
	}
	defer body.end()
	l := g.config.Limits
	usedUp := grant.Errorf(vault.Quota, "a grant may add %d files with %d bytes in all", l.AppendFiles, l.AppendBytes)
	if a.row.Appended.Files >= l.AppendFiles {
		return usedUp
	}
	if err := body.limit(l.AppendBytes-a.row.Appended.Bytes, usedUp); err != nil {
		return err
	}
	body.watch(g.watches(ctx, a))
	at := target{a.row.Content.Iss, a.facts.Path, g.now().UTC().Format("20060102T150405Z-") + randomName()[:10] + body.extension()}
	answer := vault.Receipted{Name: at.name}
	err = g.contents.add(ctx, at, body, func(t *rows) (err error) {
		if err := g.again(t, a); err != nil {
			return err
		}
		if a.row.Appended.add(1, usage{Files: 1, Bytes: body.size}); a.row.Appended.Files > l.AppendFiles ||
			a.row.Appended.Bytes > l.AppendBytes {
			return usedUp
		}
		answer.Receipt, err = g.addAccess(t, a, grant.ReceiptContent{Event: grant.EventAppended, File: at.name, S256: body.digest()})
		return err
	})
	if err := body.result(err); err != nil {
		if grant.ReasonOf(err) == vault.Quota && err != error(usedUp) { // how much she keeps is not the grantee's business
			return grant.Errorf(vault.Quota, "the holder's vault is full")
		}
		return err
	}
	c.w.Header().Set("Location", c.self.Issuer+at.route())
	return c.json(http.StatusCreated, answer)
}

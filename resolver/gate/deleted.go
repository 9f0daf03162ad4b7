package gate

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// keepDeleted notes a file of a place, or the place itself if name is empty, as something that can be brought
// back. It returns the id for that.
func (g *Gate) keepDeleted(t *rows, p place, name string, f file) (id string) {
	now := g.now()
	id = timeKey(now) + randomName()[:8]
	key := string(p.Holder) + "/" + id
	t.put(deletedOf+key, deleted{Place: p.ID, Path: p.Path, Name: name, File: f, Time: now.Unix()})
	t.schedule(now.Add(KeepDeleted), workPurge, key)
	return id
}

// listDeleted answers GET dcann/deleted.
func (g *Gate) listDeleted(c *call) error {
	who, err := g.client(c, recentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	after, err := c.after()
	if err != nil {
		return err
	}
	var l vault.DeletedList
	err = g.store.view(c.r.Context(), func(t *rows) error {
		for i, e := range scan[deleted](t, deletedOf+string(who.id)+"/", after, page) {
			d, when := e.value, time.Unix(e.value.Time, 0).UTC()
			l.Items = append(l.Items, vault.Deleted{ID: e.key, Place: d.Place, Path: d.Path, Name: d.Name, Size: d.File.Size,
				Deleted: when, Until: when.Add(KeepDeleted)})
			if i == page-1 {
				l.Next = e.key
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.json(http.StatusOK, l)
}

// undelete answers POST dcann/deleted/{id}. No quota refuses it: a thief could have used that up.
func (g *Gate) undelete(c *call, id string) error {
	who, err := g.client(c, recentProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	if who.account.Blocked {
		return errBlocked
	}
	err = g.store.update(c.r.Context(), who.id, func(t *rows) error {
		var d deleted
		var p place
		key := deletedOf + string(who.id) + "/" + id
		if !t.get(key, &d) || !t.get(places+d.Path, &p) || p.Holder != who.id {
			return grant.Errorf(vault.NotFound, "nothing with this id can be brought back: it was already, or four days have passed")
		}
		t.delete(key)
		if d.Name == "" {
			a := t.account(who.id)
			a.Live.add(1, p.Usage)
			p.Deleted = ""
			t.putAccount(who.id, a)
			t.put(places+p.Path, p)
			return nil
		}
		at := target{who.id, d.Path, d.Name}
		if err := t.checkFolders(at); err != nil {
			return err
		}
		g.replace(t, at, &d.File, usage{})
		return nil
	})
	if err != nil {
		return err
	}
	return c.empty(http.StatusNoContent)
}

// purge ends the time in which something can be brought back. key is passport + "/" + id.
func (g *Gate) purge(ctx context.Context, key string) error {
	passport, _, _ := strings.Cut(key, "/")
	holder := registry.ID(passport)
	for done := false; !done; {
		err := g.store.update(ctx, holder, func(t *rows) error {
			var d deleted
			var p place
			switch done = true; {
			case !t.get(deletedOf+key, &d):
				return nil
			case d.Name != "":
				g.dropFile(t, holder, d.File)
			case t.get(places+d.Path, &p):
				done = g.dropPlace(t, p)
			}
			if done {
				t.delete(deletedOf + key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// dropFile gives up the content of a file whose row is deleted.
func (g *Gate) dropFile(t *rows, holder registry.ID, f file) {
	a := t.account(holder)
	a.Held.add(-1, usage{Files: 1, Bytes: f.Size})
	t.putAccount(holder, a)
	t.schedule(g.now(), workBlob, f.Blob)
}

// dropPlace removes a page of a place's files for good. After the last it removes the place, and returns true.
func (g *Gate) dropPlace(t *rows, p place) (done bool) {
	some := scan[file](t, files+p.Path+"/", "", page)
	var dropped, change usage
	for _, e := range some {
		t.delete(files + p.Path + "/" + e.key)
		t.schedule(g.now(), workBlob, e.value.Blob)
		dropped.add(1, usage{Files: 1, Bytes: e.value.Size})
	}
	if done = len(some) < page; done {
		dropped.Places = 1
	}
	change.add(-1, dropped)
	if t.count(p, change, change); !done {
		return false
	}
	for _, s := range p.Strands {
		t.delete(disclosures + p.Path + " " + string(s.Digest))
	}
	t.delete(placesOf + string(p.Holder) + "/" + p.Path)
	t.delete(places + p.Path)
	return true
}

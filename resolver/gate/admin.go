package gate

import (
	"context"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file has what the provider does. A refusal is a *grant.Error with a reason of package vault.

// Invite returns a code with which one passport gets its first place, within the time valid.
func (g *Gate) Invite(ctx context.Context, valid time.Duration) (code string, _ error) {
	if valid <= 0 {
		return "", grant.Errorf(vault.Invalid, "an invitation is valid for %s: expected more than 0", valid)
	}
	code = randomName()
	return code, g.store.update(ctx, invitations, func(t *rows) error {
		t.put(invitationKey(code), g.now().Add(valid).Unix())
		return nil
	})
}

// invitationKey ignores what people change when they copy a code.
func invitationKey(code string) string {
	sum := sha256.Sum256([]byte(strings.Trim(strings.ToLower(strings.Join(strings.Fields(code), "")), `"'.`)))
	return invitations + jws.EncodeBase64(sum[:])
}

func (g *Gate) useInvitation(t *rows, code string) error {
	var until int64
	key := invitationKey(code)
	if t.lock(registry.ID(key)); code == "" {
		return grant.Errorf(vault.InvitationNeeded, "this vault takes new customers by invitation: ask its provider for one")
	}
	if !t.get(key, &until) || g.now().Unix() >= until {
		return grant.Errorf(vault.InvitationNeeded, "the invitation is mistyped, used or expired: ask the provider for a new one")
	}
	t.delete(key)
	return nil
}

// PlaceInfo is a place as its provider sees it. With an upstream, Files and Bytes are 0.
type PlaceInfo struct {
	Passport registry.ID `json:"passport"`
	ID       string      `json:"id"`
	Path     string      `json:"path"`
	Files    int64       `json:"files"`
	Bytes    int64       `json:"bytes"`
	Created  time.Time   `json:"created"`
	Deleted  bool        `json:"deleted,omitzero"` // it can still be brought back
	Blocked  bool        `json:"blocked,omitzero"`
}

// PlaceFilter chooses places. The zero value chooses all.
type PlaceFilter struct {
	Passport registry.ID

	// Gone chooses the places of passports that are proved to be deactivated or erased. It resolves each
	// passport, and fails if one cannot be proved. A gate never deletes such places by itself.
	Gone bool
}

// Places calls fn for each place, in the order of passports, until it fails.
func (g *Gate) Places(ctx context.Context, filter PlaceFilter, fn func(PlaceInfo) error) error {
	prefix := placesOf
	if filter.Passport != "" {
		prefix += string(filter.Passport) + "/"
	}
	var unproved error
	err := each(ctx, g.store, prefix, func(key string, _ anyValue) error {
		_, path, _ := strings.Cut((prefix + key)[len(placesOf):], "/")
		var p place
		var a account
		err := g.store.view(ctx, func(t *rows) error {
			if t.get(places+path, &p) {
				a = t.account(p.Holder)
			}
			return nil
		})
		if err != nil || p.Holder == "" {
			return err
		}
		if filter.Gone {
			holder := g.parties.get(ctx, p.Holder)
			if holder.Unproved != nil {
				unproved = holder.Unproved
			}
			if !holder.gone() {
				return nil
			}
		}
		return fn(PlaceInfo{p.Holder, p.ID, p.Path, p.Usage.Files, p.Usage.Bytes, time.Unix(p.Created, 0).UTC(), p.Deleted != "", a.Blocked})
	})
	if err == nil && unproved != nil {
		return grant.Errorf(grant.ReasonOf(unproved), "the list may lack places: %v", unproved)
	}
	return err
}

// AddPlace gives a passport the place with this id at a path that the provider chooses, such as that of an
// account in the vault behind the gate. It can be repeated.
func (g *Gate) AddPlace(ctx context.Context, passport registry.ID, id, path string) error {
	path = strings.Trim(path, "/")
	first, _, _ := strings.Cut(path, "/")
	if _, err := registry.ParseID(string(passport)); err != nil {
		return grant.Errorf(vault.Invalid, "passport: %v", err)
	}
	switch {
	case !registry.ValidLabel(id):
		return grant.Errorf(vault.Invalid, "id %.40q: expected that of a strand, [a-z][a-z0-9-]{0,31}", id)
	case !registry.ValidPath(path) || vault.CheckName(path) != nil:
		return grant.Errorf(vault.Invalid, "path %.80q: expected 1 to 4 segments of [A-Za-z0-9._~-]{1,64}, none of only dots", path)
	case path == placePrefix || first+"/" == vault.PathReserved || first == ".well-known":
		return grant.Errorf(vault.Conflict, "the gate reserves the path %s", first)
	}
	return g.store.update(ctx, passport, func(t *rows) error {
		t.lock(places)
		for _, p := range t.placesOf(passport) {
			if p.ID == id && p.Deleted == "" && p.Path == path {
				return nil
			} else if p.ID == id && p.Deleted == "" {
				return grant.Errorf(vault.Conflict, "the passport has the place %s at %s: choose another id", id, p.Path)
			}
		}
		taken := len(scan[anyValue](t, places+path+"/", "", 1)) > 0
		for above := range pathsIn(path + "/") {
			taken = taken || t.get(places+above, new(anyValue))
		}
		if taken {
			return grant.Errorf(vault.Conflict, "another place is at %s, contains it or lies in it", path)
		}
		return g.addPlace(t, t.account(passport), place{Holder: passport, ID: id, Path: path, Used: true})
	})
}

// RemovePlace revokes the grants of the place at a path, and deletes it as its holder could.
func (g *Gate) RemovePlace(ctx context.Context, path string) error {
	var p place
	found, err := g.store.read(ctx, places+strings.Trim(path, "/"), &p)
	if err != nil {
		return err
	}
	if !found {
		return grant.Errorf(vault.NotFound, "there is no place at %.80q", path)
	}
	if _, err := g.provider(ctx); g.self.Load() == nil { // receipts need the id of the gate's key
		return err
	}
	return g.removePlace(ctx, p)
}

// Block blocks a customer, or ends that. A blocked passport gets no new place, file or grant, and nobody reads
// under its grants. It can still read and delete its data, and revoke.
func (g *Gate) Block(ctx context.Context, passport registry.ID, blocked bool) error {
	return g.store.update(ctx, passport, func(t *rows) error {
		a := t.account(passport)
		if !a.Customer {
			return grant.Errorf(vault.NotFound, "%.80s has never had a place here", passport)
		}
		a.Blocked = blocked
		t.putAccount(passport, a)
		return nil
	})
}

// RemoveFile removes a file for good, with its versions that could be brought back. route is the path of its
// place, "/" and its name.
func (g *Gate) RemoveFile(ctx context.Context, route string) error {
	var at target
	route = strings.TrimPrefix(route, "/")
	err := g.store.view(ctx, func(t *rows) (err error) {
		for path := range pathsIn(route) {
			if p := (place{}); t.get(places+path, &p) {
				at, err = targetOf(p.Holder, path, route)
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if at.folder() {
		return grant.Errorf(vault.NotFound, "%.120q is no file in a place: expected the place's path, a slash and a name", route)
	}
	if p, ok := g.contents.(proxied); ok {
		return p.remove(ctx, at)
	}
	err = g.store.update(ctx, at.holder, func(t *rows) error {
		if t.file(at) != nil {
			g.replace(t, at, nil, usage{})
		}
		prefix, found := deletedOf+string(at.holder)+"/", false
		for _, e := range scan[deleted](t, prefix, "", 1<<30) {
			if e.value.Path == at.path && e.value.Name == at.name {
				t.delete(prefix + e.key)
				g.dropFile(t, at.holder, e.value.File)
				found = true
			}
		}
		if !found {
			return errNoFile
		}
		return nil
	})
	return err
}

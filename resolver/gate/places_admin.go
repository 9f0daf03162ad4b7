package gate

import (
	"context"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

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

// each calls fn for each place that the filter chooses, in the order of passports.
func (ps *placeSet) each(ctx context.Context, filter PlaceFilter, fn func(PlaceInfo) error) error {
	prefix := placesOf
	if filter.Passport != "" {
		prefix += string(filter.Passport) + "/"
	}
	var unproved error
	err := each(ctx, ps.store, prefix, func(key string, _ anyValue) error {
		_, path, _ := strings.Cut((prefix + key)[len(placesOf):], "/")
		var p place
		var a account
		err := ps.store.view(ctx, func(t *rows) error {
			if t.get(places+path, &p) {
				a = t.account(p.Holder)
			}
			return nil
		})
		if err != nil || p.Holder == "" {
			return err
		}
		if filter.Gone {
			holder := ps.parties.get(ctx, p.Holder)
			if holder.Unproved != nil {
				unproved = holder.Unproved
			}
			if !holder.gone() {
				return nil
			}
		}
		return fn(PlaceInfo{p.Holder, p.ID, p.Path, p.Usage.Files, p.Usage.Bytes, time.Unix(p.Created, 0).UTC(),
			p.Deleted != "", a.Blocked})
	})
	if err == nil && unproved != nil {
		return grant.Errorf(grant.ReasonOf(unproved), "the list may lack places: %v", unproved)
	}
	return err
}

// addAt gives a passport a place at a path that the provider chooses.
func (ps *placeSet) addAt(ctx context.Context, passport registry.ID, id, path string) error {
	path = strings.Trim(path, "/")
	first, _, _ := strings.Cut(path, "/")
	if _, err := registry.ParseID(string(passport)); err != nil {
		return grant.Errorf(vault.Invalid, "passport: %v", err)
	}
	if err := checkPlaceID(id); err != nil {
		return err
	}
	switch {
	case !registry.ValidPath(path) || vault.CheckStoredName(path) != nil:
		return grant.Errorf(vault.Invalid, "path %.80q: expected 1 to 4 segments of [A-Za-z0-9._~-]{1,64}, none of only dots", path)
	case path == placePrefix || first+"/" == vault.PathReserved || first == ".well-known":
		return grant.Errorf(vault.Conflict, "the gate reserves the path %s", first)
	}
	return ps.store.update(ctx, passport, func(t *rows) error {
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
		return ps.add(t, t.account(passport), place{Holder: passport, ID: id, Path: path, Used: true})
	})
}

// removeAt removes the place at a path, whoever its holder is.
func (ps *placeSet) removeAt(ctx context.Context, path string) error {
	var p place
	found, err := ps.store.read(ctx, places+strings.Trim(path, "/"), &p)
	if err != nil {
		return err
	}
	if !found {
		return grant.Errorf(vault.NotFound, "there is no place at %.80q", path)
	}
	if err := ps.provider.requireIdentity(ctx); err != nil { // receipts need the id of the gate's key
		return err
	}
	return ps.remove(ctx, p)
}

package holder

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// Deleted is a file or a place that can be brought back.
type Deleted struct {
	vault.Deleted
	Provider registry.ID `json:"provider"`
}

// Trash lists and brings back what her vaults keep of deleted files and places.
type Trash struct {
	record *record
	gates  *gates
	vaults *Vaults
}

// List returns what her vaults can bring back, oldest first: of the strand with this name, or of all for
// "". Names of files begin with prefix. The error tells of vaults that were not reached.
func (tr *Trash) List(ctx context.Context, name, prefix string) (list []Deleted, unreached error) {
	var providers []registry.ID
	for _, d := range tr.record.known {
		if name == "" || d.Strand.ID == name {
			providers = append(providers, d.Strand.Provider)
		}
	}
	if d, err := tr.record.strand(name); err == nil {
		providers = []registry.ID{d.Strand.Provider}
	} else if providers == nil {
		providers = tr.record.providers()
	}
	for _, provider := range unique(providers) {
		s, err := tr.gates.session(ctx, provider)
		var all []vault.Deleted
		if err == nil {
			all, err = s.Deleted(ctx)
		}
		unreached = errors.Join(unreached, err)
		for _, d := range all {
			if (name == "" || d.Place == name) && strings.HasPrefix(d.Name, prefix) {
				list = append(list, Deleted{d, provider})
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Deleted) int { return a.Deleted.Deleted.Compare(b.Deleted.Deleted) })
	return list, unreached
}

// Undelete brings back the last version of a file, or the one with this id. Without a file, it brings back the
// place if that was deleted, with its strand, and each file that is missing in it.
func (tr *Trash) Undelete(ctx context.Context, name, file, version string) (back []Deleted, err error) {
	if file == "" && version == "" {
		if back, err = tr.undeletePlace(ctx, name); err != nil {
			return nil, err
		}
	}
	s, path, err := tr.vaults.Place(ctx, name)
	if err != nil {
		return back, err
	}
	all, err := tr.List(ctx, name, "")
	if err != nil {
		return back, err
	}
	there := map[string]bool{"": true}
	if file == "" && version == "" {
		files, err := s.Files(ctx, path)
		if err != nil {
			return back, err
		}
		for _, f := range files {
			there[f.Name] = true
		}
	}
	for _, d := range slices.Backward(all) {
		if d.Path != path || there[d.Name] || file != "" && d.Name != file || version != "" && d.ID != version {
			continue
		}
		if err := s.Undelete(ctx, d.ID); err != nil {
			return back, err
		}
		there[d.Name], back = true, append(back, d)
	}
	if back == nil && file+version != "" {
		err = fact.NoVersion.Of(registry.Errorf(registry.NotFound, "the vault has no such earlier version"), name)
	}
	return back, err
}

// undeletePlace brings back a place that is gone, and puts its strand back into the passport.
func (tr *Trash) undeletePlace(ctx context.Context, name string) (back []Deleted, err error) {
	all, unreached := tr.List(ctx, name, "")
	d, missing := tr.record.strand(name)
	found := missing == nil
	if !found { // an interrupted command may have brought the place back
		d, found = tr.strandOfPlace(ctx, name)
	}
	if !found { // the clocks of two vaults do not tell which place was her last
		last, _ := tr.record.lastSigned(slices.DeleteFunc(slices.Clone(tr.record.known),
			func(k registry.Disclosure) bool { return k.Strand.ID != name })...)
		elsewhere := func(gone Deleted) bool {
			return gone.Name != "" || gone.Provider != last.Strand.Provider || gone.Path != last.Strand.Path
		}
		if there := slices.DeleteFunc(slices.Clone(all), elsewhere); len(there) > 0 {
			all = there
		}
	}
	for _, gone := range slices.Backward(all) {
		if gone.Name == "" && (!found || gone.Provider == d.Strand.Provider && gone.Path == d.Strand.Path) {
			if err := tr.gates.sessions[gone.Provider].Undelete(ctx, gone.ID); err != nil {
				return nil, err
			}
			back = append(back, gone)
			break
		}
	}
	if !found {
		if d, found = tr.strandOfPlace(ctx, name); !found {
			return back, cmp.Or(unreached, missing)
		}
	}
	_, err = tr.vaults.setStrands(ctx, d.Strand)
	return back, err
}

// strandOfPlace returns the last strand of the place with this name, at one of the vaults that were asked before.
// The vault's copy counts only if she has signed it. Otherwise a vault could make the strand public.
func (tr *Trash) strandOfPlace(ctx context.Context, name string) (_ registry.Disclosure, found bool) {
	for provider, s := range tr.gates.sessions {
		held, _ := s.Holder(ctx) // List has reported a vault that does not answer
		for _, place := range held.Places {
			theirs, _ := registry.ParseDisclosure(place.Disclosure)
			candidates := slices.DeleteFunc(append(slices.Clone(tr.record.known), theirs), func(d registry.Disclosure) bool {
				return d.Strand.ID != name || d.Strand.Provider != provider || d.Strand.Path != place.Path
			})
			if d, ok := tr.record.lastSigned(candidates...); ok {
				return d, true
			}
		}
	}
	return registry.Disclosure{}, false
}

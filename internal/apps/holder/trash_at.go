package holder

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// chooseAt returns the deleted versions that were in force at sel.At, and names the files that had none. deleted is oldest
// first. It goes by the gate's own times, since a thief can give a file any other.
func (tr *Trash) chooseAt(ctx context.Context, s registry.Strand, sel Selection, deleted []Deleted,
	files []vault.Item) []Deleted {
	at := sel.At
	live := map[string]time.Time{} // when each present file was stored
	inUse := false                 // the present place had a file at that time
	for _, f := range files {
		live[f.Name] = f.Stored
		if f.Stored.IsZero() {
			live[f.Name] = f.Modified
		}
		inUse = inUse || !live[f.Name].After(at)
	}

	versions := map[string][]Deleted{}
	for _, d := range deleted {
		samePlace := d.Provider == s.Provider && d.Path == s.Path
		if samePlace && !d.Stored.IsZero() && !d.Stored.After(at) {
			inUse = true
		}
		if d.Deleted.Deleted.After(at) {
			versions[d.Name] = append(versions[d.Name], d)
		}
	}

	// A copy counts as stored at its move, and the old vault does not list the files of a deleted place.
	moved := !inUse && len(tr.placesLeft(ctx, s)) > 0
	if moved {
		tr.device.say("WARNING: files that were created after the requested time may be restored too, "+
			"each in its oldest version. Strand %s may have moved to this vault after that time, "+
			"and the vault knows only when the files were moved, not when they were created", s.ID)
	}

	var chosen []Deleted
	names := slices.AppendSeq(slices.Collect(maps.Keys(live)), maps.Keys(versions))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		stored, present := live[name]
		d, ok := versionAt(at, versions[name])
		inForce := present && !stored.After(at)
		switch {
		case ok && (!inForce || d.Stored.After(stored)):
			chosen = append(chosen, d)
		case inForce || sel.File != "" && sel.File != name:
		case moved && versions[name] != nil:
			d = slices.MinFunc(versions[name], func(a, b Deleted) int { return a.Stored.Compare(b.Stored) })
			if !present || d.Stored.Before(stored) {
				chosen = append(chosen, d)
			}
		case moved:
		case present:
			tr.device.say("WARNING: %s/%s was stored after the requested time and has no earlier version: it was left unchanged",
				s.ID, name)
		default:
			tr.device.say("WARNING: %s/%s was stored and deleted after the requested time: it stays deleted", s.ID, name)
		}
	}
	return chosen
}

// versionAt returns the version of a file that was stored last before a time, of those that were deleted after it. An
// earlier gate gives no Stored: then the first one counts.
func versionAt(at time.Time, versions []Deleted) (best Deleted, ok bool) {
	for _, d := range versions {
		if !d.Stored.After(at) && (!ok || d.Stored.After(best.Stored)) {
			best = d
			ok = true
		}
	}
	return best, ok
}

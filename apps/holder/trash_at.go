package holder

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// chooseAt returns the deleted versions that were current at sel.At, and warns about files that had no version at that time. The
// "deleted" list must be sorted oldest first. chooseAt uses the gate's own timestamps, since a thief can set any modification
// time.
func (tr *Trash) chooseAt(ctx context.Context, s registry.Strand, sel UndeleteSelection, deleted []TrashItem,
	files []vault.Item) []TrashItem {
	at := sel.At
	live := map[string]time.Time{} // when each existing file was stored
	inUse := false                 // true if the current folder already contained a file at time sel.At
	for _, f := range files {
		live[f.Name] = f.Stored
		if f.Stored.IsZero() {
			live[f.Name] = f.Modified
		}
		inUse = inUse || !live[f.Name].After(at)
	}

	versions := map[string][]TrashItem{}
	for _, d := range deleted {
		sameFolder := d.Provider == s.Provider && d.Path == s.Path
		if sameFolder && !d.Stored.IsZero() && !d.Stored.After(at) {
			inUse = true
		}
		if d.Deleted.Deleted.After(at) {
			versions[d.Name] = append(versions[d.Name], d)
		}
	}

	// If the strand moved to this vault after sel.At, the files' creation times are unknown. This vault reports the time of the
	// move instead, and the old vault cannot help, because it does not list the files of a deleted folder.
	moved := !inUse && len(tr.foldersLeft(ctx, s)) > 0
	if moved {
		tr.device.say("WARNING: files that were created after the requested time may be restored too, "+
			"each in its oldest version. Strand %s may have moved to this vault after that time, "+
			"and the vault knows only when the files were moved, not when they were created", s.ID)
	}

	var chosen []TrashItem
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
			d = slices.MinFunc(versions[name], func(a, b TrashItem) int { return a.Stored.Compare(b.Stored) })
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

// versionAt returns the last version that was stored at or before the given time. All the versions must have been deleted after
// that time. If the gate does not report Stored, versionAt returns the first version.
func versionAt(at time.Time, versions []TrashItem) (best TrashItem, ok bool) {
	for _, d := range versions {
		if !d.Stored.After(at) && (!ok || d.Stored.After(best.Stored)) {
			best = d
			ok = true
		}
	}
	return best, ok
}

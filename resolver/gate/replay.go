package gate

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
)

// replay applies the acts of journals to a store. An act changes only what is older than itself, so journals can be
// replayed in any order, and more than once. A replay changes only rows, and so never touches an upstream.
type replay struct {
	store store
	trash *trash

	batch         map[string][]act // by subject
	size          int
	erases        bool // an act has erased a customer
	endings, rest int  // the acts that have changed something
}

// replayBatch bounds the memory of a replay. Each batch reads all places once, to find those with its aliases.
const replayBatch = 100_000

func newReplay(s store, now func() time.Time) *replay {
	return &replay{store: s, trash: &trash{store: s, now: now}, batch: map[string][]act{}}
}

// run replays the lines of a journal. After a *lineError, all other lines have been replayed.
func (r *replay) run(ctx context.Context, lines io.Reader) error {
	err := readActs(lines, func(a act) error {
		if a.kind == actEnd {
			changed, err := replayEnding(ctx, r.store, a.ending)
			if changed {
				r.endings++
			}
			return err
		}
		r.erases = r.erases || a.kind == actErase
		r.batch[a.subject] = append(r.batch[a.subject], a)
		r.size++
		if r.size < replayBatch {
			return nil
		}
		return r.flush(ctx)
	})
	if _, unread := errors.AsType[*lineError](err); err != nil && !unread {
		return err
	}
	return cmp.Or(r.flush(ctx), err)
}

func (r *replay) flush(ctx context.Context) error {
	if r.size == 0 {
		return nil
	}
	defer func() { clear(r.batch); r.size = 0 }()
	for _, acts := range r.batch {
		slices.SortFunc(acts, func(a, b act) int { return cmp.Compare(b.counter, a.counter) }) // newest first
	}
	err := each(ctx, r.store, accounts, func(id string, _ anyValue) error {
		if acts := r.batch[alias(id)]; acts != nil {
			if err := r.block(ctx, registry.ID(id), acts[0]); err != nil {
				return err
			}
		}
		return r.erase(ctx, registry.ID(id))
	})
	if err != nil {
		return err
	}
	if err := r.cancel(ctx); err != nil {
		return err
	}
	return eachReadable(ctx, r.store, places, func(_ string, p place) error {
		byName := map[string][]act{}
		for _, a := range r.batch[p.alias()] {
			byName[a.name] = append(byName[a.name], a)
		}
		acts := byName[""]
		if i := slices.IndexFunc(acts, func(a act) bool { return a.kind != actPurge }); i >= 0 {
			if err := r.place(ctx, p, acts[i]); err != nil {
				return err
			}
		}
		if len(acts) > 0 && acts[0].kind == actPurge && p.Act < acts[0].counter {
			return r.purgePlace(ctx, p, acts[0])
		}
		delete(byName, "")
		if len(byName) == 0 {
			return nil
		}
		return r.files(ctx, p, byName)
	})
}

func (r *replay) block(ctx context.Context, passport registry.ID, last act) error {
	return r.store.update(ctx, passport, func(t *rows) error {
		if a := t.account(passport); a.BlockAct < last.counter {
			a.Blocked = last.kind == actBlock
			a.BlockAct = last.counter
			a.Counter = max(a.Counter, last.counter)
			t.putAccount(passport, a)
			r.rest++
		}
		return nil
	})
}

// erase erases a customer again. It leaves an erase that is under way to Sweep, which also deletes at an upstream.
func (r *replay) erase(ctx context.Context, passport registry.ID) error {
	if !r.erases {
		return nil
	}
	var erased bool
	err := r.store.view(ctx, func(t *rows) error {
		if acts := r.batch[t.customer(passport).alias(passport)]; acts != nil {
			// A gate of an earlier release sets no Since when she joins again.
			joined := slices.ContainsFunc(t.placesOf(passport), func(p place) bool { return p.Created > acts[0].counter/1e6 })
			erased = !t.account(passport).Erasing && (t.customer(passport).Since != 0 || !joined)
		}
		return nil
	})
	if err != nil || !erased {
		return err
	}
	r.rest++
	return erasure{r.store, r.trash, r.trash.now, passport, true}.run(ctx)
}

// cancel removes the invitations that were cancelled, or whose customer was erased.
func (r *replay) cancel(ctx context.Context) error {
	all, err := allInvitations(ctx, r.store)
	for hash := range all {
		if err == nil && r.batch[invitationAlias(hash)] != nil {
			r.rest++
			err = r.store.update(ctx, invitations, func(t *rows) error { t.dropInvitation(hash, r.trash.now()); return nil })
		}
	}
	return err
}

func (r *replay) place(ctx context.Context, p place, last act) error {
	return r.store.update(ctx, p.Holder, func(t *rows) error {
		var now place
		if !t.get(places+p.Path, &now) || now.alias() != last.subject || now.Act >= last.counter {
			return nil
		}
		t.delete(folderSeen + p.Path) // the deletion has removed the folder at an upstream
		switch now.Act = last.counter; {
		case last.kind == actDelete && now.Deleted == "":
			r.trash.deletePlace(t, now)
			if last.version == byProvider {
				t.dismiss(now.Holder)
			}
		case last.kind == actUndelete && now.Deleted != "":
			r.trash.undeletePlace(t, now)
		default:
			t.put(places+p.Path, now)
		}
		r.rest++
		return nil
	})
}

// purgePlace removes a place for good, with its deleted files. The place goes last, so that another replay finishes the work.
func (r *replay) purgePlace(ctx context.Context, p place, purge act) error {
	r.rest++
	prefix := deletedOf + string(p.Holder) + "/"
	err := eachReadable(ctx, r.store, prefix, func(id string, d deleted) error {
		if d.Path != p.Path || d.Name == "" {
			return nil
		}
		return r.store.update(ctx, p.Holder, func(t *rows) error {
			if t.get(prefix+id, &d) {
				t.delete(prefix + id)
				r.trash.dropFile(t, p.Holder, d.File)
			}
			return nil
		})
	})
	for done := false; !done && err == nil; {
		err = r.store.update(ctx, p.Holder, func(t *rows) error {
			var now place
			if done = !t.get(places+p.Path, &now) || now.alias() != purge.subject; done {
				return nil
			}
			if done = r.trash.dropPlace(t, now); done {
				t.delete(prefix + now.Deleted)
				t.notePlaceGone(p.Holder, time.UnixMicro(purge.counter))
			}
			return nil
		})
	}
	return err
}

// files replays the acts on the files of a place. byName has them by the alias of the file's name.
func (r *replay) files(ctx context.Context, p place, byName map[string][]act) error {
	subject := p.alias()
	prefix := deletedOf + string(p.Holder) + "/"
	found := map[string][]string{} // by name: the keys of its versions in the trash
	err := each(ctx, r.store, files+p.Path+"/", func(name string, _ anyValue) error {
		if byName[alias(subject, name)] != nil {
			found[strings.Clone(name)] = nil
		}
		return nil
	})
	if err == nil {
		err = eachReadable(ctx, r.store, prefix, func(id string, d deleted) error {
			if d.Path == p.Path && byName[alias(subject, d.Name)] != nil {
				found[d.Name] = append(found[d.Name], prefix+id)
			}
			return nil
		})
	}
	for name, versions := range found {
		if err != nil {
			break
		}
		err = r.store.update(ctx, p.Holder, func(t *rows) error {
			r.file(t, target{p.Holder, p.Path, name}, versions, byName[alias(subject, name)])
			return nil
		})
	}
	return err
}

// file replays the acts on one name, which come newest first. versions are its keys in the trash.
func (r *replay) file(t *rows, at target, versions []string, acts []act) {
	if r.remove(t, at, versions, acts) {
		r.rest++
	}
	h := readHistory(t, at, versions)
	for _, a := range acts {
		if a.kind == actDelete || a.kind == actUndelete {
			h.apply(a)
		}
	}
	if h.store(t, at, r.trash) {
		r.rest++
	}
}

// remove drops the versions that an act has removed or purged.
func (r *replay) remove(t *rows, at target, versions []string, acts []act) (changed bool) {
	gone := func(f file) bool {
		return slices.ContainsFunc(acts, func(a act) bool {
			return a.kind == actRemove && f.stored() < a.counter || a.kind == actPurge && a.version == f.Blob
		})
	}
	if live := t.file(at); live != nil && gone(*live) {
		versions = append(slices.Clip(versions), r.trash.swap(t, at, nil, usage{}, 0))
	}
	for _, key := range versions {
		if d := (deleted{}); t.get(key, &d) && gone(d.File) {
			t.delete(key)
			r.trash.dropFile(t, at.holder, d.File)
			changed = true
		}
	}
	return changed
}

package gate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// work is something that is due at a time. Doing it twice does no harm, so sibling gates need not agree on who
// does it.
type work string

// The kinds of work, each with its subject.
const (
	workBlob    work = "blob"    // delete a blob that no row names: its name
	workPurge   work = "purge"   // remove what was deleted: passport + "/" + id
	workUnused  work = "unused"  // remove a place that is empty and never became ready: its path
	workAccept  work = "accept"  // accept a public strand that was disclosed before its update: the path
	workExpire  work = "expire"  // free the quota of an expired grant: its name
	workCopy    work = "copy"    // append an ended grant to the file of revocations: its name
	workReceipt work = "receipt" // sign the last receipt of a grant that a restore has ended: its name
)

// schedule adds work, and returns the key of its row.
func (t *rows) schedule(at time.Time, kind work, subject string) string {
	key := due + timeKey(at) + "/" + string(kind) + "/" + subject
	t.put(key, true)
	return key
}

var errNotDue = errors.New("not due")

// Sweep does the work that is due: it removes what can no longer be brought back, and the like. A gate calls
// it every minute. Work that fails is tried again ten minutes later.
func (g *Gate) Sweep(ctx context.Context) error {
	var failure error
	for did := true; did; { // some work makes more
		did = false
		now := timeKey(g.now().Add(time.Microsecond))
		err := each(ctx, g.store, due, func(key string, _ anyValue) error {
			when, rest, _ := strings.Cut(key, "/")
			if when >= now {
				return errNotDue
			}
			kind, subject, _ := strings.Cut(rest, "/")
			failed := g.do(ctx, work(kind), subject)
			if did = true; failed != nil {
				failure = fmt.Errorf("%s: %w", kind, failed)
			}
			return g.store.update(ctx, registry.ID(due), func(t *rows) error {
				if t.delete(due + key); failed != nil {
					t.schedule(g.now().Add(10*time.Minute), work(kind), subject)
				}
				return nil
			})
		})
		if err != nil && err != errNotDue {
			return err
		}
	}
	return errors.Join(failure, g.dropExpired(ctx, assertions), g.dropExpired(ctx, invitations), g.noteRevocationFile(ctx))
}

func (g *Gate) do(ctx context.Context, kind work, subject string) error {
	switch kind {
	case workBlob:
		if g.config.Blobs == nil {
			return nil
		}
		return g.config.Blobs.Delete(ctx, subject)
	case workPurge:
		return g.purge(ctx, subject)
	case workUnused, workAccept:
		var p place
		if found, err := g.store.read(ctx, places+subject, &p); !found || p.Deleted != "" {
			return err
		}
		if kind == workUnused {
			return g.dropUnused(ctx, p)
		}
		return g.accept(ctx, g.parties.afresh(ctx, p.Holder), &p)
	}
	var row grantRow
	if found, err := g.store.read(ctx, grants+subject, &row); !found {
		return err
	}
	how := ending{grant.Name(subject), row.Deposit.Provider, row.Deposit.Successor}
	switch kind {
	case workExpire:
		return g.expire(ctx, how.Grant, row.Content.Iss)
	case workCopy:
		return g.revocations.append(how)
	case workReceipt:
		if _, err := g.provider(ctx); g.self.Load() == nil {
			return err
		}
		_, err := g.end(ctx, how)
		return err
	}
	return errors.New("this release does not know such work")
}

func (g *Gate) expire(ctx context.Context, name grant.Name, holder registry.ID) error {
	return g.store.update(ctx, holder, func(t *rows) error {
		var row grantRow
		if t.get(grants+string(name), &row) && row.counts() {
			t.release(name, &row)
			row.Deposit.Stopped = grant.Expired
			t.put(grants+string(name), row)
		}
		return nil
	})
}

func (g *Gate) dropUnused(ctx context.Context, p place) error {
	if empty, err := g.contents.isEmpty(ctx, p); p.Used || !empty || err != nil {
		return err
	}
	if len(p.Strands) > 0 { // it may have become ready, and nobody has asked since
		holder := g.parties.get(ctx, p.Holder)
		if err := refusalFor(holder.aged(fresh, g.now())); err != nil || p.inRecord(holder.Record) != nil {
			return err
		}
	}
	return g.store.update(ctx, p.Holder, func(t *rows) error {
		now, ok := t.placeOf(p.Holder, p.Path)
		if ok && !now.Used && now.Usage.Files == 0 && len(now.Strands) == len(p.Strands) && !t.hasDeleted(now) {
			g.dropPlace(t, now)
		}
		return nil
	})
}

// hasDeleted reports whether a file of the place can be brought back.
func (t *rows) hasDeleted(p place) bool {
	for after := ""; ; {
		some := scan[deleted](t, deletedOf+string(p.Holder)+"/", after, page)
		for _, e := range some {
			if after = e.key; e.value.Path == p.Path {
				return true
			}
		}
		if len(some) < page {
			return false
		}
	}
}

// dropExpired deletes the rows with a prefix whose value is a time that has passed at every gate.
func (g *Gate) dropExpired(ctx context.Context, prefix string) error {
	var keys []string
	drop := func() error {
		if len(keys) == 0 {
			return nil
		}
		return g.store.update(ctx, registry.ID(prefix), func(t *rows) error {
			for _, key := range keys {
				t.delete(prefix + key)
			}
			keys = keys[:0]
			return nil
		})
	}
	passed := g.now().Add(-grant.ClockSkew).Unix()
	err := each(ctx, g.store, prefix, func(key string, until int64) error {
		if until < passed {
			keys = append(keys, key)
		}
		if len(keys) < page {
			return nil
		}
		return drop()
	})
	if err != nil {
		return err
	}
	return drop()
}

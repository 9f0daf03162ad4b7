package gate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// act is an entry of the journal: something that takes access away, or undoes that. Its text is one of:
//
//	<grant> [<provider> <successor>]
//	<kind> <counter> <subject> <name> <version>
//
// A dash stands for a field that is empty. A later release adds kinds, and an earlier one refuses to replay them.
type act struct {
	kind   actKind
	ending ending // only for actEnd, which is final and so needs no counter

	counter int64  // of the holder's account; of two acts on one thing, the greater counter wins
	subject string // the alias of a place, a passport, a customer or an invitation
	name    string // the alias of a file's name; empty for the place itself
	version string // the blob of a file that was deleted, purged or brought back; byProvider if the provider has removed a place
}

type actKind string

const (
	actEnd      actKind = ""         // revoke or replace a grant
	actDelete   actKind = "delete"   // a file or a place
	actUndelete actKind = "undelete" // a version of a file, or a place
	actRemove   actKind = "remove"   // all versions of a file, for good
	actPurge    actKind = "purge"    // one version of a file, or a place, for good
	actBlock    actKind = "block"
	actUnblock  actKind = "unblock"
	actErase    actKind = "erase"  // a customer
	actCancel   actKind = "cancel" // an invitation; final, so its counter is 0
)

const byProvider = "provider"

// ending is a revocation, or a replacement if it has a successor.
type ending struct {
	Grant     grant.Name
	Provider  registry.ID
	Successor grant.Name
}

func (a act) String() string {
	if a.kind == actEnd {
		return strings.TrimSpace(fmt.Sprintf("%s %s %s", a.ending.Grant, a.ending.Provider, a.ending.Successor))
	}
	return fmt.Sprintf("%s %d %s %s %s", a.kind, a.counter, a.subject, cmp.Or(a.name, "-"), cmp.Or(a.version, "-"))
}

var errNewerAct = errors.New("the revocation journal's entry is from a newer release: upgrade dcann")

// parseAct reads the fields of an act's text.
func parseAct(f []string) (act, error) {
	kinds := []actKind{actDelete, actUndelete, actRemove, actPurge, actBlock, actUnblock, actErase, actCancel}
	switch {
	case len(f) == 1:
		return act{ending: ending{Grant: grant.Name(f[0])}}, nil
	case len(f) == 3:
		return act{ending: ending{grant.Name(f[0]), registry.ID(f[1]), grant.Name(f[2])}}, nil
	case len(f) == 5 && slices.Contains(kinds, actKind(f[0])):
		if n, err := strconv.ParseInt(f[1], 10, 64); err == nil {
			return act{kind: actKind(f[0]), counter: n, subject: f[2], name: strings.Trim(f[3], "-"), version: strings.Trim(f[4], "-")}, nil
		}
	}
	return act{}, errNewerAct
}

// alias differs from that of an earlier place at the same path.
func (p place) alias() string {
	return alias(string(p.Holder), p.Path, strconv.FormatInt(p.Created, 10))
}

// act returns an act on the place's file with this name, or on the place itself if name is empty.
func (p place) act(kind actKind, name string) act {
	a := act{kind: kind, subject: p.alias()}
	if name != "" {
		a.name = alias(a.subject, name)
	}
	return a
}

// nextCounter raises the counter of an account, and returns it. The counter never falls behind the time in
// microseconds, so it keeps rising after the store has gone back.
func (t *rows) nextCounter(holder registry.ID, now time.Time) int64 {
	a := t.account(holder)
	a.Counter = max(a.Counter+1, now.UnixMicro())
	t.putAccount(holder, a)
	return a.Counter
}

// record gives an act the next counter of an account, and returns that. The act is in the journal when the update
// returns. The caller holds the account's lock, and must read the account again before it changes it.
func (t *rows) record(holder registry.ID, now time.Time, a act) int64 {
	if a.kind != actEnd {
		a.counter = t.nextCounter(holder, now)
	}
	t.journal(now, a)
	return a.counter
}

// journal is record for an act that needs no counter.
func (t *rows) journal(now time.Time, a act) {
	tx, ok := t.tx.(*stampedTx)
	if !ok {
		return
	}

	// The job makes Sweep append the entry after a crash, or if the journal cannot be written now.
	key := t.schedule(now, workJournal, a.String())
	tx.acts = append(tx.acts, a.String())
	tx.work = append(tx.work, key)
}

// stored returns the counter at which a version was stored. An earlier release noted only the time.
func (f file) stored() int64 { return cmp.Or(f.Counter, f.Modified*1e6) }

package explorer

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/core/walletdir/inventory"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// history is a page of a record's operations, newest first.
type history struct {
	Operations []operation
	Earlier    uint64 // the number of operations before them
	Newer      bool   // there are operations after them
}

type operation struct {
	registry.Accepted
	Changes   []string
	Decisions []decision // made after this operation and before the next, newest first
}

// decision is a statement of the registry's operator about an organisation.
type decision struct {
	orgStatus
	Time time.Time
}

// errOutdated means that an organisation's history and its cached record are of different versions.
var errOutdated = errors.New("the organisation has changed since its record was fetched")

// historyOf returns the last operations of r whose numbers are below before, or the newest if that is no number.
func (e visit) historyOf(ctx context.Context, r *resolver.Result, home registry.Country, before string) (*history, error) {
	replay, entries, err := e.replay(ctx, r.ID, home)
	if err != nil {
		return nil, err
	}

	var decisions map[uint64][]decision
	if r.Kind == registry.Organisation {
		if !sameVersion(r, replay) {
			return nil, errOutdated
		}
		decisions = decisionsIn(entries)
	}

	// r may come from the cache. Later operations are left out, so that the page shows one version of the record.
	all := replay.Operations()
	end := min(r.Seq+1, uint64(len(all)))
	h := new(history)
	if n, err := strconv.ParseUint(before, 10, 64); err == nil && n > 0 && n < end {
		end = n
		h.Newer = true
	}

	h.Earlier = end - min(end, perPage)
	for _, o := range slices.Backward(all[h.Earlier:end]) {
		seq := o.Operation.Seq
		h.Operations = append(h.Operations, operation{o, inventory.Public(replay, seq), decisions[seq]})
	}
	return h, nil
}

// sameVersion reports whether an organisation's history ends with the operation and the decision that r shows.
func sameVersion(r *resolver.Result, replay *registry.Replay) bool {
	if r.Head != replay.Lineage().Head {
		return false
	}

	last, standing := replay.Accreditation()
	o := r.Organisation
	return o == nil || o.Status == standing && o.Reason == last.Reason
}

// decisionsIn returns the decisions among an organisation's verified entries, by the seq of the operation that they follow.
func decisionsIn(entries []proof.Entry) map[uint64][]decision {
	decisions := map[uint64][]decision{}
	var operations uint64
	for _, entry := range entries {
		statement, err := registry.ReplayStatus([]byte(entry.JWS))
		if err != nil { // every other entry of an organisation is an operation
			operations++
			continue
		}

		seq := operations - 1
		decisions[seq] = append(decisions[seq], decision{decided(statement.Status, statement.Reason), entry.Time.Time()})
	}

	for _, list := range decisions {
		slices.Reverse(list)
	}
	return decisions
}

// replay fetches and verifies the history of a record that lives in the country home. It also returns the history's entries.
func (e visit) replay(ctx context.Context, id registry.ID, home registry.Country) (*registry.Replay, []proof.Entry, error) {
	raw, err := e.config.Resolver.Bundle(ctx, string(id), resolver.Query{Miss: e.ask})
	if err != nil {
		return nil, nil, err
	}
	bundle, err := proof.ParsePages(raw)
	if err != nil {
		return nil, nil, err
	}
	if bundle.Record == nil || bundle.Record.ID != id {
		return nil, nil, errors.New("the bundle is about another record")
	}

	trusted, err := e.config.Trust.Registry(ctx, home)
	if err != nil {
		return nil, nil, err
	}
	answer, err := proof.Verify(bundle, trusted.Signers, nil, time.Now())
	if err != nil {
		return nil, nil, err
	}

	replay := answer.Record(id).History()
	if replay == nil {
		return nil, nil, errors.New("the record has just been erased")
	}
	return replay, bundle.Record.Entries, nil
}

package explorer

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/inventory"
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
	Changes []string
}

// historyOf returns the last operations of r whose numbers are below before, or the newest if that is no number.
func (e visit) historyOf(ctx context.Context, r *resolver.Result, home registry.Country, before string) (*history, error) {
	replay, err := e.replay(ctx, r.ID, home)
	if err != nil {
		return nil, err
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
		h.Operations = append(h.Operations, operation{o, inventory.Public(replay, o.Operation.Seq)})
	}
	return h, nil
}

// replay fetches the proved history of a record that lives in the country home.
func (e visit) replay(ctx context.Context, id registry.ID, home registry.Country) (*registry.Replay, error) {
	raw, err := e.config.Resolver.Bundle(ctx, string(id), resolver.Query{Miss: e.ask})
	if err != nil {
		return nil, err
	}
	bundle, err := proof.ParsePages(raw)
	if err != nil {
		return nil, err
	}

	trusted, err := e.config.Trust.Registry(ctx, home)
	if err != nil {
		return nil, err
	}
	answer, err := proof.Verify(bundle, trusted.Signers, nil, time.Now())
	if err != nil {
		return nil, err
	}

	replay := answer.Record(id).History()
	if replay == nil {
		return nil, errors.New("the record has just been erased")
	}
	return replay, nil
}

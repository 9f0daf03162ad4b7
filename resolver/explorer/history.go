package explorer

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/resolver"
)

// history is a page of a record's operations, newest first.
type history struct {
	Operations []operation
	Earlier    uint64 // the number of older operations
	Newer      bool   // there are newer operations
}

type operation struct {
	registry.Accepted
	Changes   []string
	Decisions []decision // the decisions made after this operation and before the next one, newest first
}

// decision is an accreditation decision that the registry's operator made about an organisation.
type decision struct {
	orgStatus
	Time time.Time
}

// errOutdated means that a cached result does not match the record's history: the record has changed, or was erased.
var errOutdated = errors.New("the record has changed since it was fetched")

// historyOf returns one page of r's history. The parameter "before" is a sequence number, and the page lists the operations that
// precede it. If that parameter is not a number, historyOf returns the newest page.
func (e visit) historyOf(ctx context.Context, r *resolver.Result, before string) (*history, error) {
	record, err := e.config.Resolver.History(ctx, r, resolver.Query{Miss: e.chargeRequest})
	if err != nil {
		return nil, err
	}
	replay := record.History()
	if replay == nil || !sameVersion(r, replay) {
		return nil, errOutdated
	}

	var decisions map[uint64][]decision
	if r.Kind == registry.Organisation {
		decisions = decisionsOf(record)
	}

	end := r.Seq + 1
	h := new(history)
	if n, err := strconv.ParseUint(before, 10, 64); err == nil && n > 0 && n < end {
		end = n
		h.Newer = true
	}

	h.Earlier = end - min(end, perPage)
	for seq := h.Earlier; seq < end; seq++ {
		h.Operations = append(h.Operations, operation{replay.Operation(seq), walletdir.DescribeEffectsForNonOwner(replay, seq), decisions[seq]})
	}
	slices.Reverse(h.Operations)
	return h, nil
}

// sameVersion reports whether the replayed history ends with r's newest operation. For an organisation, the accreditation status
// must match too.
func sameVersion(r *resolver.Result, replay *registry.Replay) bool {
	if r.Head != replay.Lineage().Head {
		return false
	}

	last, status := replay.Accreditation()
	o := r.Organisation
	return o == nil || o.Status == status && o.Reason == last.Reason
}

// decisionsOf returns an organisation's accreditation decisions, newest first, keyed by the sequence number of the preceding
// operation.
func decisionsOf(organisation *proof.Subject) map[uint64][]decision {
	decisions := map[uint64][]decision{}
	for _, s := range slices.Backward(organisation.Statuses()) {
		decisions[s.After] = append(decisions[s.After], decision{decided(s.Status, s.Reason), s.Time.Time()})
	}
	return decisions
}

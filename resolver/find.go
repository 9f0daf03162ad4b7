package resolver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file is the top layer: it follows a passport from country to country, and gets each country's answer from answerCache.
//
// A source registry is one that the passport has moved out of. The source closes the passport's history, and responds with the
// status Moved and a pointer (To) to the next country. It eventually purges the history, and keeps only the pointer.
//
// An answer's Openings field holds, for each country, the number (Count) and the hash of the passport's log entries. The field
// covers the answer's own country and every country that the passport has left. For a country that the passport has left, the
// values date from the move. Comparing Openings shows whether two countries' answers are consistent.

// Query holds the options of one Find call. Resolve uses the zero Query.
type Query struct {
	// Version selects the record as of an operation, and Time selects it as of a registry time. Such answers are not cached. They
	// still show the vaults' current endpoints and the providers' current acceptances.
	Version registry.OpID
	Time    registry.Millis

	// Fresh bypasses the cache. During an outage the call fails, but the cached answer is kept. Concurrent calls for one record
	// share a fetch only if every call began before the fetch did. Only the first of those calls invokes Miss. Outside a Batch, a
	// proof of absence is accepted only from a node that has caught up with its cluster.
	Fresh bool

	// Linearizable implies Fresh, and also makes the result include every write that the registries had acknowledged before the
	// call. The node first waits until the writes that affect the result are published. Publishing a write takes up to a second.
	// If the writes are not published in time, the error's kind is Stale.
	Linearizable bool

	// Late is an optional callback for Linearizable lookups. If it is set and writes are not published in time, the lookup falls
	// back to a Fresh result instead of failing. Late is then called with the country that was late, possibly from several
	// goroutines.
	Late func(registry.Country)

	// RecordOnly skips the providers in other countries, so that the result does not depend on those countries. Strands (the
	// passport's pointers to vaults) at these providers then have no endpoints.
	RecordOnly bool

	// Hint is the country in which the caller expects the passport. Hint matters only if the passport has passed through a
	// country that has since left the federation. The hinted country is then queried first. A wrong hint does not change the
	// result.
	Hint registry.Country

	// Miss lets a server rate-limit its clients. It is called on a cache miss, before a registry is queried. If it returns an
	// error, Find returns that error unchanged. Miss may be nil.
	Miss func(registry.Country) error

	// Stamp receives the result's dependencies, like an ETag. Pass it to Resolver.Current to check whether the result
	// is still current. It may be nil.
	Stamp *Stamp

	// Batch is the batch that contains the identifier: see Resolver.NewBatch. It may be nil.
	Batch *Batch

	// Silence is an idle timeout. The call gives up, as if its context had ended, when the country's nodes have sent nothing for
	// this long. An idle timeout suits a Batch, because its lookups queue behind each other on a slow link. While the circuit
	// breaker's probe runs, the idle time counts from the start of the probe. If Silence is 0, only the context and the Options
	// limit the wait.
	Silence time.Duration

	// Since is a value that Resolver.Mark returned for the record, possibly in another resolver. This resolver treats the changes
	// that the mark covers as already proved. If a restore has lost one of them, the record is rejected. Since may be nil.
	// Setting it implies Fresh.
	Since []byte

	// After, if not nil, makes Find set Result.Watch. Pass the cursor that Resolver.Changes returned last. A cached answer that
	// is older than the cursor is fetched again.
	After *Cursor

	// byHash makes the lookup query by hash, for privacy. The identifier is sent only if the country has the record.
	byHash bool

	began generation // the record's generation (see Forget) when its fetch began

	refetching bool // the first fetch has returned a superseded answer
	forBatch   bool // this lookup resolves a provider for a record in a Batch
}

func (q Query) past() bool { return q.Version != "" || q.Time != 0 }

// confirmsAbsence reports whether a proof of absence must be confirmed with a second request. A lagging node can prove that a new
// record is absent, and the caller might then wrongly treat the record as gone. Batches and searches skip the confirmation, since
// they expect many absences.
func (q Query) confirmsAbsence() bool { return q.Fresh && q.Batch == nil && !q.byHash }

// Find is Resolve with a Query. For a version that the record never had, the error's kind is Absent.
func (r *Resolver) Find(ctx context.Context, did string, q Query) (*Result, error) {
	id, err := registry.ParseID(did)
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}

	q.Fresh = q.Fresh || q.Linearizable || q.Since != nil
	a, err := r.followMoves(ctx, id, q, r.options.Refresh)
	if _, unsure := errors.AsType[mismatch](err); unsure {
		// A cached answer or a prefetched bundle may be out of date, so retry with fresher data.
		q.Batch = nil
		a, err = r.followMoves(ctx, id, q, min(r.options.Refresh, time.Second))
	}
	if m, ok := errors.AsType[mismatch](err); ok {
		return nil, m.error
	}

	if err == nil && a.rejoin {
		err = r.rejoinLocalProviders(ctx, a, q)
	}
	if err == nil && !q.RecordOnly {
		err = r.resolveForeignProviders(ctx, a, q)
	}
	if err != nil {
		return nil, err
	}
	return a.outcome()
}

// The type mismatch wraps an error caused by inconsistent answers from several countries.
type mismatch struct{ error }

// followMoves follows a record's moves to its current country. It starts at the latest country in which the record was proved to
// be, so an outage of an earlier country does not matter. It uses cached answers that are younger than ttl.
func (r *Resolver) followMoves(ctx context.Context, id registry.ID, q Query, ttl time.Duration) (*answer, error) {
	known, err := r.home(id, q.Stamp)
	if err != nil {
		return nil, err
	}

	var sources []*answer
	var exMember registry.Country // a country on the route that has left the federation
	for country := known; len(sources) <= registry.MaxMoves; {
		a, err := r.answers.get(ctx, country, id, q, ttl)
		switch {
		// This country has left the federation and cannot say where the passport went, so query all other countries.
		case errors.Is(err, Suspended) && exMember == "":
			exMember = country
			if country, err = r.search(ctx, id, exMember, err, q, ttl); err != nil {
				return nil, err
			}
		// A source registry has purged the passport, and its unproved pointer names an untrusted country.
		case sources != nil && errors.Is(err, Untrusted) && sources[len(sources)-1].purged():
			return nil, r.deadEndError(sources)
		case err != nil:
			return nil, err
		case a.Status == registry.Moved:
			earlierStay := sources != nil && a.history().PredatesMoveFrom(sources[len(sources)-1].history())
			if earlierStay || slices.ContainsFunc(sources, func(d *answer) bool { return d.country == a.To }) {
				return nil, r.cycleError(append(sources, a))
			}
			sources = append(sources, a)
			country = a.To
		case sources == nil && exMember == "": // the usual case: no move since the last lookup
			return a, nil
		case a.Status == "" && sources != nil: // the destination proves that it does not have the passport
			return nil, r.inTransitError(sources, sources[len(sources)-1])
		case a.Head == "": // the passport is erased; do not store the country, because no history proves the move
			return a, nil
		default:
			if err := r.checkMoves(ctx, a, sources, q); err != nil {
				return nil, err
			}
			return a, r.saveHome(id, country)
		}
	}
	return nil, errorf(Unverifiable, "the passport %s cannot be resolved: "+
		"the registries say that it has moved more than %d times, which is over the limit", id, registry.MaxMoves)
}

// The method home returns the country in which a record was last proved to be, or else the country in its identifier.
func (r *Resolver) home(id registry.ID, stamp *Stamp) (registry.Country, error) {
	key := keyOf(string(id))
	known, err := r.store.forCountry("", stamp).Get(Homes, key)
	if err != nil || known == nil {
		return id.Country(), cacheError(Homes, key, err)
	}

	country, err := registry.ParseCountry(string(known))
	if err != nil {
		return "", cacheError(Homes, key, errDamaged)
	}
	return country, nil
}

func (r *Resolver) saveHome(id registry.ID, country registry.Country) error {
	key := keyOf(string(id))
	err := r.store.forCountry("", nil).Update(Homes, key, func([]byte) []byte { return []byte(country) })
	return cacheError(Homes, key, err)
}

// The method purged reports whether a source registry's answer lacks the history. The answer's To field is then an unproved claim
// by the node.
func (a *answer) purged() bool { return a.Head == "" }

// deadEndError returns the error for a dead end: a source registry has purged the passport, and points to a country that does not
// have the passport. A registry purges only after the passport has arrived, so the pointer is false. deadEndError evicts the
// purged answers, so that the next attempt queries other nodes.
func (r *Resolver) deadEndError(sources []*answer) error {
	for _, source := range sources {
		if source.purged() {
			r.answers.distrust(source.country, source.ID)
		}
	}
	return mismatch{errorf(Unverifiable, "%s has moved, but was not found in the country that its old registry points to",
		sources[0].ID)}
}

// cycleError returns the error for source registries that point to each other. In that case the passport is in transit, and its
// last departure was from the registry with the longest history.
func (r *Resolver) cycleError(sources []*answer) error {
	// A stale answer may point away from a country to which the passport has since returned, so report an outage.
	if i := slices.IndexFunc(sources, func(source *answer) bool { return source.Proof.Stale }); i >= 0 {
		return timeoutError(sources[i].country)
	}
	return r.inTransitError(sources, slices.MaxFunc(sources, func(a, b *answer) int { return cmp.Compare(a.Seq, b.Seq) }))
}

// inTransitError returns the error for a passport that has not arrived anywhere. The "last" argument is the answer of the
// registry that the passport left most recently.
func (r *Resolver) inTransitError(sources []*answer, last *answer) error {
	if last.purged() {
		return r.deadEndError(sources)
	}
	return mismatch{&Error{Kind: Moved, Result: &last.Result,
		Detail: fmt.Sprintf("%s has left country %s for %s, and has not arrived: its holder has yet to bring it there",
			last.ID, last.country, last.To)}}
}

// closingTimes computes answer.ClosedAt, the time at which each former country closed the passport's history. The history
// argument is nil after a purge.
func closingTimes(history *registry.Replay) map[registry.Country]registry.Millis {
	if history == nil {
		return nil
	}

	times := map[registry.Country]registry.Millis{}
	source := history.Lineage().ID.Country()
	for _, move := range history.Lineage().Moves {
		if move.Closed != 0 {
			times[source] = move.Closed
		}
		source = move.To
	}
	return times
}

// transfersOf returns the IDs of a history's transfer operations, for answer.Transfers. The history is nil after a purge.
func transfersOf(history *registry.Replay) (transfers []registry.OpID) {
	if history == nil {
		return nil
	}

	for _, accepted := range history.Operations() {
		if accepted.Operation.Act == registry.Transfer {
			transfers = append(transfers, accepted.Operation.Name)
		}
	}
	return transfers
}

// closingTimeline returns the timeline number of the log in which a source registry closed a passport. A timeline number is the
// time of the restore that began the timeline, so the result is the largest number that is not after the closing time.
//
// The current timeline number is returned instead if the history was purged, or if a wrong clock has put that number in the
// future.
func closingTimeline(signers *proof.Trust, c proof.Checkpoint, history *registry.Replay) (timeline uint64) {
	country, present := proof.SplitOrigin(c.Origin)
	if history == nil || present > uint64(registry.MillisOf(c.Time)) {
		return present
	}

	logs := signers.Logs()
	if zone := signers.Zone(); zone != nil && zone.Ever != nil {
		logs = slices.Concat(logs, cmp.Or(zone.Ever(country), signers).Logs())
	}

	closed := uint64(history.Lineage().LastMove().Closed)
	for _, log := range logs {
		if of, began := proof.SplitOrigin(log.Origin); of == country && began <= closed {
			timeline = max(timeline, began)
		}
	}
	return timeline
}

// history returns the fields of an answer that package rollback needs to check moves.
func (a *answer) history() rollback.MoveHistory {
	_, timeline := proof.SplitOrigin(a.Proof.Origin)
	return rollback.MoveHistory{Country: a.country, TimelineNumber: timeline, Head: a.Head,
		Openings: a.Openings, ClosedIn: a.ClosedIn, ClosedAt: a.ClosedAt, Transfers: a.Transfers}
}

// checkExtends checks that the answer's history extends the history that each source registry had when the passport left that
// registry.
func (a *answer) checkExtends(sources []*answer) error {
	for _, source := range sources {
		switch a.history().ContinuityWith(source.history()) {
		case rollback.DifferentMoveStage:
			return mismatch{errorf(Stale, "the registries of countries %s and %s show different stages of the move of passport "+
				"%s: one of them may be behind, so try again later", source.country,
				a.country, a.ID)}
		case rollback.Contradicts:
			return mismatch{errorf(Unverifiable, "two registries disagree: "+
				"country %s shows a history of %s that differs from the one that the passport had when it left country %s",
				a.country, a.ID,
				source.country)}
		}
	}

	return nil
}

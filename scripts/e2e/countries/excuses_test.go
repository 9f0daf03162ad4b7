//go:build e2e && linux

package countries

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	gates "github.com/dcann/dcann/registry/vault"
)

// This file judges availability. Only these causes excuse a refusal. An outage of a country, a witness or an auditor
// is none, and neither is a new key, a new policy, or the restore of what has not changed.
type cause int

const (
	moving          cause = iota // a passport
	lostChange                   // a passport, in a restore
	lied                         // a country
	suspended                    // a country; also one that has left, for ever
	providerChanged              // a country; only for strands, and only in an outage
	resolverDown
	gateDown
)

// excuse is a cause for some time. It names a passport or a country, or neither if it holds for all.
type excuse struct {
	cause       cause
	passport    registry.ID
	country     registry.Country
	from, until time.Time // until is zero while it lasts

	lifted bool // the board is ending the suspension, so a resolver may refuse or answer
}

// excuses is safe for concurrent use.
type excuses struct {
	mu   sync.Mutex
	list []excuse
}

func (x *excuses) begin(e excuse) (end func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	i := len(x.list)
	e.from = time.Now()
	x.list = append(x.list, e)
	return func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.list[i].until = time.Now()
	}
}

func (x *excuses) all() []excuse {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.list)
}

const (
	// noticed is how long a server may take to learn of the start or the end of a cause, on a slow machine.
	noticed = 20 * time.Second
	// repeated is how long the resolver may repeat a failure: a quarter of the time that it has lasted.
	repeated = time.Minute
	// outage is the longest time for which the events keep a country from giving proofs.
	outage = 90 * time.Second
)

// situation is what had happened when the answer to a question about one passport came.
type situation struct {
	excuses []excuse
	history []signed
	asked   time.Time
}

// has reports whether one of the causes has held after since: for the passport, for one of the countries, or for all.
func (s situation) has(since time.Time, countries []registry.Country, causes ...cause) bool {
	return slices.ContainsFunc(s.excuses, func(e excuse) bool {
		held := e.until.IsZero() || e.until.Add(lastFetch).After(since)
		if !slices.Contains(causes, e.cause) || !held {
			return false
		}
		forPassport := e.passport == "" || e.passport == s.history[0].ID
		forCountry := e.country == "" || slices.Contains(countries, e.country)
		return forPassport && forCountry
	})
}

// hit is has for the countries in which the passport has lived after since.
func (s situation) hit(since time.Time, causes ...cause) bool {
	var homes []registry.Country
	for _, op := range slices.Backward(s.history) {
		homes = append(homes, op.To)
		before := !op.acknowledged.IsZero() && op.acknowledged.Before(since)
		if !before || op.To == "" || s.has(since, nil, moving) {
			homes = append(homes, op.in)
		}
		if before {
			break
		}
	}
	return s.has(since, homes, causes...)
}

// lately returns the time from which a failure can still be repeated, unless a proof has come since.
func (s situation) lately(proved time.Time) time.Time {
	return slices.MaxFunc([]time.Time{proved, s.asked.Add(-repeated)}, time.Time.Compare)
}

func (s situation) excusesSilence() bool { return s.has(s.asked, nil, resolverDown) }

// excusesRefusal judges the resolver's refusal of a passport. proved is the time of its last proof of it.
func (s situation) excusesRefusal(e *registry.Error, proved time.Time) bool {
	switch e.Kind {
	case registry.InTransit:
		return s.hit(s.lately(proved), moving) && slices.ContainsFunc(s.history, func(op signed) bool { return op.To == e.Country })
	case registry.Unverifiable:
		return s.hit(s.lately(proved), lied, lostChange)
	case registry.Suspended:
		return s.hit(s.lately(proved), suspended)
	case registry.Unavailable, registry.Stale: // each of these leaves no answer that could stand in
		return s.hit(proved, moving, lied, lostChange, suspended)
	}
	return false
}

// excusesFollower has the one further excuse of a resolver that follows. last is its last answer. Once the log has shown a change,
// that answer no longer stands in during an outage.
func (s situation) excusesFollower(e *registry.Error, last answer) bool {
	inOutage := e.Kind == registry.Unavailable || e.Kind == registry.Stale
	changed := last.record.Seq < s.history[len(s.history)-1].Seq
	return inOutage && changed
}

// excusesWithholding judges an answer whose strand has no endpoint. whole is the last answer with it.
func (s situation) excusesWithholding(got, whole answer) bool {
	strand := got.record.Strands[0]
	proved := whole.asOf()
	provider := []registry.Country{strand.Provider.Country()}
	switch strand.Withheld {
	case registry.CountryUnverifiable:
		return s.has(s.lately(proved), provider, lied)
	case registry.CountryUnreachable:
		// An outage can begin between the proof of a changed passport and that of its provider. An arrival is a
		// change without a new operation: the source shows the transfer until it closes the passport.
		changed := got.record.Seq > whole.record.Seq || got.country() != whole.country()
		halfProved := got.stale && changed && got.country() == provider[0]
		return halfProved || s.has(proved, provider, lied, providerChanged)
	}
	return false
}

// judgeCountry refuses an answer from a country that is suspended or has left.
func (s situation) judgeCountry(c registry.Country) error {
	for _, e := range s.excuses {
		stillSuspended := e.cause == suspended && e.country == c && e.until.IsZero() && !e.lifted
		if stillSuspended && s.asked.Sub(e.from) > repeated {
			return fmt.Errorf("country %s is suspended, or has left", c)
		}
	}
	return nil
}

// excusesGate reports whether the gate may fail whatever it is asked. Nothing else excuses a refused revocation.
func (s situation) excusesGate(err error) bool {
	switch grant.ReasonOf(err) {
	case gates.Unreachable, gates.Unavailable:
		return s.has(s.asked, nil, gateDown)
	}
	return false
}

// excusesRead judges a refused read under a grant that stands, by the tables of apps/DESIGN.md. Nothing shows when the gate
// has proved the passport last, so the excuses end after fixed times.
func (s situation) excusesRead(err error) bool {
	switch since := s.asked.Add(-noticed); grant.ReasonOf(err) {
	case grant.PassportMoving:
		return s.hit(since, moving)
	case grant.Unverifiable:
		return s.hit(since, lied, lostChange)
	case grant.CountryUnreachable:
		return s.hit(s.asked.Add(-outage), moving, lied, lostChange)
	}
	return s.excusesGate(err)
}

// judgeRead judges a read that the gate has allowed. revoked says that it had answered the revocation before.
func judgeRead(got, stored string, revoked bool) error {
	switch {
	case revoked:
		return fmt.Errorf("it has read %q after the revocation", got)
	case got != stored:
		return fmt.Errorf("it has read %q, and the holder has stored %q", got, stored)
	}
	return nil
}

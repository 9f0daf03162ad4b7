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

// cause is a kind of event that excuses failed requests. This file checks that every failure has such a cause. These events
// excuse nothing:
//   - an outage of a country, a witness or an auditor
//   - a new key or policy
//   - a restore that leaves the passport unchanged
type cause int

const (
	moving          cause = iota // a passport is moving to another country
	lostChange                   // a restore lost an update of a passport
	lied                         // a country serves false proofs
	suspended                    // a country is suspended, or has left permanently
	providerChanged              // a provider's record changed, so the provider's strands may be withheld in an outage
	resolverDown
	gateDown
)

// excuse is a cause that applies during a time interval. It applies to one passport or to one country. If it names neither, it
// applies to everything.
type excuse struct {
	cause       cause
	passport    registry.ID
	country     registry.Country
	from, until time.Time // "until" stays zero for as long as the cause lasts

	lifted bool // the board is lifting the suspension, so lookups may fail or succeed
}

// excuses records the excuses of a run. It is safe for concurrent use.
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
	// noticed is the maximum delay before a server notices that a cause has begun or ended, even on a slow machine.
	noticed = 20 * time.Second
	// The constant "repeated" is the longest time for which the resolver may repeat an error from its cache. The resolver caches
	// an error for a quarter of the time that lookups have been failing.
	repeated = time.Minute
	// outage is the longest time for which an event keeps a country from serving proofs.
	outage = 90 * time.Second
)

// situation holds the excuses and the passport's history at the moment when a response about the passport arrived.
type situation struct {
	excuses []excuse
	history []signed
	asked   time.Time
}

// The method "has" reports whether any of the given causes was active after the given time. An excuse counts only if it is
// global, or applies to this passport or to one of the given countries.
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

// hit reports whether any of the causes has affected the passport since the given time. It calls situation.has with each country
// in which the passport has lived since then.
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

// The method "lately" returns the time of the oldest failure that may still be in the resolver's cache. The "proved" argument is
// the time of the last successful proof. No cached failure is older, because a successful proof clears the cached failures.
func (s situation) lately(proved time.Time) time.Time {
	return slices.MaxFunc([]time.Time{proved, s.asked.Add(-repeated)}, time.Time.Compare)
}

func (s situation) excusesSilence() bool { return s.has(s.asked, nil, resolverDown) }

// excusesRefusal reports whether the resolver's error e is acceptable. The parameter "proved" is the time at which the resolver
// last verified the passport.
func (s situation) excusesRefusal(e *registry.Error, proved time.Time) bool {
	switch e.Kind {
	case registry.InTransit:
		return s.hit(s.lately(proved), moving) && slices.ContainsFunc(s.history, func(op signed) bool { return op.To == e.Country })
	case registry.Unverifiable:
		return s.hit(s.lately(proved), lied, lostChange)
	case registry.Suspended:
		return s.hit(s.lately(proved), suspended)
	case registry.Unavailable, registry.Stale: // the causes below keep the resolver from using its cache
		return s.hit(proved, moving, lied, lostChange, suspended)
	}
	return false
}

// excusesFollower reports whether the error e is acceptable from a resolver that follows the logs. The second argument is that
// resolver's cached response. Once the log shows that the passport has changed, the resolver cannot fall back on its cache during
// an outage.
func (s situation) excusesFollower(e *registry.Error, last answer) bool {
	inOutage := e.Kind == registry.Unavailable || e.Kind == registry.Stale
	changed := last.record.Seq < s.history[len(s.history)-1].Seq
	return inOutage && changed
}

// excusesWithholding reports whether the response "got" may lack the strand's endpoint. The argument "whole" is the last response
// that included the endpoint.
func (s situation) excusesWithholding(got, whole answer) bool {
	strand := got.record.Strands[0]
	proved := whole.asOf()
	provider := []registry.Country{strand.Provider.Country()}
	switch strand.Withheld {
	case registry.CountryUnverifiable:
		return s.has(s.lately(proved), provider, lied)
	case registry.CountryUnreachable:
		// An outage can begin after the resolver verifies a changed passport, but before it verifies the provider. A new country
		// also counts as a change, because a move may leave the sequence number unchanged: both countries serve the same transfer
		// operation until the source country closes the passport.
		changed := got.record.Seq > whole.record.Seq || got.country() != whole.country()
		halfProved := got.stale && changed && got.country() == provider[0]
		return halfProved || s.has(proved, provider, lied, providerChanged)
	}
	return false
}

// judgeCountry returns an error if c, the country that proved a response, is suspended or has left.
func (s situation) judgeCountry(c registry.Country) error {
	for _, e := range s.excuses {
		stillSuspended := e.cause == suspended && e.country == c && e.until.IsZero() && !e.lifted
		if stillSuspended && s.asked.Sub(e.from) > repeated {
			return fmt.Errorf("country %s is suspended, or has left", c)
		}
	}
	return nil
}

// excusesGate reports whether a gate outage explains err. That is the only excuse for a failed revocation.
func (s situation) excusesGate(err error) bool {
	switch grant.ReasonOf(err) {
	case gates.Unreachable, gates.Unavailable:
		return s.has(s.asked, nil, gateDown)
	}
	return false
}

// excusesRead reports whether a read under a valid grant may fail with err, according to the tables of apps/DESIGN.md. The test
// cannot see when the gate last verified the passport, so excuses expire after fixed times.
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

// judgeRead checks a read that the gate allowed. The last argument says whether the gate had already acknowledged the grant's
// revocation.
func judgeRead(got, stored string, revoked bool) error {
	switch {
	case revoked:
		return fmt.Errorf("it has read %q after the revocation", got)
	case got != stored:
		return fmt.Errorf("it has read %q, and the holder has stored %q", got, stored)
	}
	return nil
}

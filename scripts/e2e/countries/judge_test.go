//go:build e2e && linux

package countries

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// answer is a resolver's response to a passport lookup.
type answer struct {
	asked  time.Time
	stale  bool // from the response header
	record wire.Record
}

func (a answer) proof() *wire.Proof { return cmp.Or(a.record.Proof, new(wire.Proof)) }

func (a answer) asOf() time.Time { return a.proof().AsOf.Millis().Time() }

func (a answer) country() registry.Country {
	country, _ := proof.SplitOrigin(a.proof().Origin)
	return country
}

// The method judge checks a response against the operations that the holder signed. The "seen" argument is the highest sequence
// number in earlier responses. The cutOff argument is when the resolver lost contact with the country, or zero.
func (a answer) judge(history []signed, endpoint string, seen uint64, cutOff time.Time) error {
	r := a.record
	asOf := a.asOf()
	if r.Seq >= uint64(len(history)) {
		return errors.New("nobody has signed this")
	}

	head := history[r.Seq]
	tooOld := a.asked.Sub(asOf) > proof.MaxAge
	longCutOff := !cutOff.IsZero() && a.asked.Sub(cutOff) > refresh+lastFetch
	switch {
	case r.ID != head.ID || r.Head != head.Name || !bytes.Equal(r.Record, head.RecordJSON()):
		return errors.New("nobody has signed this")
	case a.country() != head.in && a.country() != head.To:
		return errors.New("it is proved by a country in which the passport did not live")
	case r.Seq < seen:
		return fmt.Errorf("operation %d was shown before", seen)
	case slices.ContainsFunc(history[r.Seq+1:],
		func(s signed) bool { return !s.acknowledged.IsZero() && s.acknowledged.Add(clockSlack).Before(asOf) }):
		return errors.New("it lacks an operation that was acknowledged before its time")
	case len(r.Strands) != 1 || !showsOrWithholds(r.Strands[0], endpoint):
		return errors.New("its strand is not as the provider has accepted it")
	case a.stale != r.Proof.Stale:
		return errors.New("header and body disagree about stale")
	case !a.stale && (tooOld || longCutOff):
		return errors.New("it is stale, and not marked")
	}
	return nil
}

// showsOrWithholds reports whether a strand has exactly this endpoint, or is withheld with a reason that begins with "country-".
func showsOrWithholds(s wire.Strand, endpoint string) bool {
	withheld := s.Endpoint == nil && strings.HasPrefix(string(s.Withheld), "country-")
	return withheld || slices.Equal(s.Endpoint, []string{endpoint})
}

const (
	refresh    = time.Second            // refresh interval of the resolver's cache
	lastFetch  = 3 * time.Second        // allows for a fetch that completed just as the link was cut
	clockSlack = 100 * time.Millisecond // registry time may be a little ahead
)

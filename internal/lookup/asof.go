package lookup

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file builds the headers that tell a client how fresh a response is. A node answers from its own replica. A resolver
// answers from proofs that it has fetched and cached. Both may therefore be behind the leader.

// FreshnessHeaders holds the freshness headers of a response. The values are preformatted and shared between requests, so that a
// cached read allocates nothing.
type FreshnessHeaders struct {
	Index      []string // Dcann-Index: the Raft index that this node has applied
	Staleness  []string // Dcann-Staleness: how many seconds the data may be behind
	Sealed     []string // Dcann-Sealed: the size of the transparency log at its last published checkpoint
	stale      []string // Dcann-Stale: a resolver has answered from an outdated proof
	incomplete []string // Dcann-Incomplete: why a document may lack a service
}

// SetHeaders sets the freshness headers in h.
func (at FreshnessHeaders) SetHeaders(h http.Header) {
	h["Dcann-Index"] = at.Index
	h["Dcann-Staleness"] = at.Staleness
	if at.Sealed != nil {
		h[wire.HeaderSealed] = at.Sealed
	}
	if at.stale != nil {
		h[wire.HeaderStale] = at.stale
	}
	if at.incomplete != nil {
		h[wire.HeaderIncomplete] = at.incomplete
	}

	if at.stale != nil || at.incomplete != nil {
		h["Access-Control-Expose-Headers"] = []string{valueExposed[0] + ", " + wire.HeaderStale + ", " + wire.HeaderIncomplete}
	}
}

// The method proved returns the given headers, extended by those that describe a resolver's proof: the proof's age, and whether
// the response is stale or incomplete. On a node, p is nil and nothing is added.
func (s *resolveHandlers) proved(at FreshnessHeaders, p *view.Proof) FreshnessHeaders {
	if p == nil {
		return at
	}

	age := time.Duration(s.records.Now()-p.AsOf) * time.Millisecond
	const ageKnown = true
	at.Staleness = StalenessHeaderValue(age, ageKnown)
	if p.Stale {
		at.stale = []string{"true"}
	}
	if p.Incomplete != "" {
		at.incomplete = []string{string(p.Incomplete)}
	}
	return at
}

// SetHeadersIfNotFound sets the freshness headers if err is a "not found" error, because a record's absence can be out of date
// too. It returns err.
func (at FreshnessHeaders) SetHeadersIfNotFound(c *echo.Context, err error) error {
	re, isResolution := errors.AsType[*resolutionError](err)
	didNotFound := isResolution && re.code == wire.DIDNotFound
	if registry.KindOf(err) == registry.NotFound || didNotFound {
		at.SetHeaders(c.Response().Header())
	}
	return err
}

// stalenessValues holds the preformatted common values of Dcann-Staleness, indexed by seconds.
var stalenessValues = func() (values [64][]string) {
	for s := range values {
		values[s] = []string{strconv.Itoa(s)}
	}
	return values
}()

var valueUnknown = []string{wire.StalenessUnknown}

// StalenessHeaderValue returns the Dcann-Staleness header value, which is the age in seconds, rounded up. If the age is not
// known, it returns wire.StalenessUnknown.
func StalenessHeaderValue(age time.Duration, isAgeKnown bool) []string {
	if !isAgeKnown {
		return valueUnknown
	}
	seconds := int64((max(age, 0) + time.Second - 1) / time.Second)
	if seconds < int64(len(stalenessValues)) {
		return stalenessValues[seconds]
	}
	return []string{strconv.FormatInt(seconds, 10)}
}

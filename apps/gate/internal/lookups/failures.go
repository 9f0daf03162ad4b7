package lookups

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// This file remembers why the last fetch from each registry failed. A result that the resolver serves from its cache does not
// include that cause.

// ErrLogNotInTrustFile means that the gate's trust file lacks a registry's current log. The error has the same Reason as an
// outage, so that clients do not conclude that their grants have ended.
var ErrLogNotInTrustFile = &grant.Error{Reason: grant.CountryUnreachable, RetryAfter: 5 * time.Second,
	Detail: "the vault's trust file lacks the registry's current log: its provider must install the new trust file"}

// recordFetch is the resolver.Options.OnFetch callback. It remembers each country's last failure.
func (ps *Resolver) recordFetch(country registry.Country, failure *resolver.Error) {
	if failure == nil || failure.Kind == resolver.Absent {
		ps.failures.Delete(country)
		return
	}
	ps.failures.Store(country, new(*failure))
}

// lastFailure returns why the last fetch from a country has failed, or nil.
func (ps *Resolver) lastFailure(country registry.Country) *resolver.Error {
	stored, _ := ps.failures.Load(country)
	failure, _ := stored.(*resolver.Error)
	return failure
}

// AddRegistryErrorDetails adds the underlying registry failure to lookupErr, whose message is worded for clients. The added cause
// tells the operator why the record with the given ID could not be verified.
func (ps *Resolver) AddRegistryErrorDetails(recordID registry.ID, lookupErr error) error {
	failure := ps.lastFailure(recordID.Country())
	lacksProof := errors.Is(lookupErr, grant.CountryUnreachable) || errors.Is(lookupErr, grant.Unverifiable)
	if failure == nil || !lacksProof {
		return lookupErr
	}
	return fmt.Errorf("%w (the cause: %s)", lookupErr, errtext.TextForOperator(failure))
}

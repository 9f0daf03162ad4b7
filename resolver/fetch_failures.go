package resolver

import (
	"errors"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/resolver/internal/flight"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// This file classifies the failures of a fetch for package transport, and chooses the one that the caller sees.

// The table severity ranks the failures after which the next node is tried. All other kinds have severity 0, and are fatal.
var severity = map[Kind]int{Unreachable: 1, Stale: 2, Unverifiable: 3}

const rateLimitCause = "the registry's rate limit refuses this resolver's requests (status 429)"

// isFatal reports whether a failure ends the fetch without trying other nodes. e may be nil.
func isFatal(e *Error) bool {
	if e == nil {
		return false
	}

	// e.Lie is signed evidence against the log, so trying another node cannot help, unless the evidence only shows a wrong clock.
	logMisbehaved := e.Lie != nil && e.Lie.Evidence.Claim != audit.Clock
	return logMisbehaved || severity[e.Kind] == 0
}

// summarizeFailures adds the node's URL to each failure. The result "refused" lists the Unverifiable failures, in the order in
// which the nodes were asked. The result "worst" is the most severe failure of any kind.
func summarizeFailures(nodes []string, failures []*Error, first int) (refused []error, worst *Error) {
	for offset := range nodes {
		i := (first + offset) % len(nodes)
		url := outbound.RedactURL(nodes[i])
		e := failures[i]
		if e == nil {
			continue
		}

		if !strings.Contains(e.Detail, url) {
			e.Detail = "node " + url + ": " + e.Detail
		}
		if e.Kind == Unverifiable {
			refused = append(refused, e)
		}
		if worst != nil && (worst.UnknownLog || worst.partial) && e.Kind == Unreachable { // keep the more specific error
			continue
		}
		if worst == nil || severity[e.Kind] >= severity[worst.Kind] {
			worst = e
		}
	}
	return refused, worst
}

// breakerFailure converts the result of a fetch into the form that the circuit breaker takes. e is nil on success. A country that
// is rate-limiting this resolver is not reported as down, because pausing the fetches would leave the resolver's quota unused.
func breakerFailure(e *Error, began time.Time, throttled bool) (failure transport.FetchFailure) {
	if e == nil {
		return failure
	}
	failure.Began = began

	// Failures of severity 0, such as a broken cache, are not the nodes' fault and get no backoff.
	if severity[e.Kind] > 0 {
		failure.Record = new(*e)
	}
	if e.Kind != Unreachable || e.partial || throttled {
		return failure
	}

	// Callers that resolve other records also get this error, so it must not name the record.
	suffix := errtext.PublicCauseSuffix(e)
	if e.rateLimited {
		suffix = ": " + rateLimitCause
	}
	general := errorf(Unreachable, "no node of this country has returned a proof recently%s", suffix)
	general.UnknownLog = e.UnknownLog
	general.cause = e.cause
	failure.Country = general
	return failure
}

// admissionError converts an error from Breaker.Admit to an *Error.
func admissionError(country registry.Country, err error) *Error {
	r, rejected := errors.AsType[*transport.BreakerRejectionError](err)
	if !rejected {
		return timeoutError(country)
	}

	e := new(*classify(r.Cause))
	e.RetryAfter = r.RetryAfter
	return e
}

// timeoutf returns an Unreachable error. Its cause is a timeout, unless one of args has a more specific cause.
func timeoutf(format string, args ...any) *Error {
	return errorf(Unreachable, "%v", cause.Timeout.Errorf(format, args...))
}

func timeoutError(country registry.Country) *Error {
	return timeoutf("no node of country %s has answered in time", country)
}

// unfinishedError is the error for a caller that gives up while its fetch still runs. The nodes may not be at fault.
func (f *fetcher) unfinishedError(country registry.Country, reg Registry) *Error {
	for _, url := range reg.Nodes {
		node := f.transportOf(country).Node(url)
		if node.IsRateLimited() {
			return timeoutf("cannot get a proof from country %s in time, because %s", country, rateLimitCause)
		}
		if err := node.DNSOrProxyError(); err != nil {
			return timeoutf("cannot reach country %s in time, because %v%s", country, outbound.ClassifyDNSOrProxyError(err), errtext.PublicCauseSuffix(err))
		}
	}
	return timeoutError(country)
}

// waitError converts flight.ErrUnfinished to a timeout error, and returns any other error unchanged.
func waitError(country registry.Country, err error) error {
	if errors.Is(err, flight.ErrUnfinished) {
		return timeoutError(country)
	}
	return err
}

// recoverAs converts a panic to an error. Callers cannot recover a panic on the resolver's own goroutines, so without recoverAs
// the panic would crash the process.
func recoverAs(err *error, country registry.Country) {
	if p := recover(); p != nil {
		*err = errorf(Unverifiable, "internal error in this resolver while reading an answer from country %s: %v", country, p)
	}
}

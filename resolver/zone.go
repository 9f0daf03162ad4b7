package resolver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file compares the resolver's root zone with the version that a registry has recorded in its log. The root zone is the
// signed list of all countries and their keys, which a board publishes. Each registry logs the version that it follows. So a
// resolver can notice that its own copy is out of date, or that it was shown another zone than the registry was.

// Zone describes the root zone that a Registry came from (DESIGN 14).
type Zone struct {
	Version registry.ZoneVersion
	Stale   bool   // its timestamp has expired
	Behind  func() // called when the registry may follow a newer zone, to trigger a refresh; must not block

	// IsNewest is called when a node has used a key that our zone lacks. The parameter have is our zone's version. IsNewest
	// may refresh the zone. It returns true if it has done so since the key was first seen, and found no newer zone. Only then
	// is the node's answer treated as Unverifiable. A nil IsNewest counts as true.
	IsNewest func(ctx context.Context, node, key string, have registry.ZoneVersion) bool
}

func (r Registry) zoneStale() bool { return r.Zone != nil && r.Zone.Stale }

// loggedZone is the zone version that a registry was proved to follow, and the time of that proof.
type loggedZone struct {
	version registry.ZoneVersion
	at      time.Time
}

// proveSubject fetches and verifies one entry of the registry's Merkle map, such as the policy or the zone version.
func (l *lookup) proveSubject(ctx context.Context, k merkle.Key) (*proof.Answer, error) {
	b, err := l.node.SubjectBundle(ctx, k, dontWait)
	if err != nil {
		return nil, err
	}

	a, err := l.verify(ctx, b)
	if err != nil {
		return a, err
	}

	s := a.Subject(k)
	isPolicy := k == merkle.PolicyKey(string(l.country))
	if s == nil || isPolicy && s.Policy() == nil {
		return nil, errorf(Unverifiable, "the resolver asked for the proof of the log item %x, "+
			"but the node answered about something else", k)
	}
	return a, nil
}

// provePolicyAndZone verifies the registry's policy and its zone version. The version is zero if it follows no zone.
func (l *lookup) provePolicyAndZone(ctx context.Context) (*proof.Answer, error) {
	if _, err := l.proveSubject(ctx, merkle.PolicyKey(string(l.country))); err != nil {
		return nil, err
	}
	return l.proveZone(ctx)
}

// proveZone verifies and remembers the registry's zone version, and compares it with ours.
func (l *lookup) proveZone(ctx context.Context) (*proof.Answer, error) {
	a, err := l.proveSubject(ctx, merkle.ZoneKey())
	if err != nil {
		return nil, err
	}
	l.zones.Store(l.country, loggedZone{a.Zone, l.options.Now()})
	return a, l.compareZones(l.country, l.zone)
}

// diagnoseUnknownKey decides whether a refusal may be due to an outdated root zone. The board admits a key before a registry
// uses it, but our copy of the zone can lag. So an unknown key is reported as Stale, until a refresh confirms that the board
// has not admitted it. Any other error is returned unchanged.
func (l *lookup) diagnoseUnknownKey(ctx context.Context, node string, refusal error) error {
	// An unknown key shows up in one of two ways: it has signed a checkpoint, or the country's policy lists it.
	key := l.unknownKey
	inPolicy := errors.Is(refusal, proof.ErrNotAdmitted)
	if e := classify(refusal); e.Kind != Unverifiable || e.Lie != nil {
		return refusal
	}
	if key == "" && !inPolicy {
		return refusal
	}

	l.zone.Behind()
	if cause, ok := errors.AsType[*registry.Error](refusal); ok && inPolicy {
		key = cause.Detail // it names the key
		// The registry may prove that it follows a newer zone. If the node does not answer, that is an outage.
		a, err := l.proveZone(ctx)
		err = l.flushCounts(err) // stores what was proved
		zoneProved := a != nil   // err then usually says how the two zones differ
		if err != nil && (zoneProved || classify(err).Kind.outage()) {
			return err
		}
	}

	if l.zone.IsNewest == nil || l.zone.IsNewest(ctx, node, key, l.zone.Version) {
		return refusal
	}
	return errorf(Stale, "this resolver's root zone may be out of date: %v", refusal)
}

// unknownKeyIn returns the first unknown key that has signed a checkpoint in b, or "". It checks the bundle's own checkpoint,
// and those from the countries that the passport has left.
func (l *lookup) unknownKeyIn(b *proof.Bundle) string {
	key := unknownKey(b.Log, l.signers)
	zone := l.signers.Zone()
	if zone == nil || zone.Ever == nil || b.Record == nil {
		return key
	}

	// A closing proves that the passport has left a country. Ever returns all keys that this country has ever had.
	for _, c := range b.Record.Closings {
		if ever := zone.Ever((&proof.Bundle{Log: c.Log}).Country()); key == "" {
			key = unknownKey(c.Log, cmp.Or(ever, new(proof.Trust)))
		}
	}
	return key
}

// unknownKey returns the name and hash of the key that has signed the checkpoint in a tlog-proof. It returns "" if any
// signature names a known key, because a newer zone cannot change whether that signature is valid.
func unknownKey(log string, known *proof.Trust) (key string) {
	c, _ := (&proof.Bundle{Log: log}).Checkpoint() // without one there are no signatures

	// Opening the note without any keys fails, with an error that lists all its signatures.
	_, err := note.Open([]byte(c.Note), note.VerifierList())
	unverified, ok := errors.AsType[*note.UnverifiedNoteError](err)
	if !ok {
		return ""
	}

	for _, s := range unverified.Note.UnverifiedSigs {
		name := fmt.Sprintf("%s+%08x+", s.Name, s.Hash)
		for _, l := range known.Logs() {
			if slices.ContainsFunc(l.Keys, func(k string) bool { return strings.HasPrefix(k, name) }) {
				return ""
			}
		}
		if s.Name == c.Origin {
			key = cmp.Or(key, name)
		}
	}
	return key
}

// checkZone calls provePolicyAndZone at most once in DefaultRefresh, or each time while the zone versions conflict.
func (l *lookup) checkZone(ctx context.Context) error {
	if l.zone == nil {
		return nil
	}

	known, ok := l.zones.Load(l.country)
	checkedRecently := ok && l.options.Now().Sub(known.(loggedZone).at) < DefaultRefresh
	if checkedRecently && l.compareZones(l.country, l.zone) == nil {
		return nil
	}

	_, err := l.provePolicyAndZone(ctx)
	return err
}

// compareZones returns an error if a registry follows a newer zone than ours, or a conflicting one. Only that registry's
// answers are refused. Otherwise one country could block all others by logging a made-up version.
func (f *fetcher) compareZones(country registry.Country, ours *Zone) error {
	known, ok := f.zones.Load(country)
	if !ok || ours == nil {
		return nil
	}
	switch theirs := known.(loggedZone).version; {
	case theirs == ours.Version || ours.Version.After(theirs):
		return nil
	case theirs.Contradicts(ours.Version):
		return errorf(Unverifiable, "the root zone is split into conflicting versions: country %s has logged %s, "+
			"and this resolver has %s",
			country, theirs.Text(), ours.Version.Text())
	default:
		ours.Behind()
		return errorf(Stale, "this resolver's root zone is out of date: "+
			"country %s follows root version %d and targets version %d of the root zone, and this resolver has only %d and %d",
			country, theirs.Root.Version, theirs.Targets.Version, ours.Version.Root.Version, ours.Version.Targets.Version)
	}
}

// Inspect checks a registry as a whole. It verifies the present checkpoint, compares it with those of the
// witnesses again, and returns which zone the registry follows. The errors are those of Resolve.
func (r *Resolver) Inspect(ctx context.Context, country registry.Country) (p Proof, z registry.ZoneVersion, _ error) {
	home, err := r.trust.Registry(ctx, country)
	if err != nil {
		return p, z, classify(err)
	}

	found, failure := r.fetcher.ask(ctx, country, home, func(ctx context.Context, l *lookup) error {
		a, err := l.provePolicyAndZone(ctx)
		if err != nil {
			return err
		}
		l.found.proof = l.proofOf(a)
		l.found.zone = a.Zone
		err = l.askWitnesses(ctx, a.Checkpoint)
		return l.cache.saveEvidence(err, l.signers)
	})
	if failure != nil {
		return Proof{}, registry.ZoneVersion{}, failure
	}
	return found.proof, found.zone, nil
}

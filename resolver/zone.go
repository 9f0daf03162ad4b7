package resolver

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file compares the resolver's root zone with the version that a registry has recorded in its log. The root zone is the
// signed list of all countries and their keys, which a board publishes. Each registry logs the version that it follows. The
// comparison shows whether the resolver's copy is out of date, or whether the resolver and the registry were shown different
// zones.

// Zone describes the root zone that a Registry came from.
type Zone struct {
	Version registry.ZoneVersion
	Stale   bool // the zone's timestamp has expired
	// Behind is called to trigger a refresh when the registry may be following a newer zone. It must not block.
	Behind func()

	// IsNewest is called when a node has used a key that this zone lacks, or has proved that it follows a newer zone. The
	// parameter "key" identifies the unknown key or the newer zone, and "have" is this zone's version. IsNewest may refresh the
	// zone. It returns true if the zone was refreshed after "key" was first seen, and the refresh found no newer zone. The node's
	// answer is treated as Unverifiable only if IsNewest returns true. If IsNewest is nil, the zone is assumed to be the newest.
	IsNewest func(ctx context.Context, node, key string, have registry.ZoneVersion) bool
}

func (r Registry) zoneStale() bool { return r.Zone != nil && r.Zone.Stale }

// loggedZone is the root zone version that a registry's log records, and the time at which the resolver verified it.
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
	return l.verifySubject(ctx, k, b)
}

// verifySubject verifies the bundle that a node has sent for the subject k.
func (l *lookup) verifySubject(ctx context.Context, k merkle.Key, b *proof.Bundle) (*proof.Answer, error) {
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

// provePolicyAndZone verifies the registry's policy and its zone version. The version is zero if the registry follows no zone.
func (l *lookup) provePolicyAndZone(ctx context.Context) (*proof.Answer, error) {
	var zone *proof.Bundle
	var zoneErr error
	var beside sync.WaitGroup
	beside.Go(func() { zone, zoneErr = l.node.SubjectBundle(ctx, merkle.ZoneKey(), dontWait) })
	_, err := l.proveSubject(ctx, merkle.PolicyKey(string(l.country)))
	beside.Wait()

	if err := cmp.Or(err, zoneErr); err != nil {
		return nil, err
	}
	a, err := l.verifySubject(ctx, merkle.ZoneKey(), zone)
	if err != nil {
		return nil, err
	}
	return a, l.recordZone(a.Zone)
}

// proveZone fetches and verifies the registry's zone version, and passes it to recordZone.
func (l *lookup) proveZone(ctx context.Context) (*proof.Answer, error) {
	a, err := l.proveSubject(ctx, merkle.ZoneKey())
	if err != nil {
		return nil, err
	}
	return a, l.recordZone(a.Zone)
}

// recordZone remembers the registry's proved zone version, and compares it with ours.
func (l *lookup) recordZone(theirs registry.ZoneVersion) error {
	l.proved.zone.Store(&loggedZone{theirs, l.options.Now()})
	return l.proved.compareZones(l.country, l.zone)
}

// beginZoneCheck starts provePolicyAndZone in parallel with the lookup's own request, and l.verify waits for the result. The
// check normally runs at most once per DefaultRefresh. It runs on every call while the registry's zone is newer than ours, or
// conflicts with ours.
func (l *lookup) beginZoneCheck() {
	if l.zone == nil {
		return
	}

	known := l.proved.zone.Load()
	checkedRecently := known != nil && period{known.at, known.at.Add(DefaultRefresh)}.has(l.options.Now())
	if checkedRecently && l.proved.compareZones(l.country, l.zone) == nil {
		return
	}

	l.zoneCheck = l.share("zone "+l.zone.Version.Text(), func(ctx context.Context, l *lookup) error {
		_, err := l.provePolicyAndZone(ctx)
		return err
	})
}

// awaitZoneCheck waits for the check that beginZoneCheck started, and returns its result. Later calls return nil.
func (l *lookup) awaitZoneCheck(ctx context.Context) error {
	if l.zoneCheck == nil {
		return nil
	}
	_, err := l.await(ctx, l.zoneCheck)
	l.zoneCheck = nil
	return err
}

// compareZones returns an error if a registry follows a newer zone than ours, or a conflicting one. The error affects only that
// registry's answers, so that one country cannot block all others by logging a made-up version.
func (p *provedState) compareZones(country registry.Country, ours *Zone) error {
	known := p.zone.Load()
	if known == nil || ours == nil {
		return nil
	}

	theirs := known.version
	switch rollback.CompareZones(theirs, ours.Version) {
	case rollback.ZoneSameOrOlder:
		return nil
	case rollback.ZoneConflicting:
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

// Inspect checks a country's registry without looking up a record. It verifies the current checkpoint, and compares that
// checkpoint with the witnesses' latest ones. It returns the checkpoint's proof, and the root zone version that the registry
// follows. Its errors are the same as those of Resolve.
func (r *Resolver) Inspect(ctx context.Context, country registry.Country) (Proof, registry.ZoneVersion, error) {
	reg, err := r.trust.Registry(ctx, country)
	if err != nil {
		return Proof{}, registry.ZoneVersion{}, classify(err)
	}

	found, failure := r.fetcher.ask(ctx, country, reg, func(ctx context.Context, l *lookup) error {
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

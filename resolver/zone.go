package resolver

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Zone is what a root zone says of a registry beside its signers (DESIGN 14).
type Zone struct {
	Version registry.ZoneVersion
	Stale   bool   // its timestamp has expired
	Behind  func() // is called when the registry follows a later zone; must not block
}

func (r Registry) zoneStale() bool { return r.Zone != nil && r.Zone.Stale }

// followed is the zone that a registry was proved to follow, and when it was asked.
type followed struct {
	version registry.ZoneVersion
	at      time.Time
}

// proveSubject verifies what the map says of a subject.
func (l *lookup) proveSubject(ctx context.Context, k merkle.Key) (*proof.Answer, error) {
	b, err := l.node.SubjectBundle(ctx, k, false)
	if err != nil {
		return nil, err
	}
	a, err := l.verify(ctx, b)
	if err == nil && (a.Subject(k) == nil || k == merkle.PolicyKey(string(l.country)) && a.Subject(k).Policy() == nil) {
		return nil, errorf(Unverifiable, "asked for the subject %x: the node answered about something else", k)
	}
	return a, err
}

// askZone has the registry prove its policy, and which zone it follows. That is the zero version if it
// follows none.
func (l *lookup) askZone(ctx context.Context) (*proof.Answer, error) {
	if _, err := l.proveSubject(ctx, merkle.PolicyKey(string(l.country))); err != nil {
		return nil, err
	}
	return l.proveZone(ctx)
}

// proveZone is askZone without the policy.
func (l *lookup) proveZone(ctx context.Context) (*proof.Answer, error) {
	a, err := l.proveSubject(ctx, merkle.ZoneKey())
	if err != nil {
		return nil, err
	}
	l.zones.Store(l.country, followed{a.Zone, l.options.Now()})
	return a, l.compareZones(l.country, l.zone)
}

// explainKeys looks for the cause of a policy with keys that our zone lacks. If the registry proves that it follows
// a later zone, that may have them: the answer is Stale, and no lie. A node that does not say is an outage.
// Otherwise the refusal stands.
func (l *lookup) explainKeys(ctx context.Context, refusal error) error {
	l.zone.Behind()
	if a, err := l.proveZone(ctx); err != nil && (a != nil || classify(err).Kind.outage()) {
		return err
	}
	return refusal
}

// checkZone calls askZone at most once in DefaultRefresh, unless the zones differ.
func (l *lookup) checkZone(ctx context.Context) error {
	known, ok := l.zones.Load(l.country)
	if l.zone == nil || ok && l.options.Now().Sub(known.(followed).at) < DefaultRefresh && l.compareZones(l.country, l.zone) == nil {
		return nil
	}
	_, err := l.askZone(ctx)
	return err
}

// compareZones refuses a registry that was proved to follow a later or another zone than ours. Only that
// registry's answers are refused: otherwise one country could stop all with a version that it has made up.
func (f *fetcher) compareZones(country registry.Country, ours *Zone) error {
	known, ok := f.zones.Load(country)
	if !ok || ours == nil {
		return nil
	}
	switch theirs := known.(followed).version; {
	case theirs == ours.Version || ours.Version.After(theirs):
		return nil
	case theirs.Contradicts(ours.Version):
		return errorf(Unverifiable, "the root zone is split: country %s has logged %s, and this resolver has %s",
			country, theirs.Text(), ours.Version.Text())
	default:
		ours.Behind()
		return errorf(Stale, "country %s follows root %d and targets %d of the root zone, and this resolver has only %d and %d",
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
	_, failure := r.fetcher.ask(ctx, country, home, func(ctx context.Context, l *lookup) error {
		a, err := l.askZone(ctx)
		if err != nil {
			return err
		}
		p, z = l.proofOf(a), a.Zone
		return l.cache.keepEvidence(l.askWitnesses(ctx, a.Checkpoint), l.signers)
	})
	if failure != nil {
		return Proof{}, registry.ZoneVersion{}, failure
	}
	return p, z, nil
}

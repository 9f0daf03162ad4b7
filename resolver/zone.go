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

// Zone is what a root zone says of a registry beside its signers (DESIGN 14).
type Zone struct {
	Version registry.ZoneVersion
	Stale   bool   // its timestamp has expired
	Behind  func() // is called when the registry follows a later zone; must not block

	// IsNewest is called when a node has shown a key that the zone of the version have lacks. It may refresh the zone.
	// It returns true if a refresh since that key was first seen has brought no later zone: only then is the key
	// taken for a lie. nil stands for true.
	IsNewest func(ctx context.Context, node, key string, have registry.ZoneVersion) bool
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

// explainKeys looks whether a later zone may lift a refusal: the board admits a key before a registry uses it, and
// our zone can lag. The answer is Stale and no lie, until a refresh has shown that the board has not admitted the
// key. Any other error is returned as it is.
func (l *lookup) explainKeys(ctx context.Context, node string, refusal error) error {
	key := l.unknownKey
	policy := errors.Is(refusal, proof.ErrNotAdmitted)
	if e := classify(refusal); e.Kind != Unverifiable || e.Lie != nil {
		return refusal
	}
	if key == "" && !policy {
		return refusal
	}
	l.zone.Behind()
	if cause, ok := errors.AsType[*registry.Error](refusal); ok && policy {
		key = cause.Detail // it names the key
		// The registry may prove that it follows a later zone. A node that does not say is an outage.
		a, err := l.proveZone(ctx)
		err = l.writeRest(err)
		if err != nil && (a != nil || classify(err).Kind.outage()) {
			return err
		}
	}
	if l.zone.IsNewest == nil || l.zone.IsNewest(ctx, node, key, l.zone.Version) {
		return refusal
	}
	return errorf(Stale, "this resolver's root zone may be out of date: %v", refusal)
}

// unknownKeyIn names the key of a checkpoint in b that no known key has signed, or returns "". The checkpoints are
// that of the bundle, and those of the countries that its passport has left.
func (l *lookup) unknownKeyIn(b *proof.Bundle) string {
	key := unknownKey(b.Log, l.signers)
	zone := l.signers.Zone()
	if zone == nil || zone.Ever == nil || b.Record == nil {
		return key
	}
	for _, c := range b.Record.Closings {
		if ever := zone.Ever((&proof.Bundle{Log: c.Log}).Country()); key == "" {
			key = unknownKey(c.Log, cmp.Or(ever, new(proof.Trust)))
		}
	}
	return key
}

// unknownKey returns name and hash of the key with which a log has signed the checkpoint in a tlog-proof. It returns ""
// if a signature claims one of the known keys: whether that is good does not depend on the zone.
func unknownKey(log string, known *proof.Trust) (key string) {
	c, _ := (&proof.Bundle{Log: log}).Checkpoint() // without one there are no signatures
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

// checkZone calls askZone at most once in DefaultRefresh, unless the zones differ.
func (l *lookup) checkZone(ctx context.Context) error {
	if l.zone == nil {
		return nil
	}

	known, ok := l.zones.Load(l.country)
	checkedRecently := ok && l.options.Now().Sub(known.(followed).at) < DefaultRefresh
	if checkedRecently && l.compareZones(l.country, l.zone) == nil {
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
		a, err := l.askZone(ctx)
		if err != nil {
			return err
		}
		l.found.proof = l.proofOf(a)
		l.found.zone = a.Zone
		err = l.askWitnesses(ctx, a.Checkpoint)
		return l.cache.keepEvidence(err, l.signers)
	})
	if failure != nil {
		return Proof{}, registry.ZoneVersion{}, failure
	}
	return found.proof, found.zone, nil
}

package federation_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/scripts/lies/rogue"
)

// resolving returns a function that lets time pass, has the registry publish, and resolves its passport.
func (w *world) resolving(trust resolver.Trust) func(time.Duration) (*resolver.Result, error) {
	r := resolver.New(trust, resolver.Options{Now: w.clock, Timeout: 2 * time.Minute})
	return func(later time.Duration) (*resolver.Result, error) {
		w.now, w.registry.Skew = w.now.Add(later), w.registry.Skew+later
		w.node.Show(w.registry.Seal())
		return r.Resolve(w.Context(), string(w.registry.Alice))
	}
}

func failure(_ *resolver.Result, err error) error { return err }

func TestResolvingUnderAZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	resolve := w.resolving(w.follower)
	w.must(failure(resolve(0)))
	_, err := w.follower.Registry(t.Context(), "xa")
	w.refuses(err, resolver.Untrusted, "no country xa")

	w.setStatus(federation.Suspended)
	w.must(w.follower.Refresh(t.Context()))
	w.refuses(failure(resolve(0)), resolver.Suspended, `by decision "2027/1": "a reason"`) // although it is cached
	w.setStatus(federation.Leaving)
	w.must(w.follower.Refresh(t.Context()))

	w.setStatus(federation.Active)
	w.registry.Follow(w.published().Version)
	w.refuses(failure(resolve(time.Minute)), resolver.Stale, "targets 4 of the root zone, and this resolver has only 1 and 3")
	w.must(w.follower.Refresh(t.Context()))
	if rogue.Must(resolve(0)).Proof.ZoneStale || !rogue.Must(resolve(25*time.Hour)).Proof.ZoneStale {
		t.Error("expected the mark only after the timestamp has expired")
	}
	w.refuses(failure(resolve(6*24*time.Hour)), resolver.Stale, "snapshot expired")
}

func TestAZoneThatIsSplitBetweenCountries(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	restore := w.backup()
	w.setStatus(federation.Suspended)
	w.registry.Follow(w.published().Version)
	restore()
	w.setStatus(federation.Leaving)
	w.must(w.refresh())
	w.refuses(failure(w.resolving(w.follower)(0)), resolver.Unverifiable, "is split")

	// A node cannot cover that up.
	for want, last := range map[string]*proof.Entry{"not the last one": {JWS: w.published().Version.Text()},
		"expected its last entry": nil} {
		b := w.registry.Seal().ZoneBundle()
		b.Subject.Last = last
		_, err := proof.Verify(b, rogue.Must(w.follower.Registry(t.Context(), rogue.Country)).Signers, nil, w.now)
		w.refuses(err, registry.Unverifiable, want)
	}
}

func TestKeysThatTheZoneLacks(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(c, other *federation.Country){
		"accredits with the key":       func(c, other *federation.Country) { c.Accreditation = other.Accreditation },
		"the trust file does not name": func(c, other *federation.Country) { c.Logs = other.Logs },
	} {
		w := newWorld(t)
		resolve := w.resolving(w.follower)
		w.must(failure(resolve(0)))
		p := w.propose()
		c := *p.Countries.Find(rogue.Country)
		change(&c, new(country(rogue.Country)))
		p.SetCountry(c, w.period(""))
		w.must(cmp.Or(w.publish(p, "anna", "ben"), w.follower.Refresh(t.Context())))
		w.refuses(failure(resolve(0)), resolver.Unverifiable, want)
	}
}

func TestACompanyDemandsMoreThanTheZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	under := func(log string) error {
		text := "log " + log + "\nwitness own " + cosigner("shop.example", rogue.NewKey()).Key + "\nquorum own"
		return failure(w.resolving(resolver.Demanding(w.follower, rogue.Must(proof.ParseTrust([]byte(text)))))(0))
	}
	w.refuses(under(w.registry.Key()), resolver.Unverifiable, `quorum "own"`)
	w.refuses(under(rogue.New().Key()), resolver.Untrusted, "root zone lacks")
	w.must(under(country("xa").Logs[0].Key))
}

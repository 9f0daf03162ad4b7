package gate

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file has a provider's consent to the losses that the startup checks find (startup_check.go).

// The parts of a gate's data, for Config.LostParts.
const (
	PartStore   = rollback.PartStore
	PartFiles   = rollback.PartFiles
	PartJournal = rollback.PartJournal
)

// consentLife is how long a consent can be used. A store remembers the consents that were used, but not if it is lost itself.
const consentLife = 24 * time.Hour

// usedConsents is the row rows.KeyConsents: for each part, the time of the last consent to its loss, in Unix seconds.
type usedConsents map[string]int64

// consent is Config.AcceptLoss with its parts. The zero value accepts nothing.
type consent struct {
	at    time.Time
	parts []string
}

// readConsent returns the consent in c, unless that has expired or was used by an earlier start.
func readConsent(ctx context.Context, s rows.Store, c Config) (consent, error) {
	if c.Resolver.Now().Sub(c.AcceptLoss) > consentLife {
		return consent{}, nil
	}

	var used usedConsents
	if _, err := s.Read(ctx, rows.KeyConsents, &used); err != nil {
		return consent{}, err
	}
	for _, at := range used {
		if c.AcceptLoss.Unix() <= at {
			return consent{}, nil
		}
	}
	return consent{c.AcceptLoss, c.LostParts}, nil
}

// check returns an error that reports all losses, unless the consent covers each of them. A consent without parts covers one.
func (c *consent) check(now time.Time, losses []rollback.Loss) error {
	if !c.at.IsZero() && c.parts == nil && len(losses) == 1 {
		c.parts = []string{losses[0].Part}
	}

	uncovered := func(l rollback.Loss) bool { return !slices.Contains(c.parts, l.Part) || l.LastWrite > c.at.Unix() }
	if slices.ContainsFunc(losses, uncovered) {
		return rollback.WrongStore(now, losses...)
	}
	return nil
}

// use records the consent in the store. From then on, the checks skip the files from before an accepted loss of files.
func (c consent) use(ctx context.Context, s rows.Store) error {
	if len(c.parts) == 0 {
		return nil
	}

	return s.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		used := usedConsents{}
		t.Get(rows.KeyConsents, &used)
		for _, part := range c.parts {
			used[part] = max(used[part], c.at.Unix())
		}
		t.Put(rows.KeyConsents, used)

		if used[PartFiles] > t.AcceptedLoss() {
			t.Put(rows.KeyLoss, used[PartFiles])
		}
		return nil
	})
}

// AcceptedJournalLoss returns the time of the last consent to a loss of the journal's entries.
func (g *Gate) AcceptedJournalLoss(ctx context.Context) (time.Time, error) {
	var used usedConsents
	_, err := g.store.Read(ctx, rows.KeyConsents, &used)
	return time.Unix(used[PartJournal], 0), err
}

// HoldGrants is for a gate that may have lost revocations. It fails Ready and each access under a grant, until the gate is
// restarted. Holders are still served.
func (g *Gate) HoldGrants(cause string) {
	const refusal = "this vault may have lost revocations, and waits for its provider: try again later"
	g.access.Held.Store(new(error(grant.Errorf(vault.Unavailable, refusal))))
	g.held.Store(new(rollback.WrongStore(g.now(), rollback.Loss{Part: PartJournal, Cause: cause})))
}

// Held returns the cause of HoldGrants with the flag that accepts the loss, or nil.
func (g *Gate) Held() error {
	if held := g.held.Load(); held != nil {
		return *held
	}
	return nil
}

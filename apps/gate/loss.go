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

// This file handles the operator's acceptance of data loss (Config.AcceptLoss). The startup checks in startup_check.go detect the
// losses.

// The parts of a gate's data, for Config.LostParts.
const (
	PartStore   = rollback.PartStore
	PartFiles   = rollback.PartFiles
	PartJournal = rollback.PartJournal
)

// consentLife is how long Config.AcceptLoss stays valid. The gate also records each use of the setting in the store, so that a
// value works only once. If the store itself is lost, only this time limit prevents reuse.
const consentLife = 24 * time.Hour

// usedConsents is the row at rows.KeyConsents. It maps each part to the last AcceptLoss time used for it, in Unix seconds.
type usedConsents map[string]int64

// consent is the operator's acceptance of data loss: Config.AcceptLoss and Config.LostParts. The zero value accepts nothing.
type consent struct {
	at    time.Time
	parts []string
}

// readConsent returns the consent in c, or the zero value if it has expired or was used by an earlier start.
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

// check returns nil if the operator has accepted every one of the losses. Otherwise it returns an error that lists them all. If
// Config.LostParts is empty, the consent applies only when there is exactly one loss.
func (c *consent) check(now time.Time, losses []rollback.MissingData) error {
	if !c.at.IsZero() && c.parts == nil && len(losses) == 1 {
		c.parts = []string{losses[0].Part}
	}

	uncovered := func(l rollback.MissingData) bool {
		return !slices.Contains(c.parts, l.Part) || l.LastWrite > c.at.Unix()
	}
	if slices.ContainsFunc(losses, uncovered) {
		return rollback.DataMissingError(now, losses...)
	}
	return nil
}

// The method use marks the consent as used in the store. If the consent covers a loss of files, later startup checks skip the
// files written before that loss.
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

		if used[PartFiles] > t.FileLossAcceptedAt() {
			t.Put(rows.KeyLoss, used[PartFiles])
		}
		return nil
	})
}

// JournalLossAcceptedAt returns the Config.AcceptLoss time with which the operator last accepted a loss of journal entries.
func (g *Gate) JournalLossAcceptedAt(ctx context.Context) (time.Time, error) {
	var used usedConsents
	_, err := g.store.Read(ctx, rows.KeyConsents, &used)
	return time.Unix(used[PartJournal], 0), err
}

// SuspendGrants makes the gate fail its readiness checks and reject every access under a grant, until it is restarted. Call it if
// the gate may have lost revocations. Holders are still served.
func (g *Gate) SuspendGrants(cause string) {
	const refusal = "this vault may have lost revocations, and waits for its provider: try again later"
	g.access.BlockErr.Store(new(error(grant.Errorf(vault.Unavailable, refusal))))
	g.suspended.Store(new(rollback.DataMissingError(g.now(), rollback.MissingData{Part: PartJournal, Cause: cause})))
}

// CheckGrantsNotSuspended returns nil unless SuspendGrants was called. The error gives the cause, and names the flag with which
// the operator can accept the loss.
func (g *Gate) CheckGrantsNotSuspended() error {
	if held := g.suspended.Load(); held != nil {
		return *held
	}
	return nil
}

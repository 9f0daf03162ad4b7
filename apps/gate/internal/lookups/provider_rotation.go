package lookups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// This file detects changes of the provider's rotation keys. Those keys control the provider's identity, and a theft can be
// undone only for a few days. The gate compares the current record with an earlier version, which it fetches from the registry.
// The check therefore needs no stored state, and also detects a change that was made while the gate was down.

const (
	// rotationWatch is how long a change is reported. It is a registry's default recovery window.
	rotationWatch = 72 * time.Hour

	// rotationCheckEvery is how often an unchanged record is compared again, so that the warning eventually clears.
	rotationCheckEvery = 10 * time.Minute
)

// RotationKeysChangedWarning is the warning that is shown after the provider's rotation keys have changed.
const RotationKeysChangedWarning = "the provider's rotation keys have changed in the last 72 hours. If you did not change them, " +
	"undo that now with a stronger key: see dcann passport recover --help"

// rotationCheck is the result of one comparison.
type rotationCheck struct {
	seq     uint64
	at      time.Time
	changed bool
}

// RotationKeysChangedRecently reports whether the provider's rotation keys differ from those of 72 hours ago.
func (pv *Provider) RotationKeysChangedRecently() bool {
	last := pv.rotation.Load()
	return last != nil && last.changed
}

// checkRotationKeys updates the result of RotationKeysChangedRecently. It keeps the last result if the registry gives no proof.
func (pv *Provider) checkRotationKeys(ctx context.Context, p *ResolvedRecord) {
	now := pv.Now()
	last := pv.rotation.Load()
	if p.Record == nil || last != nil && last.seq == p.seq && now.Sub(last.at) < rotationCheckEvery {
		return
	}

	check := &rotationCheck{seq: p.seq, at: now}
	if then := now.Add(-rotationWatch); p.seq > 0 && p.Updated.After(then) {
		earlier, err := pv.Lookups.rotationKeysAt(ctx, pv.ID, then)
		if err != nil {
			return
		}
		check.changed = !slices.Equal(earlier, p.Record.Rotation)
	}
	pv.rotation.Store(check)
}

// rotationKeysAt returns a record's rotation keys at time t. If the record was not active then, it returns the keys of its first
// version.
func (ps *Resolver) rotationKeysAt(ctx context.Context, id registry.ID, t time.Time) ([]jws.Multikey, error) {
	ctx, cancel := context.WithTimeout(ctx, resolver.GenerousTimeout)
	defer cancel()

	r, err := ps.resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Time: registry.MillisOf(t)})
	if errors.Is(err, resolver.Absent) || errors.Is(err, resolver.Gone) {
		r, err = ps.resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Version: id.Create()})
	}
	if err != nil {
		return nil, err
	}
	return r.Content().Rotation, nil
}

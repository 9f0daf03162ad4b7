package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

const healthEvery = 5 * time.Second

// ReadinessChecks returns the connector's readiness checks. Only the store check can fail. The others only warn, because a
// connector that cannot sign anyone in must still receive revocations.
func (c *Connector) ReadinessChecks() readiness.CheckList {
	var webhooks []string
	hooks := c.Webhooks.Stats()
	for _, a := range c.Store.Applications() {
		if hooks[a.ID].Failing {
			webhooks = append(webhooks, fmt.Sprintf("the webhook of the application %s keeps failing: %s", a.ID, hooks[a.ID].Cause))
		}
	}
	vaults := c.Updates.Stats().VaultsFailing
	last := cmp.Or(c.health.last.Load(), new(healthResult))

	return readiness.CheckList{
		readiness.Fail.NewCheck("store", last.storeErr),
		readiness.Warn.NewCheckFromMessages("storage", last.storeWarnings...),
		readiness.Warn.NewConditionalCheck("sign-in", last.record != "", "nobody can sign in: "+last.record),
		readiness.Warn.NewConditionalCheck("vaults", vaults > 0,
			fmt.Sprintf("the grant feeds of %d of the customers' vaults cannot be read: %s", vaults, c.Updates.VaultFailureCauses())),
		readiness.Warn.NewCheckFromMessages("webhooks", webhooks...),
	}
}

// The type health checks the store and the company's record in the background, and keeps the latest result.
type health struct {
	config Config
	last   atomic.Pointer[healthResult]
}

type healthResult struct {
	storeWarnings []string
	storeErr      error
	record        string
}

func (h *health) run(ctx context.Context) {
	for again := true; again; again = timeutil.Sleep(ctx, healthEvery) {
		warnings, err := h.store(ctx)
		h.last.Store(&healthResult{warnings, err, h.record(ctx)})
	}
}

func (h *health) store(ctx context.Context) (warnings []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 2*healthEvery)
	defer cancel()
	err := h.config.Rows.View(ctx, func(r storage.Reader) error { _, err := r.Get(keyFormat); return err })
	if errors.Is(err, storage.ErrNotFound) {
		return nil, errors.New("the connector's store has lost its data: restore it from a backup")
	}
	if server, ok := h.config.Rows.(storage.HealthChecker); ok && err == nil {
		return server.Check(ctx)
	}
	return nil, err
}

// The method record returns the reason why the company cannot request sign-ins, or "".
func (h *health) record(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 2*healthEvery)
	defer cancel()

	self := resolver.Party(h.config.Resolver.Find(ctx, string(h.config.Signer.ID), resolver.Query{RecordOnly: true}))
	switch {
	case self.Unproved != nil:
		return self.Unproved.Error()
	case self.Record == nil:
		return "the company's record is not active"
	case self.OrgStatus != registry.OrgActive:
		return fmt.Sprintf("the company is %s: ask the registry's operator", self.OrgStatus)
	case self.Epoch != h.config.Epoch:
		return fmt.Sprintf("the company has epoch %d, but the setting epoch is %d: after a sale, the new owner must raise the setting",
			self.Epoch, h.config.Epoch)
	}
	return ""
}

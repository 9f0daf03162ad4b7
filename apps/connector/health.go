package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

const healthEvery = 5 * time.Second

// health checks the store and the company's record. Only a store failure makes the connector not ready, because a
// company that cannot sign anyone in must still receive revocations.
type health struct {
	config Config

	mu       sync.Mutex
	warnings []string
	notReady error
}

func (h *health) last() (warnings []string, notReady error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.warnings), h.notReady
}

func (h *health) run(ctx context.Context) {
	for again := true; again; again = timeutil.Sleep(ctx, healthEvery) {
		warnings, notReady := h.store(ctx)
		if why := h.record(ctx); why != "" {
			warnings = append(warnings, "nobody can sign in: "+why)
		}
		h.mu.Lock()
		h.warnings = warnings
		h.notReady = notReady
		h.mu.Unlock()
	}
}

func (h *health) store(ctx context.Context) (warnings []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 2*healthEvery)
	defer cancel()
	err := h.config.Rows.View(ctx, func(r storage.Reader) error { _, err := r.Get(keyFormat); return err })
	if errors.Is(err, storage.ErrNotFound) {
		return nil, errors.New("the connector's store has lost its data: restore it from a backup")
	}
	if server, ok := h.config.Rows.(storage.Checker); ok && err == nil {
		return server.Check(ctx)
	}
	return nil, err
}

// record returns the reason why the company cannot request sign-ins, or "".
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
		return fmt.Sprintf("the company has epoch %d, and the setting epoch is %d: after a sale, the new owner raises it",
			self.Epoch, h.config.Epoch)
	}
	return ""
}

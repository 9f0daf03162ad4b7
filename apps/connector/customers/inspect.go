package customers

import (
	"context"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file inspects a restored store while no connector is running on it. It writes nothing.

// ServersToContact lists the servers that a connector would call if it were started on a store.
type ServersToContact struct {
	Webhooks map[string]int // for each application that had a webhook, the number of pending events
	Vaults   []registry.ID  // the providers whose grant feeds would be read
	GiveUps  int            // how many grants the connector would give up at those vaults
}

// ListServersToContact returns the servers that a connector would call if it were started on the given store.
func ListServersToContact(ctx context.Context, rows storage.Rows) (ServersToContact, error) {
	c := ServersToContact{Webhooks: map[string]int{}}
	err := inspect(ctx, rows, func(t *tx) {
		for application, hasWebhook := range t.webhooks() {
			if hasWebhook {
				c.Webhooks[application] = walk[registry.ID](ctx, t, outbox+application+"/", nil)
			}
		}

		walk(ctx, t, vaults, func(r storage.KeyValue[VaultState]) { c.Vaults = append(c.Vaults, registry.ID(r.Key)) })
		for _, provider := range c.Vaults {
			walk(ctx, t, jobs+string(provider)+"/", func(r storage.KeyValue[Job]) {
				if r.Value.Kind == GiveUpGrant {
					c.GiveUps++
				}
			})
		}
	})
	return c, err
}

// RowCounts holds the number of rows of each kind in a store. A customer is counted once per application.
type RowCounts struct {
	Customers   int
	Permissions int
	Events      int
}

// VerifyAndCountRows checks that this release can decode this package's rows, and counts them.
func VerifyAndCountRows(ctx context.Context, rows storage.Rows) (counts RowCounts, _ error) {
	err := inspect(ctx, rows, func(t *tx) {
		counts.Customers = walk(ctx, t, customers, func(r storage.KeyValue[Customer]) { counts.Permissions += len(r.Value.Permissions) })
		counts.Events = walk[Event](ctx, t, events, nil)

		t.Get(keyLastID, new(int64))
		walk[bool](ctx, t, eventsAbout, nil)
		walk[VaultState](ctx, t, vaults, nil)
		walk[wire.Cursor](ctx, t, eventStreams, nil)
		walk[Job](ctx, t, jobs, nil)
		for _, prefix := range []string{subjects, grants, outbox} {
			walk[registry.ID](ctx, t, prefix, nil)
		}
		for _, prefix := range []string{pruned, pruning} {
			walk[string](ctx, t, prefix, nil)
		}
	})
	return counts, err
}

// inspect runs fn on a snapshot of rows. It fails if the store's format is newer than this release supports.
func inspect(ctx context.Context, rows storage.Rows, fn func(*tx)) error {
	return rows.Snapshot(ctx, func(r storage.Reader) error {
		t := &tx{Reader: r, Codec: jsonCodec{}}
		if t.Get(keyFormat, &t.own) && t.own.Format > format {
			return storage.NewUnsupportedFormatError(t.own.Format, format)
		}

		fn(t)
		return t.Err()
	})
}

// walk decodes every row with the prefix, passes each to the visit function (which may be nil), and returns the number of rows.
func walk[T any](ctx context.Context, t *tx, prefix string, visit func(storage.KeyValue[T])) (n int) {
	for after := ""; ; {
		t.RecordError(ctx.Err())
		some := scan[T](t, prefix, after, page)
		n += len(some)
		for _, r := range some {
			after = r.Key
			if visit != nil {
				visit(r)
			}
		}

		if len(some) < page {
			return n
		}
	}
}

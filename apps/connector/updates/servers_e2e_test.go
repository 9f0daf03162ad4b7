//go:build e2e

package updates_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/updates"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/postgres"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

func TestTwoConnectorsOnPostgresSendEachWebhookOnce(t *testing.T) {
	t.Parallel()
	database := storagetest.StartPostgres(t)(t)
	s := newFixtureIn(gatetest.New(t))
	var connectors []*connector
	for range 2 {
		rows := rogue.Must(postgres.Open(t.Context(), database))
		t.Cleanup(func() { rows.Close() })
		s.rows = rows
		s.start()
		connectors = append(connectors, s.connector)
		s.expectEvents(s.newCustomer(s.vault), "granted") // ensures that the first connector becomes the leader
	}

	var holders []*holder
	for i := range 6 {
		s.connector = connectors[i%2]
		holders = append(holders, s.admit("shop", s.newHolder(s.vault)))
	}

	// Both connectors get each notice at the same time.
	for _, h := range holders {
		s.revoke(h)
		var notices sync.WaitGroup
		for _, c := range connectors {
			notices.Go(func() { c.notify(s.vault.ID) })
		}
		notices.Wait()
	}

	for _, h := range holders {
		s.expectEvents(h, "granted", "revoked")
	}
	testkit.RetryUntilOK(t, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()

		// The first two customers have one event each, and every later holder has two.
		if len(s.delivered) != 2+2*len(holders) {
			return fmt.Errorf("%d webhooks: expected each once", len(s.delivered))
		}
		return nil
	})

	connectors[0].stop()
	s.drain(s.vault) // succeeds only if the second connector has become the leader
}

// This test needs a real registry node, because the connector derives its event stream position from the log size in a proof.
func TestDeviceIsSignedOutWhenItsKeyIsRemoved(t *testing.T) {
	t.Parallel()

	ctx, cancel := context.WithCancel(t.Context())
	n := rogue.Must(node.Open(ctx, node.Config{Data: t.TempDir(), Dev: true, HTTP: "127.0.0.1:0", Admin: node.AdminSocketDisabled}, "test",
		slog.New(slog.DiscardHandler)))
	rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
	var running sync.WaitGroup
	defer func() {
		cancel()
		running.Wait()
		rogue.Must(0, errors.Join(n.Close(), rows.Close()))
	}()

	running.Go(func() { _ = n.Run(ctx) })
	<-n.Ready()
	nodes := rogue.Must(client.New(n.URL(), client.Options{Retry: time.Minute}))
	defer nodes.Close()
	var logKey string
	testkit.RetryUntilOK(t, func() (err error) {
		logKey, err = nodes.CheckpointKey(ctx)
		return err
	})

	trust := rogue.Must(resolver.Pinned(fmt.Appendf(nil, "log %s\nquorum none\n", logKey), n.URL()))
	r := resolver.New(trust, resolver.Options{})
	defer r.Close()

	// Register a passport with two devices.
	owner := testkit.Key()
	phone := testkit.Key().Public().Multikey()
	laptop := testkit.Key().Public().Multikey()

	record := &registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{owner.Public().Multikey()},
		Keys: []registry.Key{
			{ID: "laptop", Key: laptop, Use: []registry.Use{registry.UseGrant}},
			{ID: "phone", Key: phone, Use: []registry.Use{registry.UseGrant}},
		},
	}

	create := rogue.Must(registry.Content{
		Act:     registry.Create,
		Country: rogue.DefaultCountry,
		Iat:     time.Now().Unix(),
		Record:  record,
	}.Sign(owner))

	rogue.Must(nodes.Submit(ctx, create.Bytes()))
	testkit.RetryUntilOK(t, func() error {
		_, err := r.Find(ctx, string(create.ID), resolver.Query{Fresh: true})
		return err
	})

	// Sign in with both devices.
	shop := company.New(grant.Signer{}, r, company.Options{})
	// Backdate the sign-ins. Each sign-in schedules a check, which is then due immediately.
	ago := time.Minute
	store := rogue.Must(customers.Open(ctx, rows, shop, customers.Options{
		Applications: []customers.Application{{ID: "shop"}},
		Now:          func() time.Time { return time.Now().Add(-ago) },
	}))

	for _, key := range []jws.Multikey{phone, laptop} {
		rogue.Must(store.AddCustomer(ctx, customers.AddCustomerParams{Application: "shop", Passport: create.ID, Key: key}))
	}
	ago = 0
	reader := rogue.Must(updates.New(updates.Config{Store: store, Company: shop, Resolver: r, Trust: trust}))
	running.Go(func() { reader.Run(ctx) })
	testkit.Eventually(t, "the first check is done", func() bool {
		return len(rogue.Must(store.FeedCursorStore().EventStreamCursors(ctx))) == 1 && len(rogue.Must(store.JobQueue().LanesWithDueJobs(ctx))) == 0
	})

	// Remove the phone's key.
	record.Keys = record.Keys[:1]
	update := rogue.Must(registry.Content{
		Act:    registry.Update,
		ID:     create.ID,
		Seq:    1,
		Prev:   create.ID.Create(),
		Iat:    time.Now().Unix(),
		Record: record,
	}.Sign(owner))

	rogue.Must(nodes.Submit(ctx, update.Bytes()))
	var events []customers.Event
	testkit.Eventually(t, "an event", func() bool {
		events = rogue.Must(store.ListEvents(ctx, "shop", "", 9))
		return len(events) > 0
	})

	c := rogue.Must(store.Customer(ctx, "shop", create.ID))
	if len(events) != 1 || events[0].Type != customers.EventSignedOut {
		t.Errorf("got the events %v, want one sign-out", events)
	}
	if c.IsSignedInWith(phone) || !c.IsSignedInWith(laptop) {
		t.Errorf("got the sign-ins %v, want only the laptop", c.SignIns)
	}
}

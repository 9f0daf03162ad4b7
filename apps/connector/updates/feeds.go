package updates

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// The type feeds follows the event stream of each country that hosts a customer's passport. Events are not trusted: an event only
// makes the connector fetch a proof of the customer's record.
type feeds struct {
	config  Config
	failing failures
}

func (f *feeds) run(ctx context.Context) {
	if f.config.Trust == nil {
		return
	}

	var all sync.WaitGroup
	defer all.Wait()
	defer f.failing.names.Clear()

	followed := map[registry.Country]bool{}
	f.config.Store.WatchForWork(ctx, func() {
		cursors, _ := f.config.Store.FeedCursorStore().EventStreamCursors(ctx) // the job runner logs store errors
		for country := range cursors {
			if !followed[country] {
				followed[country] = true
				all.Go(func() { f.follow(ctx, country) })
			}
		}
	})
}

func (f *feeds) follow(ctx context.Context, country registry.Country) {
	for pause := time.Duration(0); timeutil.Sleep(ctx, pause); {
		hour, cancel := context.WithTimeout(ctx, time.Hour) // reconnect hourly, because the root zone may list other nodes
		err := f.stream(hour, country)
		if errors.Is(err, registry.Conflict) { // the registry was restored, so the cursor no longer points to the same events
			err = f.config.Store.FeedCursorStore().DropCursorAndScheduleScan(ctx, country)
		}

		pause = min(2*pause+time.Second, f.config.Poll)
		if err == nil || hour.Err() != nil {
			pause = time.Second
		} else {
			f.fail(country, err)
		}
		cancel()
	}
}

func (f *feeds) fail(country registry.Country, err error) {
	if f.failing.set(string(country), err) {
		f.config.Log.Warn("cannot follow the events of a registry", "country", country, "error", err)
	}
}

func (f *feeds) stream(ctx context.Context, country registry.Country) error {
	sources := f.config.Store.FeedCursorStore()
	cursors, err := sources.EventStreamCursors(ctx)
	after, ok := cursors[country]
	if !ok {
		return err
	}

	home, err := f.config.Trust.Registry(ctx, country)
	if err != nil {
		return err
	}
	nodes, err := client.New(strings.Join(home.Nodes, ","), client.Options{Transport: cmp.Or(home.Transport, f.config.Transport)})
	if err != nil {
		return err
	}
	defer nodes.Close()

	var stored time.Time
	// Ask for seals as well as changes. Even an idle registry sends a seal each minute, which shows that the stream is alive.
	follow := client.Follow{After: after, Live: true, Seals: true, Disconnected: func(err error) { f.fail(country, err) }}
	return nodes.Events(ctx, follow, func(e wire.Event) error {
		f.failing.set(string(country), nil)
		concerns, err := sources.IsEventAboutCustomer(ctx, e)
		if err != nil || !concerns && time.Since(stored) < time.Minute {
			return err
		}
		stored = time.Now()
		return sources.ApplyRegistryEvent(ctx, country, e)
	})
}

// checkPassport ends each sign-in whose key has been removed from the customer's passport. It also ensures that the connector
// follows the event stream of the passport's country.
func checkPassport(ctx context.Context, c Config, j customers.Job) error {
	passport, err := c.Store.JobQueue().PassportOfJob(ctx, j)
	if errors.Is(err, customers.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}

	for {
		followed, err := c.Store.FeedCursorStore().EventStreamCursors(ctx)
		if err != nil {
			return err
		}

		asked := c.Store.Now()
		result, err := c.Resolver.Find(ctx, string(passport), resolver.Query{RecordOnly: true, Fresh: true})
		holder := holderOf(result, err)
		switch {
		case holder.Unproved != nil:
			return holder.Unproved
		case holder.Moving:
			return grant.PassportMoving
		}

		if err := c.Store.JobQueue().ApplyPassportStatus(ctx, j, holder, asked); err != nil || holder.Record == nil {
			return err
		}

		home, _ := proof.SplitOrigin(result.Proof.Origin)
		size := uint64(result.Proof.Size)
		if string(home) == j.Lane && size < j.Size {
			return errUnsealed
		}
		if _, ok := followed[home]; ok {
			return nil
		}
		// Start following the event stream at the proof's log size. Another job may already have started following it from a
		// later cursor, and the connector would miss the changes in between. The loop therefore fetches the record once more.
		if err := c.Store.FeedCursorStore().FollowEventStream(ctx, home, wire.Cursor{Next: size}); err != nil {
			return err
		}
	}
}

// holderOf converts the result of a passport lookup into a PassportStatus. It does not set Ended for a passport that is not
// found, because the passport may reappear after a registry restore.
func holderOf(result *resolver.Result, err error) customers.PassportStatus {
	holder := customers.PassportStatus{Party: resolver.Party(result, err)}
	gone, ok := errors.AsType[*resolver.Error](err)
	if !ok || gone.Result == nil {
		return holder
	}

	switch r := gone.Result; {
	case r.Status == registry.Erased:
		holder.Ended = true
	case r.Status != registry.Deactivated:
	case r.FinalAt == 0:
		holder.Ended = true
	default:
		holder.FinalAt = r.FinalAt.Millis().Time().Truncate(time.Second)
	}
	return holder
}

// errUnsealed means that a registry has reported an event, but the registry's proofs do not include the event yet.
var errUnsealed = grant.Errorf("unsealed", "the proof is older than the event")

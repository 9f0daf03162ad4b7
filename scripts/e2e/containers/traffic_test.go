//go:build e2e && linux

package containers

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// trafficRetry is long enough for an election, but shorter than the 30 s for which DNS may return a stale address.
const trafficRetry = 10 * time.Second

func (o *operator) newClient(options client.Options) *client.Client {
	o.t.Helper()
	c, err := client.New(o.shell(o.engine.registryURLs), options)
	if err != nil {
		o.t.Fatal(err)
	}

	o.t.Cleanup(c.Close)
	return c
}

func (o *operator) createPassport(c *client.Client) error {
	key := testkit.Key()
	record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}, Strands: registry.PadStrands(nil)}
	create, err := registry.Content{Act: registry.Create, Country: "xa", Iat: time.Now().Unix(), Record: record}.Sign(key)
	if err != nil {
		return err
	}

	if _, err := c.Submit(context.Background(), create.Bytes()); err != nil {
		return err
	}
	o.passports = append(o.passports, create.ID)
	return nil
}

func (o *operator) createPassports(count int) {
	o.t.Helper()
	c := o.newClient(client.Options{Retry: testkit.WaitTimeout})
	for range count {
		if err := o.createPassport(c); err != nil {
			o.t.Fatalf("creating a passport: %v", err)
		}
	}
}

// wantAllPassports checks that the registry still has every passport whose creation was acknowledged.
func (o *operator) wantAllPassports() {
	o.t.Helper()
	c := o.newClient(client.Options{Retry: testkit.WaitTimeout, Consistency: wire.Linearizable})

	found := 0
	err := c.Resolve(context.Background(), o.passports, func(line wire.ResolveLine) error {
		if line.Record != nil {
			found++
		}
		return nil
	})
	if err != nil || found != len(o.passports) {
		o.t.Fatalf("the registry has %d passports (error %v), want %d", found, err, len(o.passports))
	}
}

// wantProof checks that a new client with the published trust file gets a proof of the last passport.
func (o *operator) wantProof() {
	o.t.Helper()
	last := o.passports[len(o.passports)-1]
	o.shell(fmt.Sprintf("until dcann resolve --wallet %q --registry $(%s) --trust country/D/trust.txt %s; do sleep 1; done",
		o.t.TempDir(), o.engine.registryURLs, last))
}

// startTraffic sends writes and lookups until the returned function is called. A request that fails despite its retries fails the
// test.
func (o *operator) startTraffic() (stop func()) {
	writer := o.newClient(client.Options{Retry: trafficRetry})
	reader := o.newClient(client.Options{Retry: trafficRetry})
	known := o.passports[0]

	ctx, cancel := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	clients.Go(func() {
		o.repeat(ctx, "write", func() error { return o.createPassport(writer) })
	})
	clients.Go(func() {
		o.repeat(ctx, "lookup", func() error {
			_, err := reader.Record(context.Background(), known)
			return err
		})
	})

	return func() {
		cancel()
		clients.Wait()
		o.wantAllPassports()
	}
}

// The method repeat sends about five requests a second until ctx ends.
func (o *operator) repeat(ctx context.Context, kind string, request func() error) {
	count := 0
	var slowest time.Duration
	for ; ctx.Err() == nil; count++ {
		began := time.Now()
		if err := request(); err != nil {
			o.t.Errorf("the %s of %s failed after %s: %v", kind, began.Format(time.TimeOnly), time.Since(began), err)
		}
		slowest = max(slowest, time.Since(began))
		time.Sleep(200 * time.Millisecond)
	}
	o.t.Logf("%d %ss; the slowest took %s", count, kind, slowest.Round(time.Millisecond))
}

//go:build e2e

package resolver_test

import (
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
)

// witnessedNode runs a real node with two real witnesses in this process. It returns a trust file that requires both.
func witnessedNode(b *testing.B) (trustFile []byte, c *client.Client, accreditation jws.PrivateKey) {
	key := testkit.Key()
	quiet := slog.New(slog.DiscardHandler)
	data := b.TempDir()
	trustFile = fmt.Appendf(nil, "log %s\n", rogue.Must(proof.VerifierKey("localhost/xz", key.Public())))

	for _, name := range []string{"one", "two"} {
		cosigner := rogue.Must(witness.NewCosigner(name+".example", testkit.Key()))
		config := witness.Config{
			Data:     b.TempDir(),
			Trust:    rogue.Must(proof.ParseLogs(trustFile)),
			Cosigner: cosigner,
			Now:      time.Now,
			Log:      quiet,
		}

		server := httptest.NewServer(rogue.Must(witness.Open(config)).Handler())
		b.Cleanup(server.Close)
		trustFile = fmt.Appendf(trustFile, "witness %s %s %s\n", name, cosigner.Key(), server.URL)
	}
	trustFile = append(trustFile, "group both all one two\nquorum both\n"...)

	config := node.Config{
		Data:      data,
		Dev:       true,
		HTTP:      "127.0.0.1:0",
		Admin:     node.AdminSocketDisabled,
		Witnesses: filepath.Join(data, "trust.txt"),
	}

	config.CheckpointSigner = key
	rogue.Must(0, os.WriteFile(config.Witnesses, trustFile, 0o600))
	n := rogue.Must(node.Open(b.Context(), config, "bench", quiet))
	ended := make(chan error)
	go func() { ended <- n.Run(b.Context()) }()
	b.Cleanup(func() { rogue.Must(0, errors.Join(<-ended, n.Close())) })
	<-n.Ready()
	return trustFile, rogue.Must(client.New(n.URL(),
		client.Options{Retry: time.Minute})), rogue.Must(wallet.ReadKey(filepath.Join(data, "accreditation.pem")))
}

// BenchmarkResolve resolves new passports at a real node in three ways: without verification (plain), verified for the first time
// (cold), and from the cache (warm).
func BenchmarkResolve(b *testing.B) {
	trustFile, c, accreditation := witnessedNode(b)
	ctx := b.Context()
	key := testkit.Key()
	now := time.Now().Unix()
	submit := func(object string) registry.ID { return rogue.Must(c.Submit(ctx, []byte(object))).ID }

	// Register and accredit a provider.
	owner := testkit.Key()
	vault := submit(string(rogue.Must(registry.Content{
		Act:     registry.Create,
		Country: rogue.DefaultCountry,
		Iat:     now,
		Record: &registry.Record{
			Kind:         registry.Organisation,
			Name:         "Vault",
			Jurisdiction: rogue.DefaultCountry,
			Roles:        []registry.Role{registry.RoleProvider},
			Rotation:     []jws.Multikey{owner.Public().Multikey()},
			Keys:         []registry.Key{{ID: "sign-1", Key: key.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
			Endpoints:    []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: "https://vault.example/"}},
		},
	}.Sign(owner)).Bytes()))

	submit(rogue.Must(registry.StatusContent{
		Sub:    vault,
		Head:   vault.Create(),
		Status: registry.OrgActive,
		Epoch:  1,
		Iat:    now,
	}.Sign(accreditation)).Compact())

	// Create the passports, each with a strand that the provider accepts.
	var ids []registry.ID
	for range b.N {
		op, d := resolver.NewTypicalPassport(vault)
		ids = append(ids, submit(string(op.Bytes())))
		submit(rogue.Must(registry.AcceptanceContent{
			Iss:      vault,
			Sub:      op.ID,
			Strand:   d.Digest,
			Accepted: new(true),
			Iat:      op.Iat,
		}.Sign(key, "sign-1")).Compact())
		rogue.Must(c.Record(ctx, op.ID)) // warm the node's cache
	}

	// Wait until all these writes are published.
	rogue.Must(c.SubjectBundle(ctx, resolver.Key{}, true))
	trust := rogue.Must(resolver.Pinned(trustFile, c.Base()))
	took := map[string]time.Duration{}
	resolvers := map[string]*resolver.Resolver{
		"memory": resolver.New(trust, resolver.Options{}),
		"disk":   resolver.New(trust, resolver.Options{Cache: resolver.Dir(b.TempDir())}),
	}

	// Interleave the measurements, so that a change in the machine's load affects them equally.
	for some := range slices.Chunk(ids, 50) {
		measure := func(name string, resolve func(registry.ID)) {
			began := time.Now()
			for _, id := range some {
				resolve(id)
			}
			took[name] += time.Since(began)
		}

		measure("plain", func(id registry.ID) { rogue.Must(c.Record(ctx, id)) })
		for name, r := range resolvers {
			for _, state := range []string{"cold-", "warm-"} {
				measure(state+name, func(id registry.ID) { _ = rogue.Must(r.Resolve(ctx, string(id))).Strands[0].Endpoint[0] })
			}
		}
	}

	for name, all := range took {
		b.ReportMetric(float64(all.Microseconds())/float64(b.N), name+"-µs")
	}
	b.ReportMetric(0, "ns/op")
}

// BenchmarkPublish measures the latency from a write to its verified proof with two cosignatures, at about 100 writes a second.
func BenchmarkPublish(b *testing.B) {
	trustFile, c, _ := witnessedNode(b)
	trust := rogue.Must(proof.ParseTrust(trustFile))
	took := make([]time.Duration, b.N)
	provider := rogue.New().Vault
	var work sync.WaitGroup
	for i := range took {
		<-time.After(mathrand.N(20 * time.Millisecond))
		work.Go(func() {
			op, _ := resolver.NewTypicalPassport(provider)
			began := time.Now()
			rogue.Must(c.Submit(b.Context(), op.Bytes()))
			bundle, _, err := c.Bundle(b.Context(), op.ID, proof.Query{}, true)
			verified := rogue.Must(proof.Verify(rogue.Must(bundle, err), trust, nil, time.Now()))
			if status := verified.Record(op.ID).Status(); status != registry.Active {
				b.Errorf("new passport: got the proved status %q, want active", status)
			}
			took[i] = time.Since(began)
		})
	}
	work.Wait()
	slices.Sort(took)
	b.ReportMetric(took[b.N/2].Seconds(), "p50-s")
	b.ReportMetric(took[b.N*99/100].Seconds(), "p99-s")
	b.ReportMetric(0, "ns/op")
}

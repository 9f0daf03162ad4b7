package resolver

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/lies/rogue"
)

// witnessedNode runs a real node with two real witnesses in this process. It returns a trust file that
// demands both.
func witnessedNode(b *testing.B) (trustFile []byte, c *client.Client, accreditation jws.PrivateKey) {
	key, quiet, data := rogue.NewKey(), slog.New(slog.DiscardHandler), b.TempDir()
	trustFile = fmt.Appendf(nil, "log %s\n", rogue.Must(notary.VerifierKey("localhost/xz", key.Public())))
	for _, name := range []string{"one", "two"} {
		cosigner := rogue.Must(witness.NewCosigner(name+".example", rogue.NewKey()))
		config := witness.Config{Data: b.TempDir(), Trust: rogue.Must(proof.ParseLogs(trustFile)), Cosigner: cosigner, Now: time.Now, Log: quiet}
		server := httptest.NewServer(rogue.Must(witness.Open(config)).Handler())
		b.Cleanup(server.Close)
		trustFile = fmt.Appendf(trustFile, "witness %s %s %s\n", name, cosigner.Key(), server.URL)
	}
	trustFile = append(trustFile, "group both all one two\nquorum both\n"...)
	config := node.Config{Data: data, Dev: true, HTTP: "127.0.0.1:0", Admin: node.AdminOff, Witnesses: filepath.Join(data, "trust.txt")}
	config.CheckpointSigner = key
	rogue.Must(0, os.WriteFile(config.Witnesses, trustFile, 0o600))
	n, ended := rogue.Must(node.Open(b.Context(), config, "bench", quiet)), make(chan error)
	go func() { ended <- n.Run(b.Context()) }()
	b.Cleanup(func() { rogue.Must(0, errors.Join(<-ended, n.Close())) })
	<-n.Ready()
	return trustFile, rogue.Must(client.New(n.URL(), client.Options{Retry: time.Minute})), rogue.Must(wallet.ReadKey(filepath.Join(data, "accreditation.pem")))
}

// usualPassport has two rotation keys, a key for grants, and one strand among eight digests.
func usualPassport(provider registry.ID) (*registry.Operation, registry.Disclosure) {
	key := rogue.NewKey()
	d := rogue.Must(registry.NewDisclosure(registry.Strand{
		ID: "purchases", Provider: provider, Path: "s/" + rand.Text()[:8], Visibility: registry.Public, Class: []string{"https://w3id.org/dpv/pd#Interest"},
	}))
	return rogue.Must(registry.Content{Act: registry.Create, Country: rogue.Country, Iat: time.Now().Unix(), Record: &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey(), rogue.NewKey().Public().Multikey()},
		Keys:    []registry.Key{{ID: "grant-1", Key: rogue.NewKey().Public().Multikey(), Use: []registry.Use{registry.UseGrant}}},
		Strands: registry.PadStrands([]registry.Digest{d.Digest}),
	}}.Sign(key, d)), d
}

// BenchmarkResolve resolves new passports of a real node in all ways, in turn: unverified, for the first time
// (cold), and from the cache (warm).
func BenchmarkResolve(b *testing.B) {
	trustFile, c, accreditation := witnessedNode(b)
	ctx, key, now := b.Context(), rogue.NewKey(), time.Now().Unix()
	submit := func(object string) registry.ID { return rogue.Must(c.Submit(ctx, []byte(object))).ID }
	owner := rogue.NewKey()
	vault := submit(string(rogue.Must(registry.Content{Act: registry.Create, Country: rogue.Country, Iat: now, Record: &registry.Record{
		Kind: registry.Organisation, Name: "Vault", Jurisdiction: rogue.Country, Roles: []registry.Role{registry.RoleProvider},
		Rotation:  []jws.Multikey{owner.Public().Multikey()},
		Keys:      []registry.Key{{ID: "sign-1", Key: key.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: "https://vault.example/"}},
	}}.Sign(owner)).Bytes()))
	submit(rogue.Must(registry.StatusContent{Sub: vault, Head: vault.Create(), Status: registry.OrgActive, Epoch: 1, Iat: now}.Sign(accreditation)).Compact())
	var ids []registry.ID
	for range b.N {
		op, d := usualPassport(vault)
		ids = append(ids, submit(string(op.Bytes())))
		submit(rogue.Must(registry.AcceptanceContent{Iss: vault, Sub: op.ID, Strand: d.Digest, Accepted: new(true), Iat: op.Iat}.Sign(key, "sign-1")).Compact())
		rogue.Must(c.Record(ctx, op.ID)) // the node has it in its cache
	}
	rogue.Must(c.SubjectBundle(ctx, Key{}, true))
	trust, took := rogue.Must(Pinned(trustFile, c.Base())), map[string]time.Duration{}
	resolvers := map[string]*Resolver{"memory": New(trust, Options{}), "disk": New(trust, Options{Cache: Dir(b.TempDir())})}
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

// BenchmarkPublish measures from a write to its verified proof with two cosignatures, at about 100 writes a
// second.
func BenchmarkPublish(b *testing.B) {
	trustFile, c, _ := witnessedNode(b)
	trust, took, provider := rogue.Must(proof.ParseTrust(trustFile)), make([]time.Duration, b.N), rogue.New().Vault
	var work sync.WaitGroup
	for i := range took {
		<-time.After(mathrand.N(20 * time.Millisecond))
		work.Go(func() {
			op, _ := usualPassport(provider)
			began := time.Now()
			rogue.Must(c.Submit(b.Context(), op.Bytes()))
			bundle, _, err := c.Bundle(b.Context(), op.ID, proof.Query{}, true)
			if rogue.Must(proof.Verify(rogue.Must(bundle, err), trust, nil, time.Now())).Record(op.ID).Status() != registry.Active {
				b.Error("the write is not proved")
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

// BenchmarkMemory stores what a resolver stores for b.N usual passports, without fetching them.
func BenchmarkMemory(b *testing.B) {
	r := rogue.New()
	cache, signers := shelves{NewMemory(b.N)}, rogue.Must(proof.ParseLogs([]byte("log "+r.Key())))
	op, d := usualPassport(r.Vault)
	now := wire.Time(time.Now().UnixMilli())
	a := &answer{fetched: time.Now(), counts: 4, strands: make([]Key, 1), Result: Result{
		Kind: registry.Passport, Status: registry.Active, Head: op.Name, Seq: 2, Created: now - 9876543210, Updated: now - 123456789, Record: op.RecordJSON(),
		Strands: []wire.Strand{{
			ID: d.Strand.ID, Digest: d.Digest, Provider: r.Vault, Path: d.Strand.Path, Visibility: registry.Public, Class: d.Strand.Class,
			Accepted: true, Endpoint: []string{"https://vault.example/" + d.Strand.Path + "/"},
		}},
		Proof: Proof{Origin: "registry.example/xz", Size: 12345678, AsOf: now, Quorum: "both"},
	}}
	for range b.N { // each answer is compressed by itself, so equal ones take as much room as different ones
		a.ID = registry.ID(rand.Text())
		cache.keepAnswer(a, signers)
		for _, k := range []Key{merkle.RecordKey(string(a.ID)), merkle.StrandKey(string(a.ID), d.Text)} {
			_ = cache.Update(Counts, k, func([]byte) []byte { return count{merkle.Opening{Count: 3}, uint64(now), uint64(op.Iat)}.bytes() })
		}
	}
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "heap-MiB")
	b.ReportMetric(float64(m.Sys-m.HeapReleased)/(1<<20), "process-MiB")
	b.ReportMetric(float64(len(rogue.Must(cache.Get(Answers, merkle.RecordKey(string(a.ID)))))), "B/answer")
}

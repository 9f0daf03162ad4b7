package resolver

import (
	"crypto/rand"
	"runtime"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// NewTypicalPassport returns the create operation of a passport with two rotation keys, a grant key, and one strand among eight
// digests. It also returns that strand's disclosure.
func NewTypicalPassport(provider registry.ID) (*registry.Operation, registry.Disclosure) {
	key := testkit.Key()
	d := rogue.Must(registry.NewDisclosure(registry.Strand{
		ID:         "purchases",
		Provider:   provider,
		Path:       "s/" + rand.Text()[:8],
		Visibility: registry.Public,
		Class:      []string{"https://w3id.org/dpv/pd#Interest"},
	}))
	return rogue.Must(registry.Content{
		Act:     registry.Create,
		Country: rogue.DefaultCountry,
		Iat:     time.Now().Unix(),
		Record: &registry.Record{
			Kind:     registry.Passport,
			Rotation: []jws.Multikey{key.Public().Multikey(), testkit.Key().Public().Multikey()},
			Keys: []registry.Key{{
				ID:  "grant-1",
				Key: testkit.Key().Public().Multikey(),
				Use: []registry.Use{registry.UseGrant},
			}},
			Strands: registry.PadStrands([]registry.Digest{d.Digest}),
		},
	}.Sign(key, d)), d
}

// BenchmarkMemory measures the memory cache's size for b.N typical passports. It stores them directly, without fetching them.
func BenchmarkMemory(b *testing.B) {
	r := rogue.New()
	cache := New(nil, Options{Cache: NewMemory(b.N)}).store.forCountry("xz", nil)
	signers := rogue.Must(proof.ParseLogs([]byte("log " + r.VerifierKey())))

	// A typical answer.
	op, d := NewTypicalPassport(r.Vault)
	now := wire.Time(time.Now().UnixMilli())
	a := &answer{
		fetched:  time.Now(),
		countSum: 4,
		strands:  make([]Key, 1),
		Result: Result{
			Kind:    registry.Passport,
			Status:  registry.Active,
			Head:    op.Name,
			Seq:     2,
			Created: now - 9876543210,
			Updated: now - 123456789,
			Record:  op.RecordJSON(),
			Strands: []wire.Strand{{
				ID:         d.Strand.ID,
				Digest:     d.Digest,
				Provider:   r.Vault,
				Path:       d.Strand.Path,
				Visibility: registry.Public,
				Class:      d.Strand.Class,
				Accepted:   true,
				Endpoint:   []string{"https://vault.example/" + d.Strand.Path + "/"},
			}},
			Proof: Proof{Origin: "registry.example/xz", Size: 12345678, AsOf: now, Quorum: "both"},
		},
	}

	// Each passport takes one answer and two counts of log entries: one for its record, and one for its strand.
	for range b.N { // answers are compressed separately, so duplicates use as much memory as distinct answers
		a.ID = registry.ID(rand.Text())
		cache.putAnswer(a, signers)
		for _, k := range []Key{merkle.RecordKey(string(a.ID)), merkle.StrandKey(string(a.ID), d.Text)} {
			count := rollback.HighWaterMark{Opening: merkle.Opening{Count: 3}, TimelineNumber: uint64(now), Iat: uint64(op.Iat)}
			_ = cache.Update(Counts, k, func([]byte) []byte { return count.Bytes() })
		}
	}

	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "heap-MiB")
	b.ReportMetric(float64(m.Sys-m.HeapReleased)/(1<<20), "process-MiB")
	b.ReportMetric(float64(len(rogue.Must(cache.Get(Answers, cache.answerKey(a.ID))))), "B/answer")
}

package proof

import (
	"bytes"
	"compress/gzip"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// padTrees adds filler to the map and the log. The proofs for the given keys and for the next seal are then as long as in a
// registry of ten million passports: 24 siblings on a map path, and 12 on a log path.
func (reg *memRegistry) padTrees(keys ...merkle.Key) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, k := range keys {
		for bit := range 24 {
			other := k
			other[bit/8] ^= 0x80 >> (bit % 8)
			if reg.subjects[other] == nil {
				reg.subject(other).opening = merkle.Opening{
					Count:  1,
					Status: merkle.Active,
					Chain:  merkle.Hash(merkle.Key{byte(r.Uint32())}),
				}
			}
		}
	}

	for reg.log.Size() < 1<<12-1 {
		leaf, err := merkle.NewLeaf(merkle.TypeCreate, merkle.Key{}, 0, int64(start), [32]byte{})
		check(reg, err)
		reg.append(leaf)
	}
}

// BenchmarkVerify measures the verification time and size of bundles, without witness cosignatures (scripts/bench/README.md,
// "Log, map and proofs").
func BenchmarkVerify(b *testing.B) {
	trust := trustOf(b, strings.Replace(trustText, "quorum both", "quorum none", 1))
	s := newScene(b)
	s.cosigners = nil

	// Bob's passport has 3 operations and an accepted strand.
	bob := s.mustApply("safe", s.draft(registry.Create, "", passport([]string{"safe", "phone"}, s.strand)), s.strand).ID
	for range 2 {
		s.mustApply("phone", s.draft(registry.Update, bob, passport([]string{"safe", "phone"}, s.strand)))
	}

	check(b, s.submitAcceptance(bob, s.strand, true, "sign-1"))

	// This passport has 1,000 operations.
	long := s.mustApply("safe", s.draft(registry.Create, "", passport([]string{"safe", "phone"}))).ID
	for range 999 {
		s.now = s.now.Add(time.Hour)
		s.mustApply("phone", s.draft(registry.Update, long, passport([]string{"safe", "phone"})))
	}

	s.padTrees(merkle.RecordKey(string(bob)), merkle.RecordKey(string(s.vault)),
		merkle.StrandKey(string(bob), s.strand.Text), merkle.PolicyKey("fr"))
	s.publish()

	// Verify is given these earlier results. The second argument of s.bundle is the number of entries to omit.
	vault, err := Verify(s.bundle(s.vault, 0), trust, nil, s.clock())
	check(b, err)
	before, err := Verify(s.bundle(bob, 0), trust, nil, s.clock())
	check(b, err)
	newPolicy := s.bundle(bob, 0, s.strand)
	knownPolicy := s.bundle(bob, 0, s.strand)
	knownPolicy.Policy.Entries = nil

	for _, c := range []struct {
		name   string
		bundle *Bundle
		known  Known
	}{
		{"unchanged", s.bundle(bob, 3), before.Subject},
		{"3 operations", knownPolicy, vault.Subject},
		{"3 operations and policy", newPolicy, vault.Subject},
		{"1000 operations", s.bundle(long, 0), nil},
	} {
		text := c.bundle.JSON()
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				bundle := c.bundle
				if len(text) < MaxBundle {
					if bundle, err = ParseBundle(text); err != nil {
						b.Fatal(err)
					}
				}
				if _, err := Verify(bundle, trust, c.known, s.clock()); err != nil {
					b.Fatal(err)
				}
			}

			b.ReportMetric(float64(len(text)), "bytes")
			b.ReportMetric(float64(gzippedSize(text)), "gzipped-bytes")
		})
	}
}

func gzippedSize(text []byte) int {
	var buf bytes.Buffer
	z := gzip.NewWriter(&buf)
	z.Write(text)
	z.Close()
	return buf.Len()
}

// BenchmarkEd25519 is the baseline for BenchmarkVerify: one signature check.
func BenchmarkEd25519(b *testing.B) {
	k := key("safe")
	text := make([]byte, 1000)
	sig, _ := k.Sign(text)
	for b.Loop() {
		if err := k.public.Verify(text, sig); err != nil {
			b.Fatal(err)
		}
	}
}

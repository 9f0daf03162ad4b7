package state

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// createGenerator generates typical create operations: one strand, plus decoys that bring the record to 8 digests. They have the
// same entropy as real operations.
type createGenerator struct {
	rng       *rand.ChaCha8
	providers []registry.ID
	iat       int64
	// If signed is false, the signatures are random bytes, so only the proposing node can apply the operations.
	signed bool
}

func (g *createGenerator) bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = g.rng.Read(b)
	return b
}

const base58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

// key returns random text that looks like a Multikey.
func (g *createGenerator) key() string {
	b := g.bytes(44)
	for i := range b {
		b[i] = base58[b[i]%58]
	}
	return "z6Mk" + string(b)
}

// create returns the text of a create operation with its disclosure.
func (g *createGenerator) create() []byte {
	b64 := base64.RawURLEncoding.EncodeToString
	signer := g.key()
	sign := func([]byte) []byte { return g.bytes(64) }
	if g.signed {
		private := ed25519.NewKeyFromSeed(g.bytes(ed25519.SeedSize))
		public, _ := jws.NewPublicKey(private.Public()) // a generated key is valid
		signer = public.String()
		sign = func(input []byte) []byte { return ed25519.Sign(private, input) }
	}

	n := binary.LittleEndian.Uint64(g.bytes(8))
	plain := fmt.Sprintf(`["%s",{"id":"purchases","provider":"%s","path":"s/%08x","visibility":"public","class":["%s"],"tags":["frequent-flyer"]}]`,
		b64(g.bytes(16)), g.providers[n%uint64(len(g.providers))], uint32(n>>8), purchases)
	text := b64([]byte(plain))
	sum := sha256.Sum256([]byte(text))
	ds := []string{b64(sum[:])}

	for range 7 {
		ds = append(ds, b64(g.bytes(32)))
	}

	slices.Sort(ds)
	for i := range ds {
		ds[i] = `{"...":"` + ds[i] + `"}`
	}

	payload := fmt.Sprintf(`{"v":1,"act":"create","country":"%s","seq":0,"iat":%d,`+
		`"record":{"kind":"passport","rotation":["%s","%s"],`+
		`"keys":[{"id":"grant-1","key":"%s","use":["grant"]},{"id":"auth-1","key":"%s","use":["auth"]}],"strands":[%s]}}`,
		testCountry, g.iat, signer, g.key(), g.key(), g.key(), strings.Join(ds, ","))

	header := `{"alg":"Ed25519","kid":"` + signer + `","typ":"dcann-op+sd-jwt"}`
	signature := sign(jws.FromParts([]byte(header), []byte(payload), nil).SigningInput())
	return []byte(jws.FromParts([]byte(header), []byte(payload), signature).Compact() + "~" + text + "~")
}

// fill creates 50 providers and n synthetic passports, in batches of 256. It returns a sample of the identifiers. The second
// argument is the sampling interval.
func (fx *fixture) fill(n, step int, seed byte) (ids []registry.ID) {
	g := &createGenerator{rng: rand.NewChaCha8([32]byte{seed}), iat: fx.now.Unix()}
	for i := range 50 {
		g.providers = append(g.providers, fx.createProvider("Vault "+strconv.Itoa(i)).id)
	}

	for done := 0; done < n; {
		var commands []Command
		for range min(256, n-done) {
			raw := g.create()
			if done%step == 0 {
				signed, _, _ := strings.Cut(string(raw), "~")
				signingInput := signed[:strings.LastIndexByte(signed, '.')]
				ids = append(ids, registry.NewID(testCountry, registry.OpID(jws.NameOf([]byte(signingInput)))))
			}
			commands = append(commands, Command{Type: OperationCommand, Bytes: raw})
			done++
		}

		fx.now += 25
		g.iat = fx.now.Unix()
		fx.log = nil
		for _, r := range fx.propose(commands...) {
			must(fx.t, r.Err)
		}
	}
	return ids
}

// reportCPUTime reports the whole process's CPU time per operation, including Pebble's background work. Other processes do not
// affect that figure.
func reportCPUTime(b *testing.B) func() {
	used := func() time.Duration {
		var u syscall.Rusage
		must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	before := used()
	return func() { b.ReportMetric(float64(used()-before)/float64(b.N), "cpu-ns/op") }
}

// benchRows returns the number of passports for benchmarks of a large state: DCANN_BENCH_PASSPORTS, or def if that is not set.
func benchRows(b *testing.B, def int) int {
	if n, err := strconv.Atoi(os.Getenv("DCANN_BENCH_PASSPORTS")); err == nil {
		return n
	}
	return testkit.BenchmarkProblemSize(def, 1000)
}

// BenchmarkApplyCreates measures create operations in a nearly empty store on disk, without seals.
func BenchmarkApplyCreates(b *testing.B) {
	s, err := Open(filepath.Join(b.TempDir(), "state"), Options{})
	must(b, err)
	defer s.Close()
	fx := fixtureOn(b, s)
	fx.fill(1, 1, 1) // adds the providers that the create operations refer to
	fx.benchCreates(b, 2, false)
}

// BenchmarkApplySealedCreates applies create operations to a populated state, with a seal after every 1,024 of them. The
// sub-benchmark "open" makes no seals, for comparison.
func BenchmarkApplySealedCreates(b *testing.B) {
	for _, c := range []struct {
		name  string
		seals bool
	}{
		{"open", false},
		{"sealed", true},
	} {
		s, err := Open(filepath.Join(b.TempDir(), c.name), Options{})
		must(b, err)
		fx := fixtureOn(b, s)
		fx.fill(benchRows(b, 100_000), 1_000_000, 5)
		began := time.Now()
		fx.seal()
		b.Logf("the first seal took %v", time.Since(began))
		seed := byte(6)

		b.Run(c.name, func(b *testing.B) {
			seed++ // each run creates different passports
			fx.benchCreates(b, seed, c.seals)
		})
		must(b, s.Close())
	}
}

// benchCreates applies b.N create operations as a follower does, with 256 per Raft entry and 4 entries per call.
func (fx *fixture) benchCreates(b *testing.B, seed byte, seals bool) {
	g := &createGenerator{rng: rand.NewChaCha8([32]byte{seed}), iat: fx.now.Unix(), providers: []registry.ID{fx.anyProvider()},
		signed: true}
	const size, perCall = 256, 4
	var entries []Entry
	for i := range (b.N + size - 1) / size {
		batch := Batch{Time: fx.now}
		for range size {
			batch.Commands = append(batch.Commands, Command{Type: OperationCommand, Bytes: g.create()})
		}

		if seals && i%perCall == perCall-1 {
			batch.Commands = append(batch.Commands, SealProposal().Command())
		}
		fx.index++
		batch.Seed = seedOf(fx.index)
		data, err := batch.Encode()
		must(b, err)
		entries = append(entries, Entry{Index: fx.index, Term: 1, Data: data})
	}

	b.ReportAllocs()
	b.ResetTimer()
	defer reportCPUTime(b)()

	for chunk := range slices.Chunk(entries, perCall) {
		_, err := fx.store.ApplyBatch(chunk)
		must(b, err)
	}
	b.ReportMetric(float64(len(entries)*size)/b.Elapsed().Seconds(), "creates/s")
}

func (fx *fixture) anyProvider() registry.ID {
	views, _, err := fx.store.SearchOrganisations(OrganisationQuery{Limit: 1})
	must(fx.t, err)
	return views[0].ID
}

// BenchmarkDisk reports the bytes on disk per passport, after compaction, with the log and the map. Each
// passport has one strand, and only its create operation.
func BenchmarkDisk(b *testing.B) {
	for range b.N {
		s, err := Open(filepath.Join(b.TempDir(), "state"), Options{})
		must(b, err)
		fx := fixtureOn(b, s)
		n := benchRows(b, 100_000)
		fx.fill(n, n, 3)
		fx.seal()
		must(b, s.Flush())
		must(b, s.db.Compact(b.Context(), []byte{0}, []byte{0xff}, true))
		must(b, s.awaitDeletions(b.Context()))
		b.ReportMetric(float64(s.Metrics().DiskBytes)/float64(n), "B/passport")
		must(b, s.Close())
	}
}

// BenchmarkOpenAndBundle measures the time to open a state whose published checkpoint is one seal behind, and the cost of
// building a random passport's bundle.
func BenchmarkOpenAndBundle(b *testing.B) {
	dir := filepath.Join(b.TempDir(), "state")
	s, err := Open(dir, Options{})
	must(b, err)
	fx := fixtureOn(b, s)
	defer func() { must(b, fx.store.Close()) }()
	n := benchRows(b, 100_000)
	ids := fx.fill(n, max(1, n/100_000), 8)
	s.chunk = 1 << 18 // speeds up the set-up
	fx.publish()
	fx.applySyntheticCreates(4)
	fx.seal()

	b.Run("open", func(b *testing.B) {
		defer reportCPUTime(b)()
		for b.Loop() {
			b.StopTimer()
			must(b, fx.store.Close())
			b.StartTimer()
			fx.store, err = Open(dir, Options{})
			must(b, err)
		}
	})

	b.Run("bundle", func(b *testing.B) {
		defer reportCPUTime(b)()
		size := 0
		for b.Loop() {
			bundle, err := fx.bundle(ids[rand.IntN(len(ids))], proof.Query{})
			must(b, err)
			size += len(bundle.JSON())
		}
		b.ReportMetric(float64(size)/float64(b.N), "B/bundle")
	})
}

// BenchmarkRecord measures reads from a set of 1,000 passports, and reads from all passports. It also measures the check that a
// cached view is still current.
func BenchmarkRecord(b *testing.B) {
	s, err := Open(filepath.Join(b.TempDir(), "state"), Options{})
	must(b, err)
	defer s.Close()
	fx := fixtureOn(b, s)
	n := benchRows(b, 200_000)
	ids := fx.fill(n, max(1, n/1_000_000), 4)
	must(b, s.Flush())

	for _, c := range []struct {
		name string
		of   int
	}{
		{"hot", 1000},
		{"random", len(ids)},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			defer reportCPUTime(b)()
			rng := rand.New(rand.NewPCG(1, 2))
			for b.Loop() {
				if _, err := s.Record(ids[rng.IntN(c.of)]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}

	b.Run("current", func(b *testing.B) {
		b.ReportAllocs()
		defer reportCPUTime(b)()
		v, err := s.Record(ids[0])
		must(b, err)

		for b.Loop() {
			if !s.IsStampCurrent(v.Stamp) {
				b.Fatal("the view is out of date without a write")
			}
		}
	})
}

// BenchmarkCheckCreate measures the check that a leader makes before it proposes a create operation.
func BenchmarkCheckCreate(b *testing.B) {
	fx := fixtureOn(b, openMem(b, vfs.NewMem()))
	p := newPerson(b)
	op := fx.signOp(p, registry.Create, firstKey, noUndo, p.record())
	b.ReportAllocs()
	defer reportCPUTime(b)()

	for b.Loop() {
		_, _, err := fx.store.ValidateAndBuildProposal(op, fx.now)
		must(b, err)
	}
}

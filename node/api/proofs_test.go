package api

import (
	"encoding/hex"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// The method trust waits until the whole log is published, and returns a proof.Trust for the checkpoint key that the registry
// advertises.
func (f *fixture) trust() *proof.Trust {
	f.Helper()
	testkit.Eventually(f, "the journal is published", func() bool {
		p := f.store.Log().CurrentPublication()
		return p != nil && uint64(p.Size) == f.store.NextLogPosition()
	})

	var info wire.Registry
	decode(f, f.get(wire.PathRegistry).want(f, 200).body, &info)
	text, _ := proof.TrustOnly(info.CheckpointKey)
	trust, err := proof.ParseTrust(text)
	if err != nil {
		f.Fatal(err)
	}
	return trust
}

// verifyBundle fetches the bundle at path, and verifies its proofs. The argument "known" supplies what earlier bundles have
// proved, and may be nil.
func (f *fixture) verifyBundle(trust *proof.Trust, path string, known proof.Known) *proof.Answer {
	f.Helper()
	b, err := proof.ParseBundle(f.get(path).want(f, 200).body)
	if err != nil {
		f.Fatal(err)
	}
	a, err := proof.Verify(b, trust, known, b.Seal.Time.Time())
	if err != nil {
		f.Fatal(err)
	}
	return a
}

// newSigningFixture starts a registry that signs checkpoints of its log.
func newSigningFixture(t testing.TB) *fixture {
	return newFixture(t, fixtureOptions{signer: testkit.Key(), api: func(c *Config) { c.PublishWait = patience }})
}

// Each kind of bundle must verify against the registry's checkpoint key.
func TestEachKindOfBundleVerifies(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newSigningFixture(t)
		trust := f.trust()
		holder, provider, strand := f.passportWithProvider("https://vault.example/")

		// A passport's bundle, together with its provider's, proves the strand's endpoint.
		vault := f.verifyBundle(trust, wire.BundlePath(provider.id, proof.Query{}, true), nil)
		first := f.verifyBundle(trust, wire.BundlePath(holder.id, proof.Query{}, false), vault.Subject)
		if len(first.Strands) != 1 || len(first.Strands[0].Endpoints) != 1 {
			t.Fatalf("got %+v, want a strand with its endpoint", first.Strands)
		}

		// A write with sealed=true returns only when the published log includes it.
		op := holder.sign(nil)
		a := f.post(wire.PathOperations+"?sealed=true", wire.TypeOperation, op.Bytes()).want(t, 201)
		var result wire.Submitted
		decode(t, a.body, &result)
		for _, a := range []answer{a, f.get(wire.RecordPath(holder.id))} {
			if size, _ := strconv.ParseUint(a.Header.Get(wire.HeaderSealed), 10, 64); size <= result.Position {
				t.Errorf("Dcann-Sealed is %d after a sealed write at position %d", size, result.Position)
			}
		}

		// A client that already has the record's first entry requests only the later entries, plus the record's first version.
		next := f.verifyBundle(trust, wire.BundlePath(holder.id, proof.Query{From: 1, PolicyFrom: 1, Version: holder.id.Create()}, false), first.Subject)
		if next.Record(holder.id).History().Lineage().Head != op.Name || next.Version.Operation.Seq != 0 {
			t.Errorf("got the head %s and version %d, want %s and 0",
				next.Record(holder.id).History().Lineage().Head, next.Version.Operation.Seq, op.Name)
		}

		// A strand has a bundle of its own, whose one entry is the provider's acceptance.
		subject := strand.Subject(holder.id)
		strandPath := wire.PathSubjects + hex.EncodeToString(subject[:]) + wire.SuffixBundle
		if s := f.verifyBundle(trust, strandPath, nil).Subject(merkle.Key(subject)); s.Opening.Count != 1 {
			t.Errorf("the strand's subject: got %+v, want one entry", s.Opening)
		}

		// The absence of a record is proved too.
		unknown := registry.NewID(country, op.Name)
		if s := f.verifyBundle(trust, wire.BundlePath(unknown, proof.Query{}, false), nil).Record(unknown); s.Status() != "" {
			t.Errorf("unknown record: got status %q, want none", s.Status())
		}

		// These requests are refused: one for another country, one that starts beyond the record's two entries, and one with a
		// malformed subject.
		f.get(wire.BundlePath(registry.NewID("de", op.Name), proof.Query{}, false)).problem(t, registry.Misdirected)
		f.get(wire.BundlePath(holder.id, proof.Query{From: 3}, false)).problem(t, registry.Conflict)
		f.get(wire.PathSubjects+"abc"+wire.SuffixBundle).problem(t, registry.Invalid)
	})
}

// The PageTokens semaphore limits how many pages a node renders at a time. Only a bundle with more than EntriesPerRenderStep
// entries needs a token, so a shorter bundle is served even while all tokens are taken.
func TestConcurrencyLimitAppliesOnlyToLargeBundles(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newSigningFixture(t)
		short, _ := f.passport()
		long, _ := f.passport()
		for range lookup.EntriesPerRenderStep {
			long.update(func(*registry.Record) {})
		}

		trust := f.trust()
		for range cap(f.PageTokens) {
			f.PageTokens <- struct{}{}
		}

		f.verifyBundle(trust, wire.BundlePath(short.id, proof.Query{}, false), nil)
		var asked sync.WaitGroup
		asked.Go(func() { f.verifyBundle(trust, wire.BundlePath(long.id, proof.Query{}, false), nil) })
		testkit.Eventually(t, "the long bundle waits", func() bool { return f.Limits.Pages.Used() == 1 })
		<-f.PageTokens
		asked.Wait()
	})
}

// The log is served as tiles, at "tile/LEVEL/INDEX", with the suffix ".p/WIDTH" for a partial tile. A tile is immutable only if
// it is full and its URL identifies the log, by the prefix "/zz" or by the timeline number.
func TestTilesHaveCorrectSizesAndCacheHeaders(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newSigningFixture(t)

		// 32 × 8 passports fill one tile. With the policy and the seals, the log extends into a second tile.
		var all sync.WaitGroup
		for range 32 {
			all.Go(func() {
				for range 8 {
					f.passport()
				}
			})
		}
		all.Wait()
		f.trust() // waits until the log is published
		timeline := strconv.FormatUint(f.store.Log().CurrentPublication().Epoch, 10)
		const (
			tileWidth  = 256
			hashBytes  = 32
			entryBytes = 84
		)

		for path, want := range map[string]struct {
			size         int
			cacheControl string
		}{
			"/zz/tile/0/000":                {tileWidth * hashBytes, "immutable"},
			"/zz/tile/entries/000":          {tileWidth * entryBytes, "immutable"},
			"/zz/tile/1/000.p/1":            {hashBytes, "max-age=60"},
			"/tile/entries/001.p/2":         {2 * entryBytes, "max-age=60"},
			"/tile/0/000?epoch=" + timeline: {tileWidth * hashBytes, "immutable"},

			// These URLs do not identify the log, so a restore changes their content.
			"/tile/0/000":         {tileWidth * hashBytes, "max-age=60"},
			"/tile/0/000?epoch=0": {tileWidth * hashBytes, "max-age=60"},
		} {
			if a := f.get(path).want(t, 200); len(a.body) != want.size || !strings.HasSuffix(a.Header.Get("Cache-Control"), want.cacheControl) {
				t.Errorf("%s: got %d bytes with %v, want %+v", path, len(a.body), a.Header, want)
			}
		}

		// The node responds with 404 to a tile beyond the log, a malformed path, and another timeline or country.
		for _, path := range []string{"0/001", "1/000.p/2", "entries/002.p/1", "0/0", "63/x999/x999/x999/x999/x999/999", "0/000?epoch=1"} {
			f.get(wire.PathTiles+path).problem(t, registry.NotFound)
		}
		for _, path := range []string{"/de/checkpoint", "/zz/1/checkpoint", "/de/tile/0/000", "/zz/" + timeline + "/tile/0/000"} {
			f.get(path).problem(t, registry.NotFound)
		}

		if a := f.get("/zz"+wire.PathCheckpoint).want(t, 200); a.Header.Get("Cache-Control") != "no-store" ||
			!strings.HasPrefix(string(a.body), "registry.example/zz\n") {
			t.Errorf("checkpoint: got %v\n%s\nwant no-store and the origin registry.example/zz", a.Header, a.body)
		}
	})
}

// A node without a checkpoint key (the fixture's default) accepts writes, but cannot prove them, and says so.
func TestProofsAreUnavailableWithoutCheckpointKey(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.PublishWait = time.Millisecond }})
		holder, _ := f.passport()
		op := holder.sign(nil)
		if p := f.post(wire.PathOperations+"?sealed=true", wire.TypeOperation, op.Bytes()).problem(t, registry.Unavailable); p.Cause != "outcome-unknown" {
			t.Errorf("sealed write: got the cause %q, want outcome-unknown", p.Cause)
		}
		for _, path := range []string{
			wire.PathCheckpoint,
			wire.BundlePath(holder.id, proof.Query{}, false),
			wire.BundlePath(holder.id, proof.Query{}, true),
		} {
			if p := f.get(path).problem(t, registry.Unavailable); !strings.Contains(p.Detail, "dcann cluster status") {
				t.Errorf("%s: got %q, want it to name the command that gives the cause", path, p.Detail)
			}
		}
	})
}

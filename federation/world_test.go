package federation_test

import (
	"crypto/ed25519"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/secure-systems-lab/go-securesystemslib/cjson"
	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// world is a published test zone with one country, that country's registry and a follower. The zone's board is anna,
// ben and cleo, of whom two must sign. Only the test moves the clock.
type world struct {
	testing.TB
	now      time.Time
	keys     map[string]jws.PrivateKey // by the name of a member, and "online"
	dir      federation.Dir            // where the board publishes
	root     []byte                    // the root file that followers pin
	registry *rogue.Registry
	node     *rogue.Node

	follower, keeper *federation.Follower
}

func newWorld(t testing.TB) *world {
	w := &world{TB: t, now: time.Now(), keys: map[string]jws.PrivateKey{}, dir: federation.Dir(t.TempDir()), registry: rogue.New(),
		node: rogue.NewNode()}
	t.Cleanup(w.node.Close)

	p := w.founding()
	p.Countries.Test = true
	c := country(rogue.Country)
	c.Endpoints, c.Logs, c.Accreditation = []string{w.node.URL}, []federation.Log{{Key: w.registry.Key()}}, w.registry.Accreditation()
	p.SetCountry(c, w.period(""))
	w.must(w.publish(p, "anna", "ben"))

	w.root = w.read("1.root.json")
	w.follower, w.keeper = w.follow(t.TempDir()), w.follow(t.TempDir())
	w.must(w.refresh())
	return w
}

// founding returns a first proposal that has the board and no country.
func (w *world) founding() *board.Proposal {
	p := board.Propose(nil, w.now)
	p.Board = &board.Board{Members: map[string]jws.Multikey{}, Threshold: 2, Online: w.public("online")}
	for _, name := range []string{"anna", "ben", "cleo"} {
		p.Board.Members[name] = w.public(name)
	}
	return p
}

// public returns the public key with this name, and generates it on first use.
func (w *world) public(name string) jws.Multikey {
	if _, ok := w.keys[name]; !ok {
		w.keys[name] = testkit.Key()
	}
	return w.keys[name].Public().Multikey()
}

func cosigner(name string, key jws.Signer) federation.Cosigner {
	return federation.Cosigner{Key: rogue.Must(witness.NewCosigner(name, key)).Key(), URL: "https://" + name}
}

// country returns a valid zone entry with new keys.
func country(code registry.Country) federation.Country {
	host := string(code) + ".example"
	return federation.Country{
		Code: code, Operator: "Registry", Contact: "ops@" + host, Endpoints: []string{"https://" + host},
		Logs:          []federation.Log{{Key: rogue.Must(notary.VerifierKey(proof.Origin(host, code, 0), testkit.Key().Public()))}},
		Accreditation: []jws.Multikey{testkit.Key().Public().Multikey()}, Cosigner: cosigner(host+"/witness", testkit.Key()),
	}
}

// period returns a status that begins now.
func (w *world) period(s federation.Status) federation.Period {
	return federation.Period{Status: s, Since: w.now, Reason: "a reason", Decision: "2027/1"}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// refuses fails the test unless err has this kind and contains text.
func (w *world) refuses(err, kind error, text string) {
	w.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		w.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

// follow returns a new follower of the zone that stores its copy in dir.
func (w *world) follow(dir string) *federation.Follower {
	f := rogue.Must(federation.NewFollower(federation.Config{Root: w.root, Dir: federation.Dir(dir),
		Sources: []string{string(w.dir)}, Now: w.clock}))
	w.Cleanup(f.Close)
	return f
}

func (w *world) clock() time.Time { return w.now }

// refresh restarts the follower, so that only its files protect it, and has it ask the board's directory.
func (w *world) refresh() error {
	w.follower = w.follow(string(w.follower.Dir()))
	return w.follower.RefreshFrom(w.Context(), w.dir)
}

// keep runs the keeper once, which renews timestamp and snapshot with the online key.
func (w *world) keep() error {
	return board.Keep(w.Context(), w.dir, w.keeper, w.keys["online"], w.now)
}

// published returns the zone in the board's directory, or nil if there is none.
func (w *world) published() *federation.Zone { z, _ := board.Published(w.dir, nil); return z }

func (w *world) propose() *board.Proposal { return board.Propose(w.published(), w.now) }

// publish has members sign a proposal, which travels as a file, and publishes it.
func (w *world) publish(p *board.Proposal, members ...string) error {
	w.Helper()
	for _, name := range members {
		p = rogue.Must(board.ParseProposal(rogue.Must(p.JSON())))
		w.must(p.Sign(w.published(), w.keys[name], w.now))
	}
	return board.Publish(w.dir, p, w.keys["online"], w.now)
}

// setStatus publishes a new status for the registry's country.
func (w *world) setStatus(s federation.Status) {
	w.Helper()
	p := w.propose()
	w.must(p.SetStatus(rogue.Country, w.period(s)))
	w.must(w.publish(p, "anna", "cleo"))
}

// backup returns a function that puts the board's directory back as it is now.
func (w *world) backup() (restore func()) {
	copied := w.TempDir()
	w.must(os.CopyFS(copied, os.DirFS(string(w.dir))))
	return func() { w.must(errors.Join(os.RemoveAll(string(w.dir)), os.CopyFS(string(w.dir), os.DirFS(copied)))) }
}

func (w *world) read(name string) []byte {
	return rogue.Must(federation.Read(w.Context(), w.dir, name))
}

func (w *world) write(name string, text []byte) {
	w.must(w.dir.Write(federation.File{Name: name, Text: text}))
}

// forge reads a signed file, changes it, and writes it under a name with other signatures.
func forge[T metadata.Roles](w *world, from, to string, change func(*T), signers ...string) {
	m := rogue.Must(new(metadata.Metadata[T]).FromBytes(w.read(from)))
	change(&m.Signed)
	m.ClearSignatures()
	for _, name := range signers {
		key := w.keys[name]
		public := rogue.Must(metadata.KeyFromPublicKey(ed25519.PublicKey(key.Public().Ed25519())))
		canonical := rogue.Must(cjson.EncodeCanonical(m.Signed))
		signature := metadata.Signature{KeyID: rogue.Must(public.ID()), Signature: rogue.Must(key.Sign(canonical))}
		m.Signatures = append(m.Signatures, signature)
	}
	w.write(to, rogue.Must(m.ToBytes(false)))
}

// forgeTimestamp changes the timestamp and signs it again, as a thief of the online key can.
func (w *world) forgeTimestamp(change func(*metadata.TimestampType)) {
	forge(w, federation.TimestampFile, federation.TimestampFile, change, "online")
}

// forgeSnapshot writes a new snapshot and timestamp that point to this version of targets.
func (w *world) forgeSnapshot(targets int64) {
	last := w.follower.Zone().Timestamp().Version
	forge(w, federation.RoleFile("snapshot", last), federation.RoleFile("snapshot", last+1), func(s *metadata.SnapshotType) {
		s.Version, s.Meta["targets.json"] = last+1, metadata.MetaFile(targets)
	}, "online")
	w.forgeTimestamp(func(t *metadata.TimestampType) {
		t.Version, t.Meta["snapshot.json"] = last+1, metadata.MetaFile(last+1)
	})
}

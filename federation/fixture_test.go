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
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// fixture holds a published test zone with one country, a registry for that country, and a follower. The zone's board consists of
// anna, ben and cleo, of whom two must sign. Only the test moves the clock.
type fixture struct {
	testing.TB
	now      time.Time
	keys     map[string]jws.PrivateKey // the board members' keys by name, and one more key named "online"
	dir      federation.Dir            // where the board publishes
	root     []byte                    // the root file that followers pin
	registry *rogue.Registry
	node     *rogue.Node

	follower, keeper *federation.Follower
}

func newFixture(t testing.TB) *fixture {
	fx := &fixture{
		TB:       t,
		now:      time.Now(),
		keys:     map[string]jws.PrivateKey{},
		dir:      federation.Dir(t.TempDir()),
		registry: rogue.New(),
		node:     rogue.NewNode(),
	}
	t.Cleanup(fx.node.Close)

	p := fx.foundingProposal()
	p.Countries.Test = true
	c := newCountry(rogue.DefaultCountry)
	c.Endpoints = []string{fx.node.URL}
	c.Logs = []federation.Log{{Key: fx.registry.VerifierKey()}}
	c.Accreditation = fx.registry.AccreditationKeys()
	p.SetCountry(c, fx.period(""))
	fx.must(fx.publish(p, "anna", "ben"))

	fx.root = fx.read("1.root.json")
	fx.follower = fx.newFollower(t.TempDir())
	fx.keeper = fx.newFollower(t.TempDir())
	fx.must(fx.refresh())
	return fx
}

// foundingProposal returns a zone's initial proposal, with a board but no countries.
func (fx *fixture) foundingProposal() *board.Proposal {
	p := board.NewProposal(nil, fx.now)
	p.Board = &board.Board{Members: map[string]jws.Multikey{}, Threshold: 2, Online: fx.publicKey("online")}
	for _, name := range []string{"anna", "ben", "cleo"} {
		p.Board.Members[name] = fx.publicKey(name)
	}
	return p
}

// publicKey returns the public key with this name, and generates it on first use.
func (fx *fixture) publicKey(name string) jws.Multikey {
	if _, ok := fx.keys[name]; !ok {
		fx.keys[name] = testkit.Key()
	}
	return fx.keys[name].Public().Multikey()
}

func newCosigner(name string, key jws.Signer) federation.Cosigner {
	return federation.Cosigner{Key: rogue.Must(witness.NewCosigner(name, key)).Key(), URL: "https://" + name}
}

// newCountry returns a valid zone entry with new keys.
func newCountry(code registry.Country) federation.Country {
	host := string(code) + ".example"
	return federation.Country{
		Code: code, Operator: "Registry", Contact: "ops@" + host, Endpoints: []string{"https://" + host},
		Logs:          []federation.Log{{Key: rogue.Must(proof.VerifierKey(proof.Origin(host, code, 0), testkit.Key().Public()))}},
		Accreditation: []jws.Multikey{testkit.Key().Public().Multikey()}, Cosigner: newCosigner(host+"/witness", testkit.Key()),
	}
}

// period returns a Period with the status s that starts now.
func (fx *fixture) period(s federation.Status) federation.Period {
	return federation.Period{Status: s, Since: fx.now, Reason: "a reason", Decision: "2027/1"}
}

func (fx *fixture) must(err error) {
	fx.Helper()
	if err != nil {
		fx.Fatal(err)
	}
}

// wantError fails the test unless err has the given kind and contains the given text.
func (fx *fixture) wantError(err, kind error, text string) {
	fx.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		fx.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

// newFollower returns a new follower of the zone that stores its copy in dir.
func (fx *fixture) newFollower(dir string) *federation.Follower {
	f := rogue.Must(federation.NewFollower(federation.Config{
		Root:    fx.root,
		Dir:     federation.Dir(dir),
		Sources: []string{string(fx.dir)},
		Now:     fx.clock,
	}))
	fx.Cleanup(f.Close)
	return f
}

func (fx *fixture) clock() time.Time { return fx.now }

// refresh restarts the follower, so that it relies only on its on-disk state, and refreshes it from the board's directory.
func (fx *fixture) refresh() error {
	fx.follower = fx.newFollower(string(fx.follower.Dir()))
	return fx.follower.RefreshFrom(fx.Context(), fx.dir)
}

// runKeeper runs the keeper once, which renews timestamp and snapshot with the online key.
func (fx *fixture) runKeeper() error {
	return board.RenewTimestamp(fx.Context(), fx.dir, fx.keeper, fx.keys["online"], fx.now)
}

// The method published returns the zone in the board's directory, or nil if there is none.
func (fx *fixture) published() *federation.Zone {
	z, _ := board.OpenPublishedZone(fx.dir, nil)
	return z
}

func (fx *fixture) propose() *board.Proposal { return board.NewProposal(fx.published(), fx.now) }

// publish signs a proposal with each member's key, and publishes it. It round-trips the proposal through JSON before each
// signature.
func (fx *fixture) publish(p *board.Proposal, members ...string) error {
	fx.Helper()
	for _, name := range members {
		p = rogue.Must(board.ParseProposal(rogue.Must(p.JSON())))
		fx.must(p.Sign(fx.published(), fx.keys[name], fx.now))
	}
	return board.PublishProposal(fx.dir, p, fx.keys["online"], fx.now)
}

// setStatus publishes a new status for the registry's country.
func (fx *fixture) setStatus(s federation.Status) {
	fx.Helper()
	p := fx.propose()
	fx.must(p.SetCountryStatus(rogue.DefaultCountry, fx.period(s)))
	fx.must(fx.publish(p, "anna", "cleo"))
}

// The method backup copies the board's directory, and returns a function that restores the copy.
func (fx *fixture) backup() (restore func()) {
	copied := fx.TempDir()
	fx.must(os.CopyFS(copied, os.DirFS(string(fx.dir))))
	return func() {
		fx.must(errors.Join(os.RemoveAll(string(fx.dir)), os.CopyFS(string(fx.dir), os.DirFS(copied))))
	}
}

func (fx *fixture) read(name string) []byte {
	return rogue.Must(federation.Read(fx.Context(), fx.dir, name))
}

func (fx *fixture) write(name string, text []byte) {
	fx.must(fx.dir.Write(federation.File{Name: name, Text: text}))
}

// forge reads a signed file, changes its content, and writes the result under another name, or the same one. The result is signed
// only by the given signers.
func forge[T metadata.Roles](fx *fixture, from, to string, change func(*T), signers ...string) {
	m := rogue.Must(new(metadata.Metadata[T]).FromBytes(fx.read(from)))
	change(&m.Signed)
	m.ClearSignatures()

	for _, name := range signers {
		key := fx.keys[name]
		public := rogue.Must(metadata.KeyFromPublicKey(ed25519.PublicKey(key.Public().Ed25519())))
		canonical := rogue.Must(cjson.EncodeCanonical(m.Signed))
		signature := metadata.Signature{KeyID: rogue.Must(public.ID()), Signature: rogue.Must(key.Sign(canonical))}
		m.Signatures = append(m.Signatures, signature)
	}
	fx.write(to, rogue.Must(m.ToBytes(false)))
}

// forgeTimestamp changes the timestamp and signs it again, as a thief of the online key can.
func (fx *fixture) forgeTimestamp(change func(*metadata.TimestampType)) {
	forge(fx, federation.TimestampFile, federation.TimestampFile, change, "online")
}

// forgeSnapshot writes a new snapshot and timestamp that point to this version of targets.
func (fx *fixture) forgeSnapshot(targets int64) {
	last := fx.follower.Zone().Timestamp().Version
	forge(fx, federation.RoleFile("snapshot", last), federation.RoleFile("snapshot", last+1), func(s *metadata.SnapshotType) {
		s.Version = last + 1
		s.Meta["targets.json"] = metadata.MetaFile(targets)
	}, "online")

	fx.forgeTimestamp(func(t *metadata.TimestampType) {
		t.Version = last + 1
		t.Meta["snapshot.json"] = metadata.MetaFile(last + 1)
	})
}

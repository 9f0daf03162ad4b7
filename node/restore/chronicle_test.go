package restore

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// A chronicle builds a registry history with passports and checkpoints. Its entries are a second apart.
type chronicle struct {
	*history
	t             *testing.T
	country       registry.Country
	store         *state.Store
	term          uint64
	results       []state.Result // results of the last entry
	now           registry.Millis
	accreditation jws.PrivateKey
	logKey        jws.PrivateKey
	passports     []*passport
	zones         int64
}

type passport struct {
	key  jws.PrivateKey
	last *registry.Operation
}

// newChronicle returns a registry with a policy and one checkpoint.
func newChronicle(t *testing.T, clusterVersion uint32) *chronicle {
	return foundChronicle(t, "xz", clusterVersion)
}

func foundChronicle(t *testing.T, country registry.Country, clusterVersion uint32) *chronicle {
	c := &chronicle{history: &history{hashes: map[uint64]string{}, key: newKey(t)}, t: t, country: country, term: 1,
		now: registry.MillisOf(timeOf(1)), accreditation: testkit.Key(), logKey: testkit.Key()}
	c.store = c.openState(t)
	raise, err := c.store.ClusterVersionProposal(clusterVersion)
	check(t, err)
	c.add(raise.Command())
	c.timeline = fmt.Sprintf("%x", c.store.Timelines().Current().Name)

	c.add(c.policy(c.accreditation, func(*registry.Policy) {}))
	c.publish()
	return c
}

// add appends an entry, and returns its index.
func (c *chronicle) add(commands ...state.Command) uint64 {
	c.now += 1000
	check(c.t, c.addBatch(&state.Batch{Time: c.now, Commands: commands}))
	return c.end()
}

func (c *chronicle) addBatch(b *state.Batch) error {
	data, err := b.Encode()
	check(c.t, err)
	entry := state.Entry{Index: c.end() + 1, Term: c.term, Data: data}
	results, err := c.store.ApplyBatch([]state.Entry{entry})
	if err != nil {
		return err
	}
	c.results = results[0]
	c.entries = append(c.entries, entry)
	c.hashes[entry.Index] = headerOf(c.store).StateHash
	return nil
}

func (c *chronicle) end() uint64 { return uint64(len(c.entries)) }

func (c *chronicle) policy(signer jws.Signer, change func(*registry.Policy)) state.Command {
	next := registry.DefaultPolicy(c.country)
	next.RecoveryWindow = 1
	next.PerHour = 100
	next.PerDay = 100
	next.Version = 1
	next.Accreditation = []jws.Multikey{c.accreditation.Public().Multikey()}
	if inForce := c.store.Policy(); inForce != nil {
		next = *inForce
		next.Version++
	}
	next.Iat = c.now.Unix()
	change(&next)

	signed, err := next.Sign(signer)
	check(c.t, err)
	return state.Command{Type: state.PolicyCommand, Bytes: []byte(signed.Compact())}
}

// operation returns a command that creates a passport if p is nil, and otherwise rotates p's key.
func (c *chronicle) operation(p *passport) state.Command {
	next := testkit.Key()
	content := registry.Content{Act: registry.Create, Country: c.country, Iat: c.now.Unix(),
		Record: &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{next.Public().Multikey()}}}
	if p == nil {
		p = &passport{key: next}
		c.passports = append(c.passports, p)
	} else {
		content = registry.Content{Act: registry.Update, ID: p.last.ID, Prev: p.last.Name, Seq: p.last.Seq + 1, Iat: content.Iat,
			Record: content.Record}
	}

	op, err := content.Sign(p.key)
	check(c.t, err)
	*p = passport{key: next, last: op}
	return state.Command{Type: state.OperationCommand, Bytes: op.Bytes()}
}

// The method zone returns a command that updates the root zone. A restore can verify such a command only through a checkpoint.
func (c *chronicle) zone() state.Command {
	c.zones++
	version := registry.ZoneVersion{Root: registry.RoleVersion{Version: 1, SHA256: strings.Repeat("a", 64)}}
	version.Targets = registry.RoleVersion{Version: c.zones, SHA256: version.Root.SHA256}
	return state.Command{Type: state.ZoneCommand, Bytes: []byte(version.Text())}
}

func seal() state.Command { return state.SealProposal().Command() }

func verifierOf(t *testing.T, key jws.PrivateKey) string { return verifierIn(t, "xz", key) }

func verifierIn(t *testing.T, country registry.Country, key jws.PrivateKey) string {
	verifier, err := proof.VerifierKey(proof.Origin("registry.example", country, 0), key.Public())
	check(t, err)
	return verifier
}

type noteSigner struct {
	note.Verifier
	key jws.PrivateKey
}

func (s noteSigner) Sign(text []byte) ([]byte, error) { return s.key.Sign(text) }

// checkpoint returns a checkpoint command for the current log, signed with key.
func (c *chronicle) checkpoint(key jws.PrivateKey) state.Command {
	verifier, err := note.NewVerifier(verifierIn(c.t, c.country, key))
	check(c.t, err)
	head := proof.Checkpoint{Origin: verifier.Name()}
	head.Size, head.Root = c.store.Log().SizeAndRoot()
	signed, err := note.Sign(&note.Note{Text: head.Text()}, noteSigner{verifier, key})
	check(c.t, err)

	p, err := state.CheckpointProposal(verifierIn(c.t, c.country, key), string(signed))
	check(c.t, err)
	return p.Command()
}

// publish seals the log and signs a checkpoint. It returns the seal's time.
func (c *chronicle) publish() registry.Millis {
	c.add(seal())
	sealed := c.now
	c.add(c.checkpoint(c.logKey))
	return sealed
}

func withBadSignature(command state.Command) state.Command {
	command.Bytes = bytes.Clone(command.Bytes)
	i := bytes.LastIndexByte(command.Bytes, '.') + 10
	if command.Bytes[i] == 'A' {
		command.Bytes[i] = 'B'
	} else {
		command.Bytes[i] = 'A'
	}
	return command
}

func keySource(key jws.PrivateKey) TrustedKeySource {
	return func(context.Context, *state.Store) ([]ed25519.PublicKey, error) {
		return []ed25519.PublicKey{key.Public().Ed25519()}, nil
	}
}

// restoreWith prepares a restore that trusts the given key. The backup ends at the first checkpoint. The ends argument lists the
// Raft index at which each change file ends. One more change file holds the remaining entries.
func (c *chronicle) restoreWith(key jws.PrivateKey, ends ...uint64) *restoreFixture {
	files := "0-4"
	after := uint64(4)
	for _, end := range append(ends, c.end()) {
		if after < end && end <= c.end() {
			files += fmt.Sprintf(" %d-%d", after, end)
			after = end
		}
	}

	f := c.newRestore(c.t, files)
	f.KeyFiles = nil
	f.Trust = TrustConfig{Keys: []TrustedKeySource{keySource(key)}, HasKey: true}
	return f
}

var untilAdvice = regexp.MustCompile(`--until (\S+Z)`)

// followUntil looks in err for advice to use --until. If it finds such advice, it sets f.Until to that time and returns true.
func (f *restoreFixture) followUntil(t *testing.T, err error) bool {
	advice := untilAdvice.FindStringSubmatch(fmt.Sprint(err))
	if advice == nil {
		return false
	}
	f.Until, err = time.Parse(time.RFC3339, advice[1])
	check(t, err)
	return true
}

func expectRefusal(t *testing.T, f *restoreFixture, parts ...string) error {
	t.Helper()
	_, err := f.Run(t.Context())
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Fatalf("got %v, want a refusal with %q", err, part)
		}
	}
	return err
}

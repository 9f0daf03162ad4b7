package proof

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/transparency-dev/formats/log"
	tlogproof "github.com/transparency-dev/formats/proof"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

const originFR = "registry.example/fr"

// start is the time at which every world begins: 17 November 2026.
const start = registry.Millis(1_794_900_000_000)

// world is a registry in memory. It applies the same rules as a node, and builds proof bundles from what it has
// stored.
type world struct {
	testing.TB
	now     registry.Millis
	batch   bool             // the clock stands still, as within one Raft entry
	policy  *registry.Policy // in force
	records map[registry.ID]*registry.Replay
	stored  map[merkle.Key]*stored
	log     merkle.Log
	tiles   tiles
	map_    merkle.Map // at the last seal
	rows    *rows
	seal    Seal
	proof   string // C2SP tlog-proof of the seal

	origin    string
	cosigners []cosigner
}

// stored is what the world keeps of a subject.
type stored struct {
	opening   merkle.Opening
	before    merkle.Opening // without the last leaf
	entries   []Entry
	standings uint64 // how many leaves have changed the standing of an organisation
	standing  registry.OrgStatus
}

// newWorld returns a registry of the country fr with its first policy, whose accreditation key is "desk".
func newWorld(tb testing.TB) *world {
	w := emptyWorld(tb)
	p := registry.DefaultPolicy("fr")
	p.Accreditation, p.Iat = []jws.Multikey{key("desk").Multikey()}, w.now.Unix()
	p.Checkpoint = []string{vkey(originFR, logKeyType, key(originFR))}
	w.setPolicy(p, "desk")
	return w
}

func emptyWorld(tb testing.TB) *world {
	return &world{
		TB: tb, now: start, records: map[registry.ID]*registry.Replay{}, stored: map[merkle.Key]*stored{}, tiles: tiles{}, origin: originFR,
		cosigners: []cosigner{{name: "witness.example/1"}, {name: "witness.example/2"}, {name: "auditor.example/1"}},
	}
}

// trust returns a trust file that demands both an auditor and one of two witnesses.
func (w *world) trust() *Trust { return trustOf(w, trustText) }

func trustOf(tb testing.TB, text string) *Trust {
	tb.Helper()
	t, err := ParseTrust([]byte(text))
	check(tb, err)
	return t
}

var trustText = strings.Join([]string{
	"# whom we believe",
	"log " + vkey(originFR, logKeyType, key(originFR)) + " https://registry.example/",
	"witness one " + vkey("witness.example/1", cosignerKeyType, key("witness.example/1")),
	"witness two " + vkey("witness.example/2", cosignerKeyType, key("witness.example/2")),
	"witness auditor " + vkey("auditor.example/1", cosignerKeyType, key("auditor.example/1")),
	"group witnesses any one two",
	"group both all witnesses auditor",
	"quorum both", "",
}, "\n")

// at returns the state of a subject, and creates it on first use.
func (w *world) at(k merkle.Key) *stored {
	if w.stored[k] == nil {
		w.stored[k] = new(stored)
	}
	return w.stored[k]
}

// enter appends a leaf, and returns its salt.
func (w *world) enter(t merkle.Type, k merkle.Key, seq uint64, jws string) Bytes32 {
	salt := sha256.Sum256(fmt.Append(nil, "salt ", w.log.Size()))
	leaf, err := merkle.NewLeaf(t, k, seq, int64(w.now), sha256.Sum256(append(salt[:], jws...)))
	check(w, err)
	w.append(leaf)
	s := w.at(k)
	s.before, s.opening = s.opening, s.opening.Next(leaf)
	return salt
}

func (w *world) append(leaves ...merkle.Leaf) {
	next, pieces := w.log.Append(leaves...)
	w.log = next
	for _, p := range pieces {
		at := [2]int64{int64(p.Level), p.Index}
		w.tiles[at] = append(w.tiles[at], p.Hashes...)
	}
}

// tick puts the clock forward, unless everything is to be in one Raft entry.
func (w *world) tick() {
	if !w.batch {
		w.now += 1000
	}
}

func (w *world) setPolicy(p registry.Policy, signer string) {
	w.Helper()
	msg, err := p.Sign(key(signer))
	check(w, err)
	w.enterPolicy(&p, msg.Compact())
}

func (w *world) enterPolicy(p *registry.Policy, text string) {
	k := merkle.PolicyKey("fr")
	s := w.at(k)
	s.entries = append(s.entries, Entry{Time: w.now, JWS: text, Salt: w.enter(merkle.TypePolicy, k, s.opening.Count, text)})
	w.policy = p
	for _, r := range w.records {
		r.SetPolicy(w.policy)
	}
	w.tick()
}

// submit applies an operation, and logs it unless it is refused or known.
func (w *world) submit(op *registry.Operation) error {
	r := w.records[op.ID]
	if r == nil {
		r = registry.NewReplay(w.policy)
	}
	o, err := r.Apply(op, w.now)
	if err != nil || o.Known {
		return err
	}
	w.records[op.ID] = r
	k, text := merkle.RecordKey(string(op.ID)), op.Message().Compact()
	s := w.at(k)
	e := Entry{Time: w.now, JWS: text, Salt: w.enter(actTypes[op.Act], k, op.Seq, text)}

	// An operation that changes an organisation's standing gets a second leaf.
	if _, standing := r.Accreditation(); r.Lineage().Kind == registry.Organisation && standing != s.standing {
		salt := w.enter(standingTypes[standing], k, s.standings, text)
		e.Standing, s.standing, s.standings = &salt, standing, s.standings+1
	}
	s.entries = append(s.entries, e)
	w.tick()
	return nil
}

// submitStatus signs a status statement, applies it and logs it.
func (w *world) submitStatus(c registry.StatusContent, signer string) error {
	c.Iat = w.now.Unix()
	msg, err := c.Sign(key(signer))
	check(w, err)
	return w.submitStatusText(msg.Compact())
}

func (w *world) submitStatusText(text string) error {
	st, err := registry.ParseStatus([]byte(text))
	if err != nil {
		return err
	}
	r := w.records[st.Sub]
	if r == nil {
		r = registry.NewReplay(w.policy)
	}
	if o, err := r.ApplyStatus(st, w.now); err != nil || o.Known {
		return err
	}
	k := merkle.RecordKey(string(st.Sub))
	s := w.at(k)
	s.entries = append(s.entries, Entry{Time: w.now, JWS: text, Salt: w.enter(standingTypes[st.Status], k, s.standings, text)})
	s.standing, s.standings = st.Status, s.standings+1
	w.tick()
	return nil
}

// submitAcceptance signs a provider's acceptance or withdrawal of a strand, applies it and logs it.
func (w *world) submitAcceptance(passport registry.ID, d registry.Disclosure, accepted bool, signer string) error {
	c := registry.AcceptanceContent{Iss: d.Strand.Provider, Sub: passport, Strand: d.Digest, Accepted: &accepted, Iat: w.now.Unix()}
	msg, err := c.Sign(key(signer), signer)
	check(w, err)
	a, err := registry.ParseAcceptance([]byte(msg.Compact()))
	check(w, err)
	provider := w.records[a.Iss]
	if provider == nil {
		provider = registry.NewReplay(w.policy)
	}
	if o, err := w.records[passport].ApplyAcceptance(a, provider, w.now); err != nil || o.Known {
		return err
	}
	typ := merkle.TypeWithdrawn
	if accepted {
		typ = merkle.TypeAccepted
	}
	k := merkle.StrandKey(string(passport), d.Text)
	s := w.at(k)
	s.entries = append(s.entries, Entry{Time: w.now, JWS: msg.Compact(), Salt: w.enter(typ, k, s.opening.Count, msg.Compact())})
	w.tick()
	return nil
}

// publish seals everything, and signs and cosigns the checkpoint.
func (w *world) publish() {
	w.Helper()
	w.rows = &rows{size: w.log.Size()}
	for _, k := range slices.SortedFunc(maps.Keys(w.stored), func(a, b merkle.Key) int { return slices.Compare(a[:], b[:]) }) {
		if w.stored[k].opening.Count > 0 {
			w.rows.all = append(w.rows.all, row{k, w.stored[k].opening})
		}
	}
	var err error
	w.map_, err = merkle.BuildMap(w.log.Size(), w.rows, nil)
	check(w, err)
	w.seal = Seal{Root: Bytes32(w.map_.Root()), Epoch: 1, Time: w.now}
	leaf, err := merkle.NewSeal(w.map_.Root(), w.seal.Epoch, int64(w.seal.Time))
	check(w, err)
	w.append(leaf)
	w.sign()
}

// sign makes the proof of the last leaf.
func (w *world) sign() {
	w.Helper()
	root := w.log.Root()
	text := log.Checkpoint{Origin: w.origin, Size: uint64(w.log.Size()), Hash: root[:]}.Marshal()
	var signers []note.Signer
	for _, c := range w.cosigners {
		if c.at.IsZero() {
			c.at = w.now.Time()
		}
		signers = append(signers, c)
	}
	signed, err := signNote(string(text), w.origin, signers...)
	check(w, err)
	w.proof = w.prove(w.log.Size()-1, []byte(signed))
}

// signNote signs a text with the key of a log, and with those of others.
func signNote(text, log string, others ...note.Signer) (string, error) {
	signer, err := note.NewSigner(skey(log, key(log)))
	if err != nil {
		return "", err
	}
	signed, err := note.Sign(&note.Note{Text: text}, append([]note.Signer{signer}, others...)...)
	return string(signed), err
}

// prove returns the C2SP tlog-proof of a leaf under this checkpoint.
func (w *world) prove(index int64, checkpoint []byte) string {
	hashes, err := w.log.ProveLeaf(index, w.tiles)
	check(w, err)
	p := tlogproof.TLogProof{Index: uint64(index), Checkpoint: checkpoint}
	for _, h := range hashes {
		p.Hashes = append(p.Hashes, h)
	}
	return string(p.Marshal())
}

// prover returns the map proof of a subject at the last seal.
func (w *world) prover(k merkle.Key) Bytes {
	p, err := w.map_.Prove(k, w.rows)
	check(w, err)
	return p
}

// history returns the history of a record, without the leaves before from.
func (w *world) history(id registry.ID, from uint64) *History {
	k := merkle.RecordKey(string(id))
	h := &History{ID: id, Map: w.prover(k)}
	if r := w.records[id]; r == nil || r.Lineage().Status == registry.Erased {
		return h
	}
	var count uint64
	for _, e := range w.at(k).entries {
		if count >= from {
			h.Entries = append(h.Entries, e)
		}
		count += (&History{Entries: []Entry{e}}).leaves()
	}
	if len(h.Entries) > 0 {
		h.From = from
	}
	return h
}

// bundle returns everything about a record at the last seal, and these strands of it.
func (w *world) bundle(id registry.ID, from uint64, shown ...registry.Disclosure) *Bundle {
	b := &Bundle{V: 1, Log: w.proof, Seal: w.seal, Record: w.history(id, from)}
	if len(b.Record.Entries) > 0 {
		k := merkle.PolicyKey("fr")
		b.Policy = &History{Map: w.prover(k), Entries: w.at(k).entries}
	}
	for _, d := range shown {
		k := merkle.StrandKey(string(id), d.Text)
		p := Placement{Disclosure: d.Text, Map: w.prover(k)}
		if s := w.at(k); s.opening.Count > 0 {
			chain := Bytes32(s.before.Chain)
			p.Chain, p.Last = &chain, &s.entries[len(s.entries)-1]
		}
		b.Strands = append(b.Strands, p)
		if !slices.ContainsFunc(b.Providers, func(h History) bool { return h.ID == d.Strand.Provider }) {
			b.Providers = append(b.Providers, History{ID: d.Strand.Provider, Map: w.prover(merkle.RecordKey(string(d.Strand.Provider)))})
		}
	}
	return b
}

// tiles has the hashes of the log by level and index of the tile.
type tiles map[[2]int64][]byte

func (t tiles) Tile(at merkle.Tile) ([]byte, error) {
	return t[[2]int64{int64(at.Level), at.Index}], nil
}

type row struct {
	key     merkle.Key
	opening merkle.Opening
}

// rows implements merkle.Rows.
type rows struct {
	all  []row
	size int64
	at   int
}

func (r *rows) Seek(k merkle.Key) (merkle.Key, merkle.Row, error) {
	r.at, _ = slices.BinarySearchFunc(r.all, k, func(a row, k merkle.Key) int { return slices.Compare(a.key[:], k[:]) })
	r.at--
	return r.Next()
}

func (r *rows) Next() (merkle.Key, merkle.Row, error) {
	r.at++
	if r.at >= len(r.all) {
		return merkle.Key{}, nil, nil
	}
	return r.all[r.at].key, merkle.Row(nil).With(r.size, r.all[r.at].opening), nil
}

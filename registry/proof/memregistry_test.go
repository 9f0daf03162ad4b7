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

// start is the initial clock of every memRegistry: 17 November 2026.
const start = registry.Millis(1_794_900_000_000)

// memRegistry is a registry in memory. It applies the same rules as a node, and builds proof bundles from its stored data.
type memRegistry struct {
	testing.TB
	now       registry.Millis
	batch     bool             // freezes the clock, as within one Raft entry
	policy    *registry.Policy // the current policy
	records   map[registry.ID]*registry.Replay
	subjects  map[merkle.Key]*subjectState
	log       merkle.Log
	tiles     tiles
	sealedMap merkle.Map // the map as of the last seal
	rows      *rows
	seal      Seal
	proof     string // C2SP tlog-proof of the seal

	country   registry.Country
	origin    string
	cosigners []cosigner
}

// subjectState is the registry's stored state for one subject.
type subjectState struct {
	opening     merkle.Opening
	before      merkle.Opening // the opening before the last leaf
	entries     []Entry
	orgStatuses uint64 // how many status leaves the organisation has
	orgStatus   registry.OrgStatus
}

// newMemRegistry returns a registry for the country fr, whose first policy has the accreditation key "desk".
func newMemRegistry(tb testing.TB) *memRegistry {
	reg := emptyMemRegistry(tb)
	p := registry.DefaultPolicy("fr")
	p.Accreditation = []jws.Multikey{key("desk").Multikey()}
	p.Iat = reg.now.Unix()
	p.Checkpoint = []string{verifierKey(originFR, logKeyType, key(originFR))}
	reg.setPolicy(p, "desk")
	return reg
}

func emptyMemRegistry(tb testing.TB) *memRegistry {
	return &memRegistry{
		TB:        tb,
		now:       start,
		records:   map[registry.ID]*registry.Replay{},
		subjects:  map[merkle.Key]*subjectState{},
		tiles:     tiles{},
		country:   "fr",
		origin:    originFR,
		cosigners: []cosigner{{name: "witness.example/1"}, {name: "witness.example/2"}, {name: "auditor.example/1"}},
	}
}

// trust returns a Trust that requires the auditor and one of two witnesses.
func (reg *memRegistry) trust() *Trust { return trustOf(reg, trustText) }

func trustOf(tb testing.TB, text string) *Trust {
	tb.Helper()
	t, err := ParseTrust([]byte(text))
	check(tb, err)
	return t
}

var trustText = strings.Join([]string{
	"# whom we believe",
	"log " + verifierKey(originFR, logKeyType, key(originFR)) + " https://registry.example/",
	"witness one " + verifierKey("witness.example/1", cosignerKeyType, key("witness.example/1")),
	"witness two " + verifierKey("witness.example/2", cosignerKeyType, key("witness.example/2")),
	"witness auditor " + verifierKey("auditor.example/1", cosignerKeyType, key("auditor.example/1")),
	"group witnesses any one two",
	"group both all witnesses auditor",
	"quorum both", "",
}, "\n")

func (reg *memRegistry) subject(k merkle.Key) *subjectState {
	if reg.subjects[k] == nil {
		reg.subjects[k] = new(subjectState)
	}
	return reg.subjects[k]
}

// appendLeaf appends a leaf, and returns its salt.
func (reg *memRegistry) appendLeaf(t merkle.LeafType, k merkle.Key, seq uint64, jws string) Bytes32 {
	salt := sha256.Sum256(fmt.Append(nil, "salt ", reg.log.Size()))
	leaf, err := merkle.NewLeaf(t, k, seq, int64(reg.now), sha256.Sum256(append(salt[:], jws...)))
	check(reg, err)
	reg.append(leaf)
	s := reg.subject(k)
	s.before = s.opening
	s.opening = s.opening.AfterLeaf(leaf)
	return salt
}

func (reg *memRegistry) append(leaves ...merkle.Leaf) {
	next, pieces := reg.log.Append(leaves...)
	reg.log = next
	for _, p := range pieces {
		at := [2]int64{int64(p.Level), p.Index}
		reg.tiles[at] = append(reg.tiles[at], p.Hashes...)
	}
}

// tick advances the clock by one second, unless reg.batch is set.
func (reg *memRegistry) tick() {
	if !reg.batch {
		reg.now += 1000
	}
}

// setPolicy signs p with the named key, and puts it in force.
func (reg *memRegistry) setPolicy(p registry.Policy, signer string) {
	reg.Helper()
	msg, err := p.Sign(key(signer))
	check(reg, err)
	reg.logPolicy(&p, msg.Compact())
}

// logPolicy logs the signed text of p and puts p in force, without any checks.
func (reg *memRegistry) logPolicy(p *registry.Policy, text string) {
	k := merkle.PolicyKey(string(reg.country))
	s := reg.subject(k)
	s.entries = append(s.entries, Entry{
		Time: reg.now,
		JWS:  text,
		Salt: reg.appendLeaf(merkle.TypePolicy, k, s.opening.Count, text),
	})

	reg.policy = p
	for _, r := range reg.records {
		r.SetPolicy(reg.policy)
	}
	reg.tick()
}

// submit applies an operation, and logs it unless it is rejected or a duplicate.
func (reg *memRegistry) submit(op *registry.Operation) error {
	r := reg.records[op.ID]
	if r == nil {
		r = registry.NewReplay(reg.policy)
	}

	o, err := r.Apply(op, reg.now)
	if err != nil || o.Known {
		return err
	}
	reg.records[op.ID] = r
	k := merkle.RecordKey(string(op.ID))
	text := op.Message().Compact()
	s := reg.subject(k)
	e := Entry{Time: reg.now, JWS: text, Salt: reg.appendLeaf(actTypes[op.Act], k, op.Seq, text)}

	// An operation that changes an organisation's status gets a second leaf.
	if _, status := r.Accreditation(); r.Lineage().Kind == registry.Organisation && status != s.orgStatus {
		salt := reg.appendLeaf(orgStatusTypes[status], k, s.orgStatuses, text)
		e.OrgStatus = &salt
		s.orgStatus = status
		s.orgStatuses++
	}

	s.entries = append(s.entries, e)
	reg.tick()
	return nil
}

// submitStatus signs a status statement, applies it and logs it.
func (reg *memRegistry) submitStatus(c registry.StatusContent, signer string) error {
	c.Iat = reg.now.Unix()
	msg, err := c.Sign(key(signer))
	check(reg, err)
	return reg.submitStatusText(msg.Compact())
}

func (reg *memRegistry) submitStatusText(text string) error {
	st, err := registry.ParseStatus([]byte(text))
	if err != nil {
		return err
	}
	r := reg.records[st.Sub]
	if r == nil {
		r = registry.NewReplay(reg.policy)
	}
	if o, err := r.ApplyStatus(st, reg.now); err != nil || o.Known {
		return err
	}

	k := merkle.RecordKey(string(st.Sub))
	s := reg.subject(k)
	s.entries = append(s.entries, Entry{
		Time: reg.now,
		JWS:  text,
		Salt: reg.appendLeaf(orgStatusTypes[st.Status], k, s.orgStatuses, text),
	})

	s.orgStatus = st.Status
	s.orgStatuses++
	reg.tick()
	return nil
}

// submitAcceptance signs a provider's acceptance or withdrawal of a strand, applies it and logs it.
func (reg *memRegistry) submitAcceptance(passport registry.ID, d registry.Disclosure, accepted bool, signer string) error {
	c := registry.AcceptanceContent{
		Iss:      d.Strand.Provider,
		Sub:      passport,
		Strand:   d.Digest,
		Accepted: &accepted,
		Iat:      reg.now.Unix(),
	}

	msg, err := c.Sign(key(signer), signer)
	check(reg, err)
	a, err := registry.ParseAcceptance([]byte(msg.Compact()))
	check(reg, err)

	provider := reg.records[a.Iss]
	if provider == nil {
		provider = registry.NewReplay(reg.policy)
	}
	if o, err := reg.records[passport].ApplyAcceptance(a, provider, reg.now); err != nil || o.Known {
		return err
	}

	typ := merkle.TypeWithdrawn
	if accepted {
		typ = merkle.TypeAccepted
	}

	k := merkle.StrandKey(string(passport), d.Text)
	s := reg.subject(k)
	s.entries = append(s.entries, Entry{
		Time: reg.now,
		JWS:  msg.Compact(),
		Salt: reg.appendLeaf(typ, k, s.opening.Count, msg.Compact()),
	})

	reg.tick()
	return nil
}

// publish builds the map, seals its root, and signs and cosigns the checkpoint.
func (reg *memRegistry) publish() {
	reg.Helper()
	reg.rows = &rows{size: reg.log.Size()}
	for _, k := range slices.SortedFunc(maps.Keys(reg.subjects), func(a, b merkle.Key) int { return slices.Compare(a[:], b[:]) }) {
		if reg.subjects[k].opening.Count > 0 {
			reg.rows.all = append(reg.rows.all, row{k, reg.subjects[k].opening})
		}
	}

	var err error
	reg.sealedMap, err = merkle.BuildMap(reg.log.Size(), reg.rows, nil)
	check(reg, err)
	reg.publishRoot(reg.sealedMap.Root())
}

// publishRoot logs a seal with the given map root, and signs and cosigns the checkpoint.
func (reg *memRegistry) publishRoot(root merkle.Hash) {
	reg.Helper()
	reg.seal = Seal{Root: Bytes32(root), Epoch: 1, Time: reg.now}
	leaf, err := merkle.NewSeal(root, reg.seal.Epoch, int64(reg.seal.Time))
	check(reg, err)

	reg.append(leaf)
	reg.sign()
}

// The method sign signs and cosigns a checkpoint, and sets reg.proof to the tlog-proof of the last leaf.
func (reg *memRegistry) sign() {
	reg.Helper()
	root := reg.log.Root()
	text := log.Checkpoint{Origin: reg.origin, Size: uint64(reg.log.Size()), Hash: root[:]}.Marshal()

	var signers []note.Signer
	for _, c := range reg.cosigners {
		if c.at.IsZero() {
			c.at = reg.now.Time()
		}
		signers = append(signers, c)
	}

	signed, err := signNote(string(text), reg.origin, signers...)
	check(reg, err)
	reg.proof = reg.logProof(reg.log.Size()-1, []byte(signed))
}

// signNote signs text with the named log's key and with any other signers.
func signNote(text, log string, others ...note.Signer) (string, error) {
	signer, err := note.NewSigner(signerKey(log, key(log)))
	if err != nil {
		return "", err
	}
	signed, err := note.Sign(&note.Note{Text: text}, append([]note.Signer{signer}, others...)...)
	return string(signed), err
}

// logProof returns the C2SP tlog-proof of a leaf under this checkpoint.
func (reg *memRegistry) logProof(index int64, checkpoint []byte) string {
	hashes, err := reg.log.ProveInclusion(index, reg.tiles)
	check(reg, err)
	p := tlogproof.TLogProof{Index: uint64(index), Checkpoint: checkpoint}
	for _, h := range hashes {
		p.Hashes = append(p.Hashes, h)
	}
	return string(p.Marshal())
}

// mapProof returns the map proof of a subject at the last seal.
func (reg *memRegistry) mapProof(k merkle.Key) Bytes {
	p, err := reg.sealedMap.Prove(k, reg.rows)
	check(reg, err)
	return p
}

// history returns a record's history without its first "from" leaves.
func (reg *memRegistry) history(id registry.ID, from uint64) *History {
	k := merkle.RecordKey(string(id))
	h := &History{ID: id, Map: reg.mapProof(k)}
	if r := reg.records[id]; r == nil || r.Lineage().Status == registry.Erased {
		return h
	}

	var count uint64
	for _, e := range reg.subject(k).entries {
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

func (reg *memRegistry) policyHistory() *History {
	k := merkle.PolicyKey(string(reg.country))
	return &History{Map: reg.mapProof(k), Entries: reg.subject(k).entries}
}

// logEntry appends text to a subject's log without validating it.
func (reg *memRegistry) logEntry(t merkle.LeafType, k merkle.Key, seq uint64, text string) {
	s := reg.subject(k)
	s.entries = append(s.entries, Entry{Time: reg.now, JWS: text, Salt: reg.appendLeaf(t, k, seq, text)})
	reg.tick()
}

// The method bundle builds a record's bundle at the last seal, including the strands in "shown". It omits the record's first
// "from" leaves, so 0 gives the whole history.
func (reg *memRegistry) bundle(id registry.ID, from uint64, shown ...registry.Disclosure) *Bundle {
	b := &Bundle{V: 1, Log: reg.proof, Seal: reg.seal, Record: reg.history(id, from)}
	if len(b.Record.Entries) > 0 {
		b.Policy = reg.policyHistory()
	}

	for _, d := range shown {
		k := merkle.StrandKey(string(id), d.Text)
		p := Placement{Disclosure: d.Text, Map: reg.mapProof(k)}
		if s := reg.subject(k); s.opening.Count > 0 {
			chain := Bytes32(s.before.Chain)
			p.Chain = &chain
			p.Last = &s.entries[len(s.entries)-1]
		}

		b.Strands = append(b.Strands, p)
		if !slices.ContainsFunc(b.Providers, func(h History) bool { return h.ID == d.Strand.Provider }) {
			b.Providers = append(b.Providers, History{
				ID:  d.Strand.Provider,
				Map: reg.mapProof(merkle.RecordKey(string(d.Strand.Provider))),
			})
		}
	}
	return b
}

// The type tiles holds the log's hashes, keyed by tile level and index.
type tiles map[[2]int64][]byte

func (t tiles) Tile(at merkle.Tile) ([]byte, error) {
	return t[[2]int64{int64(at.Level), at.Index}], nil
}

type row struct {
	key     merkle.Key
	opening merkle.Opening
}

// The type rows implements merkle.Rows.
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
	return r.all[r.at].key, merkle.Row(nil).WithOpening(r.size, r.all[r.at].opening), nil
}

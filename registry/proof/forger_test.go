package proof

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/transparency-dev/formats/log"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// This file holds the helpers that build the test vectors.

const day registry.Millis = 24 * 3600 * 1000

// verifyArgs holds the inputs to Verify. It starts out with a valid bundle for Alice's passport and its strand. Each test case
// then tampers with these inputs.
type verifyArgs struct {
	*scene
	b     *Bundle
	trust string
	now   time.Time

	// Optional inputs.
	text     string         // replaces the JSON of b
	pages    []*Bundle      // the pages that precede b
	earlier  *Bundle        // a bundle that the client verified earlier
	id       registry.ID    // the requested identifier, if it differs from b's
	admitted []jws.Multikey // the accreditation keys of the root zone
}

func newVerifyArgs(t *testing.T) *verifyArgs {
	s := newScene(t)
	return &verifyArgs{scene: s, b: s.bundle(s.alice, 0, s.strand), trust: trustText, now: s.clock()}
}

func unusedID(n int) registry.ID { return registry.NewID("fr", registry.OpIDOf([32]byte{1, byte(n)})) }

func recordKey(id registry.ID) merkle.Key { return merkle.RecordKey(string(id)) }

func logKey(origin string) string { return verifierKey(origin, logKeyType, key(origin)) }

// Helpers that build bundles.

// republish publishes a new seal, and rebuilds the bundle for Alice's passport and strand under it.
func (q *verifyArgs) republish() {
	q.publish()
	q.b = q.bundle(q.alice, 0, q.strand)
	q.now = q.clock()
}

// prove publishes a new seal, and makes a bundle with the policy and all logged entries of a record, without strands.
func (q *verifyArgs) prove(id registry.ID) {
	q.publish()
	q.b = q.bundle(id, 0)
	q.b.Policy = q.policyHistory()
	q.b.Record.Entries = q.subject(recordKey(id)).entries
	q.now = q.clock()
}

func (q *verifyArgs) proveSubject(k merkle.Key) {
	q.publish()
	q.b = &Bundle{V: 1, Log: q.proof, Seal: q.seal, Subject: &Lookup{Key: Bytes32(k), Map: q.mapProof(k)}}
	q.now = q.clock()
}

func (q *verifyArgs) splitPages() {
	first := q.bundle(q.alice, 0)
	first.Record.Entries = first.Record.Entries[:2]
	first.Record.More = true
	q.pages = []*Bundle{first}
	q.b = q.bundle(q.alice, 2)
}

// continueHistory saves the current bundle as q.earlier, applies an update, and builds a bundle with only the new entry.
func (q *verifyArgs) continueHistory() {
	q.earlier = q.b
	q.mustApply("safe", q.update())
	q.republish()
	q.b = q.bundle(q.alice, 4)
}

// Helpers that alter signatures.

// resign replaces the checkpoint's body with the result of textOf, signed by the log and a quorum.
func (q *verifyArgs) resign(textOf func(*log.Checkpoint) string) {
	root := q.log.Root()
	text := textOf(&log.Checkpoint{Origin: q.origin, Size: uint64(q.log.Size()), Hash: root[:]})
	signed, err := signNote(text, q.origin,
		cosigner{name: "witness.example/1", at: q.now}, cosigner{name: "auditor.example/1", at: q.now})
	check(q, err)
	q.b.Log = q.logProof(q.log.Size()-1, []byte(signed))
}

// signatureLineOf returns the first signature line by signer in the note text.
func signatureLineOf(text, signer string) string {
	line := text[strings.Index(text, "— "+signer+" "):]
	return line[:strings.Index(line, "\n")+1]
}

// padSignatures appends signatures by an unknown key until the checkpoint has the given number of signatures.
func (q *verifyArgs) padSignatures(total int) {
	missing := total - strings.Count(q.b.Log, "— ")
	q.b.Log += strings.Repeat("— unknown.example AAAAAAAA\n", missing)
}

// cosignEarly dates both witnesses' cosignatures before the seal, by five minutes plus the given extra time.
func (q *verifyArgs) cosignEarly(extra registry.Millis) {
	early := q.clock().Add(-5 * time.Minute)
	q.cosigners[0].at = early
	q.cosigners[1].at = early
	q.memRegistry.now += extra
	q.republish()
}

// requireNoQuorum makes a bundle without cosignatures, and a trust file that accepts it.
func (q *verifyArgs) requireNoQuorum() {
	q.trust = "log " + logKey(originFR) + "\nquorum none\n"
	q.cosigners = nil
	q.republish()
}

func breakNoteSignature(text, signer string) string {
	const keyHashAndTime = 16 // in base64 characters
	prefix := "— " + signer + " "
	return changeCharacter(text, strings.Index(text, prefix)+len(prefix)+keyHashAndTime)
}

func breakSignature(compact string) string {
	return changeCharacter(compact, strings.LastIndex(compact, ".")+1)
}

func changeCharacter(text string, at int) string {
	if text[at] == 'A' {
		return text[:at] + "B" + text[at+1:]
	}
	return text[:at] + "A" + text[at+1:]
}

type signable interface {
	Sign(jws.Signer) (jws.Message, error)
}

func (q *verifyArgs) signed(content signable, signer string) string {
	msg, err := content.Sign(key(signer))
	check(q, err)
	return msg.Compact()
}

// Helpers that change the policy.

func (q *verifyArgs) nextPolicy(accreditation ...string) registry.Policy {
	p := *q.policy
	p.Version++
	p.Accreditation = multikeys(accreditation)
	return p
}

func (q *verifyArgs) setSkew(seconds int64) {
	p := q.nextPolicy("desk")
	p.MaxClockSkew = seconds
	q.setPolicy(p, "desk")
}

// replaceFirstPolicy makes the given text the only policy in the map. It then builds a bundle with that policy and an absent
// record.
func (q *verifyArgs) replaceFirstPolicy(text string) {
	delete(q.subjects, merkle.PolicyKey("fr"))
	q.logPolicy(q.policy, text)
	q.prove(unusedID(0))
}

// beginLogWithPolicy builds the vault's bundle for a log that begins after the vault's status was signed. The log's first policy
// does not list the key that signed the status.
func (q *verifyArgs) beginLogWithPolicy(version uint64) {
	p := q.nextPolicy("new desk")
	p.Version = version
	q.replaceFirstPolicy(q.signed(&p, "new desk"))
	q.prove(q.vault)
}

// takeOver logs a policy signed by a successor operator. The trust file accepts that operator from timelineNumber onwards. The
// scene's seals have timeline number 1.
func (q *verifyArgs) takeOver(timelineNumber int) {
	q.trust += SuccessorLine(fmt.Sprint(originFR, "/", timelineNumber), key("successor").Multikey())
	q.setPolicy(q.nextPolicy("successor"), "successor")
	q.republish()
}

// Helpers that build operations.

func (q *verifyArgs) update() registry.Content {
	return q.draft(registry.Update, q.alice, passport([]string{"safe"}))
}

// The method recovery drafts a "recover" operation that undoes Alice's last operation.
func (q *verifyArgs) recovery() registry.Content {
	c := q.draft(registry.Recover, q.alice, passport([]string{"safe"}))
	c.Undo = c.Prev
	return c
}

func (q *verifyArgs) operation(c registry.Content, signer string) *registry.Operation {
	op, err := c.Sign(key(signer))
	check(q, err)
	return op
}

// forge logs an operation without validating it, and builds its record's bundle.
func (q *verifyArgs) forge(c registry.Content, signer string) {
	q.logUnchecked(key(signer), c)
	q.prove(c.ID)
}

func (q *verifyArgs) logBadlySigned(op *registry.Operation) {
	q.logEntry(actTypes[op.Act], recordKey(op.ID), op.Seq, breakSignature(op.Message().Compact()))
}

func (q *verifyArgs) erase() {
	q.mustApply("safe", q.draft(registry.Deactivate, q.alice, nil))
	q.memRegistry.now += 3 * day
	q.mustApply("safe", q.draft(registry.Erase, q.alice, nil))
	q.prove(q.alice)
	q.b = q.bundle(q.alice, 0)
}

// Helpers that build statuses, acceptances and root zone versions.

func (q *verifyArgs) status(status registry.OrgStatus) registry.StatusContent {
	return registry.StatusContent{Sub: q.vault, Head: q.vault.Create(), Status: status, Epoch: 1, Iat: q.clock().Unix()}
}

// logStatus logs text as an accreditation of the vault, and builds the vault's bundle.
func (q *verifyArgs) logStatus(text string) {
	k := recordKey(q.vault)
	q.logEntry(merkle.TypeActive, k, q.subject(k).orgStatuses, text)
	q.prove(q.vault)
}

func (q *verifyArgs) strandKey() merkle.Key { return merkle.StrandKey(string(q.alice), q.strand.Text) }

func (q *verifyArgs) acceptance() registry.AcceptanceContent {
	return registry.AcceptanceContent{Iss: q.vault, Sub: q.alice, Strand: q.strand.Digest, Accepted: new(true), Iat: q.now.Unix()}
}

func (q *verifyArgs) logAcceptance(c registry.AcceptanceContent, signer string) {
	msg, err := c.Sign(key(signer), "sign-1")
	check(q, err)
	q.logEntry(merkle.TypeAccepted, q.strandKey(), 1, msg.Compact())
	q.republish()
}

func zoneVersion(n int) string {
	return fmt.Sprintf(`{"root":{"version":1,"sha256":"%064d"},"targets":{"version":%d,"sha256":"%064d"}}`, 1, n, n)
}

// logZone logs text as the first version of the root zone, and builds its bundle.
func (q *verifyArgs) logZone(text string) {
	q.logEntry(merkle.TypeZone, merkle.ZoneKey(), 0, text)
	q.proveSubject(merkle.ZoneKey())
	q.b.Subject.Chain = new(Bytes32)
	q.b.Subject.Last = &q.subject(merkle.ZoneKey()).entries[0]
}

// Helpers that move Alice's passport from fr to de.

const transferSeq = 4

func (q *verifyArgs) move() {
	q.leave()
	q.arrive("de", q.signed(q.arrival(), "safe"))
}

func (q *verifyArgs) leave() {
	q.transfer()
	q.memRegistry.now += 3 * day
	q.closePassport()
}

func (q *verifyArgs) transfer() {
	c := q.draft(registry.Transfer, q.alice, passport([]string{"safe"}))
	c.To = "de"
	q.mustApply("safe", c)
}

func (q *verifyArgs) closePassport() {
	k := recordKey(q.alice)
	q.logEntry(merkle.TypeMoved, k, transferSeq, q.subject(k).entries[transferSeq].JWS)
	q.prove(q.alice)
	q.b.Record.To = "de"
}

func (q *verifyArgs) closing() Closing {
	return Closing{Log: q.b.Log, Seal: q.b.Seal, Policy: *q.b.Policy, Map: q.b.Record.Map}
}

func (q *verifyArgs) arrival() registry.ArrivalContent {
	return registry.ArrivalContent{Sub: q.alice, From: "fr", Seal: registry.DigestOf(q.seal.Root), Iat: q.now.Unix()}
}

// The method arrive logs the passport's arrival in another country, and builds the passport's bundle from that country's log. The
// current bundle serves as the Closing, which is the source registry's proof of the move.
func (q *verifyArgs) arrive(country registry.Country, arrival string) {
	closing := q.closing()
	carried := q.b.Record.Entries

	q.enter(country)
	q.logEntry(merkle.TypeArrived, recordKey(q.alice), transferSeq, arrival)
	q.prove(q.alice)
	q.b.Record.Entries = slices.Concat(carried, q.b.Record.Entries)
	q.b.Record.Closings = []Closing{closing}
}

// The method enter switches to a new registry in another country, and to that registry's trust file.
func (q *verifyArgs) enter(country registry.Country) {
	reg := emptyMemRegistry(q.TB)
	reg.now = q.memRegistry.now
	reg.country = country
	reg.origin = Origin("registry.example", country, 0)

	p := registry.DefaultPolicy(country)
	p.Accreditation = multikeys([]string{"foreign desk"})
	p.Iat = reg.now.Unix()
	reg.setPolicy(p, "foreign desk")

	q.memRegistry = reg
	q.trust = trustAbroad(country)
}

// trustAbroad returns another country's trust file, which lists fr's log as a former log.
func trustAbroad(country registry.Country) string {
	former := logKey(originFR)
	return strings.Replace(trustText, former, logKey(Origin("registry.example", country, 0)), 1) + FormerLogLine(former)
}

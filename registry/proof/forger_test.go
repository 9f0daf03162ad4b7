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

// This file has the steps from which the test vectors are made.

const day registry.Millis = 24 * 3600 * 1000

// verifyArgs holds the inputs of a verifier. It begins with a valid bundle about Alice's passport and its strand, and each case
// tampers with it.
type verifyArgs struct {
	*scene
	b     *Bundle
	trust string
	now   time.Time

	// These are optional.
	text     string         // replaces the JSON of b
	pages    []*Bundle      // before b
	earlier  *Bundle        // what the verifier has proved before
	id       registry.ID    // the requested identifier, if it is not that of b
	admitted []jws.Multikey // the accreditation keys of the root zone
}

func newVerifyArgs(t *testing.T) *verifyArgs {
	s := newScene(t)
	return &verifyArgs{scene: s, b: s.bundle(s.alice, 0, s.strand), trust: trustText, now: s.clock()}
}

func unusedID(n int) registry.ID { return registry.NewID("fr", registry.OpIDOf([32]byte{1, byte(n)})) }

func recordKey(id registry.ID) merkle.Key { return merkle.RecordKey(string(id)) }

func logKey(origin string) string { return verifierKey(origin, logKeyType, key(origin)) }

// Bundles.

// republish publishes a new seal, and rebuilds the bundle of Alice and the strand under it.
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

// continueHistory makes a bundle with only the entry that follows those of an earlier bundle.
func (q *verifyArgs) continueHistory() {
	q.earlier = q.b
	q.mustApply("safe", q.update())
	q.republish()
	q.b = q.bundle(q.alice, 4)
}

// Signatures.

// resign has the log and a quorum sign another text for the checkpoint.
func (q *verifyArgs) resign(textOf func(*log.Checkpoint) string) {
	root := q.log.Root()
	text := textOf(&log.Checkpoint{Origin: q.origin, Size: uint64(q.log.Size()), Hash: root[:]})
	signed, err := signNote(text, q.origin,
		cosigner{name: "witness.example/1", at: q.now}, cosigner{name: "auditor.example/1", at: q.now})
	check(q, err)
	q.b.Log = q.logProof(q.log.Size()-1, []byte(signed))
}

// signatureLineOf returns the first line of a note that has this signer's signature.
func signatureLineOf(text, signer string) string {
	line := text[strings.Index(text, "— "+signer+" "):]
	return line[:strings.Index(line, "\n")+1]
}

// padSignatures adds signatures of an unknown key, until the checkpoint has so many.
func (q *verifyArgs) padSignatures(total int) {
	missing := total - strings.Count(q.b.Log, "— ")
	q.b.Log += strings.Repeat("— unknown.example AAAAAAAA\n", missing)
}

// cosignEarly has both witnesses cosign five minutes and so many milliseconds before the seal.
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
	const keyHashAndTime = 16 // characters of base64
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

// Policies.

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

// replaceFirstPolicy makes text the only policy in the map, and proves it beside an absent record.
func (q *verifyArgs) replaceFirstPolicy(text string) {
	delete(q.subjects, merkle.PolicyKey("fr"))
	q.logPolicy(q.policy, text)
	q.prove(unusedID(0))
}

// beginLogWithPolicy proves the vault under a first policy that is later than its status, and lacks the key that signed that.
func (q *verifyArgs) beginLogWithPolicy(version uint64) {
	p := q.nextPolicy("new desk")
	p.Version = version
	q.replaceFirstPolicy(q.signed(&p, "new desk"))
	q.prove(q.vault)
}

// takeOver logs the policy of a successor, which the trust file names from this epoch on. The seals have the epoch 1.
func (q *verifyArgs) takeOver(epoch int) {
	q.trust += SuccessorLine(fmt.Sprint(originFR, "/", epoch), key("successor").Multikey())
	q.setPolicy(q.nextPolicy("successor"), "successor")
	q.republish()
}

// Operations.

func (q *verifyArgs) update() registry.Content {
	return q.draft(registry.Update, q.alice, passport([]string{"safe"}))
}

// recovery undoes Alice's last operation.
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

// forge logs an operation without any checks, and proves its record.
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

// Statements.

func (q *verifyArgs) status(status registry.OrgStatus) registry.StatusContent {
	return registry.StatusContent{Sub: q.vault, Head: q.vault.Create(), Status: status, Epoch: 1, Iat: q.clock().Unix()}
}

// logStatus logs text as an accreditation of the vault, and proves the vault.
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

// logZone logs text as the first version of the root zone, and proves it.
func (q *verifyArgs) logZone(text string) {
	q.logEntry(merkle.TypeZone, merkle.ZoneKey(), 0, text)
	q.proveSubject(merkle.ZoneKey())
	q.b.Subject.Chain = new(Bytes32)
	q.b.Subject.Last = &q.subject(merkle.ZoneKey()).entries[0]
}

// Moves. Alice moves from fr to de.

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

// arrive takes the present bundle as the closing, logs the arrival in another country, and proves the passport there.
func (q *verifyArgs) arrive(country registry.Country, arrival string) {
	closing := q.closing()
	carried := q.b.Record.Entries

	q.enter(country)
	q.logEntry(merkle.TypeArrived, recordKey(q.alice), transferSeq, arrival)
	q.prove(q.alice)
	q.b.Record.Entries = slices.Concat(carried, q.b.Record.Entries)
	q.b.Record.Closings = []Closing{closing}
}

// enter continues with the new registry of another country, and with its trust file.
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

// trustAbroad returns the trust file of another country, with the log of fr as a former log.
func trustAbroad(country registry.Country) string {
	former := logKey(originFR)
	return strings.Replace(trustText, former, logKey(Origin("registry.example", country, 0)), 1) + FormerLogLine(former)
}

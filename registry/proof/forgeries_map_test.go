package proof

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
)

// mapForgeries hold map proofs that each violate exactly one condition of step 9 in FORMAT.md.
var mapForgeries = map[string]forgery{
	"an absence from the proof of another subject": {9, func(q *verifyArgs) {
		q.claimAbsence(recordKey(q.vault))
	}, "the path diverges at bit"},
	"an absence from the subject's own proof": {9, func(q *verifyArgs) {
		q.claimAbsence(recordKey(q.alice))
	}, "it shows that the item is in the map"},
	"an absence from another map": {9, func(q *verifyArgs) {
		q.claimAbsence(recordKey(q.vault))
		const withoutPath = 1 + 2*sha256.Size
		q.b.Record.Map = q.b.Record.Map[:withoutPath]
	}, "does not match the expected root hash"},
	"an absence from an empty map": {9, func(q *verifyArgs) {
		q.claimAbsence(recordKey(q.vault))
		q.b.Record.Map = Bytes{formEmpty}
	}, "the registry's map is not empty"},
	"a map proof of an unknown form": {9, func(q *verifyArgs) {
		q.prove(unusedID(0))
		q.b.Record.Map[0] = formAbsent + 1
	}, "does not fit its type code 3"},
	"a map proof with a byte too many": {9, func(q *verifyArgs) {
		q.b.Record.Map = slices.Concat(q.b.Record.Map, []byte{0})
	}, "expected a multiple of 33"},
	"a count of 0": {9, func(q *verifyArgs) {
		q.proveInForgedMap(merkle.Opening{})
	}, "an item that has no log entries"},
	"a hash of zeros in a path": {9, func(q *verifyArgs) {
		q.proveInForgedMap(erasedOpening, pathStep{bit: 3})
	}, "the sibling hash at bit 3 of its path is empty"},
	"a path with an added step of zeros": {9, func(q *verifyArgs) { // fools a verifier that skips the empty half of a node
		q.b.Record.Map = slices.Concat(q.b.Record.Map, []byte{255}, make([]byte, sha256.Size))
	}, "the sibling hash at bit 255 of its path is empty"},
	"a map whose bits fall": {9, func(q *verifyArgs) {
		q.proveInForgedMap(erasedOpening, pathStep{5, merkle.Hash{1}}, pathStep{3, merkle.Hash{2}})
	}, "expected ascending bits"},
	"a map with one bit twice": {9, func(q *verifyArgs) {
		q.proveInForgedMap(erasedOpening, pathStep{3, merkle.Hash{1}}, pathStep{3, merkle.Hash{2}})
	}, "expected ascending bits"},
}

// The kinds of map proof, as encoded in the proof's first byte.
const (
	formEmpty   = 0
	formPresent = 1
	formAbsent  = 2
)

// claimAbsence turns another subject's genuine map proof into a proof that Alice's passport is absent. This attack needs no key.
func (q *verifyArgs) claimAbsence(other merkle.Key) {
	q.prove(q.alice)
	opening := q.subject(other).opening
	path := q.mapProof(other)[1+len(openingBytes(opening)):]
	value := opening.ValueHash()

	q.b.Record.Entries = nil
	q.b.Record.Map = slices.Concat([]byte{formAbsent}, other[:], value[:], path)
}

// erasedOpening is a valid opening for an erased passport, so a bundle that proves it needs no entries.
var erasedOpening = merkle.Opening{Count: 3, Status: merkle.Erased, Chain: merkle.Hash{1}}

func openingBytes(o merkle.Opening) []byte {
	return slices.Concat(binary.BigEndian.AppendUint64(nil, o.Count), []byte{byte(o.Status)}, o.Chain[:])
}

type pathStep struct {
	bit   byte
	aside merkle.Hash
}

// proveInForgedMap forges a map in which Alice's passport has the given path and the opening o. It seals the root of that map,
// and builds the bundle.
func (q *verifyArgs) proveInForgedMap(o merkle.Opening, path ...pathStep) {
	k := recordKey(q.alice)
	value := o.ValueHash()
	hash := sha256.Sum256(slices.Concat([]byte{2}, k[:], value[:]))
	for _, step := range slices.Backward(path) {
		halves := slices.Concat(hash[:], step.aside[:])
		if onRight := k[step.bit/8]&(0x80>>(step.bit%8)) != 0; onRight {
			halves = slices.Concat(step.aside[:], hash[:])
		}
		hash = sha256.Sum256(slices.Concat([]byte{3, 0, step.bit}, halves))
	}
	q.publishRoot(hash)

	proof := append([]byte{formPresent}, openingBytes(o)...)
	for _, step := range path {
		proof = slices.Concat(proof, []byte{step.bit}, step.aside[:])
	}
	q.b = &Bundle{V: 1, Log: q.proof, Seal: q.seal, Record: &History{ID: q.alice, Map: proof}}
	q.now = q.clock()
}

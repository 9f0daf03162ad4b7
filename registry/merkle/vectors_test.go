package merkle

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write testdata/vectors.json")

const vectorsFile = "testdata/vectors.json"

// hexBytes is encoded in JSON as a hexadecimal string.
type hexBytes []byte

func (h hexBytes) MarshalText() ([]byte, error) { return []byte(hex.EncodeToString(h)), nil }
func (h *hexBytes) UnmarshalText(b []byte) (err error) {
	*h, err = hex.DecodeString(string(b))
	return err
}

// vectors is the content of testdata/vectors.json. The package comment specifies the formats.
type vectors struct {
	About    string          `json:"about"`
	Subjects []subjectVector `json:"subjects"`
	Leaves   []leafVector    `json:"leaves"`    // the leaves of an example log
	BadLeaf  []badVector     `json:"badLeaves"` // invalid leaf encodings
	Log      []logVector     `json:"log"`       // the example log at each of its sizes
	Openings []openingVector `json:"openings"`
	Maps     []mapVector     `json:"maps"`
	NoMaps   []mapVector     `json:"noMaps"` // roots of malformed trees, with proofs that must be rejected
}

type subjectVector struct {
	Of   string   `json:"of"`
	From []string `json:"from"`
	Key  hexBytes `json:"key"`
}

type leafVector struct {
	Type       LeafType `json:"type"`
	Subject    hexBytes `json:"subject"`
	Seq        uint64   `json:"seq"`
	Time       int64    `json:"time"`
	Commitment hexBytes `json:"commitment"`
	Leaf       hexBytes `json:"leaf"`
	Hash       hexBytes `json:"hash"`
}

type badVector struct {
	Why   string   `json:"why"`
	Bytes hexBytes `json:"bytes"`
}

type logVector struct {
	Size             int64      `json:"size"`
	Root             hexBytes   `json:"root"`
	Leaf0            []hexBytes `json:"leaf0"`  // inclusion proof for leaf 0
	ConsistencyProof []hexBytes `json:"growth"` // consistency proof from size 1
}

type openingVector struct {
	Key    hexBytes      `json:"key"` // the subject's key
	Count  uint64        `json:"count"`
	Status SubjectStatus `json:"standing"`
	Chain  hexBytes      `json:"chain"`
	Value  hexBytes      `json:"value"`
}

type mapVector struct {
	Note     string          `json:"note"`
	Openings []openingVector `json:"openings,omitempty"`
	Root     hexBytes        `json:"root"`
	Proofs   []proofVector   `json:"proofs,omitempty"`
	Refused  []proofVector   `json:"refused,omitempty"`
}

type proofVector struct {
	Note  string   `json:"note"`
	Key   hexBytes `json:"key"`
	Proof hexBytes `json:"proof"`
}

const (
	examplePassport   = "did:dcann:fr:bciqgtx7wlmessfxvwna5f33y6k6pry47vn3easchjntadmn6vgaw7za"
	exampleDisclosure = "WyJBQUFBQUFBQUFBQUFBQUFBQUFBQUFBIix7fV0"
)

// exampleLeaves returns the log of a small registry. Its first four leaves are the example in the package comment.
func exampleLeaves(tb testing.TB) []Leaf {
	tb.Helper()
	passport := RecordKey(examplePassport)
	strand := StrandKey(examplePassport, exampleDisclosure)
	organisation := RecordKey(strings.Replace(examplePassport, "bciqg", "bciqa", 1))
	policy := PolicyKey("fr")

	const start = 1795000000000
	var leaves []Leaf
	add := func(t LeafType, k Key, seq uint64) {
		n := len(leaves)
		l, err := NewLeaf(t, k, seq, start+int64(n), sum([]byte(fmt.Sprint("signed object ", n))))
		if err != nil {
			tb.Fatal(err)
		}
		leaves = append(leaves, l)
	}

	seal := func() {
		l, err := NewSeal(referenceRoot(openings(leaves)), 7, start+int64(len(leaves)))
		if err != nil {
			tb.Fatal(err)
		}
		leaves = append(leaves, l)
	}

	add(TypeCreate, passport, 0)
	add(TypeAccepted, strand, 0)
	add(TypeUpdate, passport, 1)
	seal()
	add(TypeCreate, organisation, 0)
	add(TypeActive, organisation, 0)
	add(TypePolicy, policy, 1)
	add(TypeZone, ZoneKey(), 4)
	add(TypeCredentialRevoked, CredentialKey(examplePassport, "gym"), 2)
	add(TypeUpdate, organisation, 1)
	add(TypePending, organisation, 1)
	add(TypeWithdrawn, strand, 1)
	add(TypeDeactivate, passport, 2)
	add(TypeErase, passport, 3)
	seal()
	return leaves
}

// The function openings returns the opening of each subject after these leaves.
func openings(leaves []Leaf) map[Key]Opening {
	contents := map[Key]Opening{}
	for _, l := range leaves {
		if l.Type() != TypeSeal {
			contents[l.Subject()] = contents[l.Subject()].AfterLeaf(l)
		}
	}
	return contents
}

// TestVectors compares testdata with what this package computes. TestJavaScriptUnitTestsPass in scripts/e2e/javascript checks the
// same file with another implementation.
func TestVectors(t *testing.T) {
	t.Parallel()
	got, err := json.MarshalIndent(makeVectors(t), "", " ")
	if err != nil {
		t.Fatal(err)
	}
	got = append(got, '\n')
	if *update {
		if err := os.WriteFile(vectorsFile, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(vectorsFile)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s is not what this package computes. If its format was meant to change: go test ./registry/merkle -run TestVectors -update",
			vectorsFile)
	}
}

// makeVectors computes the contents of testdata/vectors.json.
func makeVectors(t *testing.T) vectors {
	v := vectors{About: "Examples for the package comment of registry/merkle. Made by go test ./registry/merkle -run TestVectors -update"}
	strand := StrandKey(examplePassport, exampleDisclosure)
	zone := ZoneKey()
	record := RecordKey(examplePassport)
	credential := CredentialKey(examplePassport, "gym")
	policy := PolicyKey("fr")

	v.Subjects = []subjectVector{
		{"record", []string{examplePassport}, record[:]},
		{"strand", []string{examplePassport, exampleDisclosure}, strand[:]},
		{"credential", []string{examplePassport, "gym"}, credential[:]},
		{"policy", []string{"fr"}, policy[:]},
		{"zone", []string{}, zone[:]},
	}

	leaves := exampleLeaves(t)
	for _, l := range leaves {
		subject := l.Subject()
		commitment := l.Commitment()
		hash := l.Hash()
		v.Leaves = append(v.Leaves, leafVector{l.Type(), subject[:], l.Seq(), l.Time(), commitment[:], l.Bytes(), hash[:]})
	}

	for _, bad := range badLeaves(leaves[0], leaves[3]) {
		v.BadLeaf = append(v.BadLeaf, badVector{bad.why, bad.leaf})
	}

	v.Log = logVectors(t, leaves)
	v.Openings = openingVectors(openings(leaves))
	v.Maps = mapVectors(t, leaves)
	for _, m := range malformedTrees() {
		v.NoMaps = append(v.NoMaps, mapVector{Note: m.why, Root: m.root[:], Refused: []proofVector{{m.why, m.key[:], m.proof}}})
	}
	return v
}

// logVectors appends the leaves one at a time, and returns the root and two proofs for each size of the log.
func logVectors(t *testing.T, leaves []Leaf) (all []logVector) {
	tiles, l := tileStore{}, Log{}
	for size := int64(0); ; size++ {
		root := l.Root()
		v := logVector{Size: size, Root: root[:]}
		if size > 0 {
			leaf, err := l.ProveInclusion(0, tiles)
			consistencyProof, err2 := l.ProveConsistency(1, tiles)
			if err != nil || err2 != nil {
				t.Fatalf("ProveLeaf: %v, ProveConsistency: %v", err, err2)
			}
			v.Leaf0, v.ConsistencyProof = hexOf(leaf), hexOf(consistencyProof)
		}

		all = append(all, v)
		if size == int64(len(leaves)) {
			return all
		}

		var segments []TileSegment
		l, segments = l.Append(leaves[size])
		tiles.add(segments)
	}
}

func hexOf(hashes []Hash) []hexBytes {
	all := make([]hexBytes, len(hashes))
	for i, h := range hashes {
		all[i] = h[:]
	}
	return all
}

func openingVectors(contents map[Key]Opening) []openingVector {
	all := []openingVector{}
	for _, c := range changesOf(contents) {
		value := c.Opening.ValueHash()
		all = append(all, openingVector{c.Key[:], c.Opening.Count, c.Opening.Status, c.Opening.Chain[:], value[:]})
	}
	return all
}

// mapVectors returns five maps, each with valid proofs of presence and absence, and with forgeries of these proofs.
func mapVectors(t *testing.T, leaves []Leaf) (all []mapVector) {
	near := map[Key]Opening{}
	for i := range 40 { // keys that share many bits
		k := Key{0: byte(i % 3 << 6), 15: byte(i % 5), 31: byte(i)}
		near[k] = Opening{uint64(i + 1), Active, Hash(k)}
	}

	for _, m := range []struct {
		note     string
		contents map[Key]Opening
	}{
		{"nothing", nil},
		{"one subject", openings(leaves[:1])},
		{"the first three leaves", openings(leaves[:3])},
		{"all leaves", openings(leaves)},
		{"keys that share many bits", near},
	} {
		changes := changesOf(m.contents)
		store := newMemStore(3)
		made, err := Map{}.Update(1, changes, store.cursor(), store.save)
		if err != nil {
			t.Fatal(err)
		}
		store.write(1, changes)
		root := made.Root()

		v := mapVector{
			Note:     m.note,
			Openings: openingVectors(m.contents),
			Root:     root[:],
			Proofs:   []proofVector{},
			Refused:  []proofVector{},
		}

		prove := func(note string, k Key) {
			proof, err := made.Prove(k, store.cursor())
			if err != nil {
				t.Fatal(err)
			}
			v.Proofs = append(v.Proofs, proofVector{note, k[:], proof})

			for _, bad := range forgeProofs(proof, k) {
				if bad.why == "too long" && m.note != "one subject" {
					continue // one map is enough to illustrate the "too long" forgeries
				}
				v.Refused = append(v.Refused, proofVector{bad.why, bad.key[:], bad.proof})
			}
		}

		for _, c := range changes[:min(len(changes), 2)] {
			prove("present", c.Key)
		}

		prove("absent", RecordKey("nobody"))
		prove("absent", Key{15: 9})
		all = append(all, v)
	}
	return all
}

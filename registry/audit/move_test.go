package audit_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

// An auditor sees only a log's leaves. Their types, sequence numbers and times must be enough to detect an invalid move of a
// passport between countries.
func TestAuditRejectsInvalidMoveBetweenCountries(t *testing.T) {
	t.Parallel()
	const valid = "<nil>" // how a nil error is printed
	types := map[byte]merkle.LeafType{
		'c': merkle.TypeCreate,
		'u': merkle.TypeUpdate,
		'r': merkle.TypeRecover,
		'd': merkle.TypeDeactivate,
		't': merkle.TypeTransfer,
		'm': merkle.TypeMoved,
		'a': merkle.TypeArrived,
		'p': merkle.TypePending,
	}

	// Each word describes a leaf: a letter for its type, then its sequence number. A "+" means that the recovery window passes
	// before the leaf.
	cases := map[string]string{
		"c0 t1 r2 t3 m3+ a7 u8": valid,
		"a4 t5 m5+":             valid,
		"c0 t1 u2":              "follows a transfer",
		"c0 t1 m1":              "final only after",
		"c0 t1 r2 m2+":          "without a transfer",
		"c0 t1 m2+":             "sequence number 2",
		"c0 t1 m1+ r2":          "is not in this registry",
		"c0 t1 m1+ a1":          "transfer operation in the old country",
		"a0":                    "transfer operation in the old country",
		"m1":                    "is not in this registry",
		"a1 a2":                 "here already",
		"c0 p0 t1":              "transfers an organisation",
		"c0 d1 t2":              "follows a deactivation",
	}

	for history, want := range cases {
		var leaves []merkle.Leaf
		var now int64
		for word := range strings.FieldsSeq(history) {
			now++
			if strings.HasSuffix(word, "+") {
				now += registry.DefaultRecoveryWindow.Milliseconds()
			}
			seq := uint64(word[1] - '0')
			leaf := rogue.Must(merkle.NewLeaf(types[word[0]], merkle.Key{1}, seq, now, [32]byte{1}))
			leaves = append(leaves, leaf)
		}

		if err := audit.NewReplay("registry.example/fr").Add(leaves...); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", history, err, want)
		}
	}
}

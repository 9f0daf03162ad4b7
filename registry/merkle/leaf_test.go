package merkle

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// ParseLeaf and NewLeaf reject invalid leaves. badLeaves corrupts an ordinary leaf and a seal (leaves[3]).
func TestMalformedLeafIsRefused(t *testing.T) {
	t.Parallel()
	leaves := exampleLeaves(t)
	for _, bad := range badLeaves(leaves[0], leaves[3]) {
		_, err := ParseLeaf(bad.leaf)
		wantKind(t, err, Invalid)
		if err != nil && !strings.Contains(err.Error(), bad.why) {
			t.Errorf("%x: got %q, want a message with %q", bad.leaf, err, bad.why)
		}
	}

	// The types 0 and 9 do not exist, and a seal is made with NewSeal.
	for _, typ := range []LeafType{0, TypeSeal, 9} {
		_, err := NewLeaf(typ, Key{}, 0, 0, [32]byte{})
		wantKind(t, err, Invalid)
	}

	_, err := NewLeaf(TypeCreate, Key{}, 0, -1, [32]byte{}) // a negative time
	wantKind(t, err, Invalid)
}

// An opening summarises the leaves of a subject. Each case lists the types of the leaves, and the resulting status.
func TestStatusIsDerivedFromLeafTypes(t *testing.T) {
	t.Parallel()
	cases := []struct {
		types []LeafType
		want  SubjectStatus
	}{
		{nil, 0},
		{[]LeafType{TypeCreate}, Active},
		{[]LeafType{TypeCreate, TypeDeactivate}, Deactivated},
		{[]LeafType{TypeCreate, TypeDeactivate, TypeRecover}, Active},
		{[]LeafType{TypeCreate, TypeDeactivate, TypeErase}, Erased},
		{[]LeafType{TypeCreate, TypeTransfer}, Active},
		{[]LeafType{TypeCreate, TypeTransfer, TypeMoved}, Moved},
		{[]LeafType{TypeCreate, TypeTransfer, TypeMoved, TypeArrived}, Active},
		// An organisation's status combines its accreditation with the status of its record.
		{[]LeafType{TypeCreate, TypeActive}, OrgActive | Active},
		{[]LeafType{TypeCreate, TypeActive, TypeUpdate, TypePending}, OrgPending | Active},
		{[]LeafType{TypeCreate, TypeActive, TypeSuspended}, OrgSuspended | Active},
		{[]LeafType{TypeCreate, TypeActive, TypeRevoked, TypeDeactivate}, OrgRevoked | Deactivated},
		// For subjects other than records, the status is the last leaf's type number.
		{[]LeafType{TypeAccepted, TypeWithdrawn}, 33},
		{[]LeafType{TypeCredentialValid, TypeCredentialRevoked}, 50},
		{[]LeafType{TypePolicy}, 64},
		{[]LeafType{TypeZone}, 65},
	}

	for _, c := range cases {
		var o Opening
		for i, typ := range c.types {
			l, err := NewLeaf(typ, Key{1}, uint64(i), 0, [32]byte{})
			if err != nil {
				t.Fatal(err)
			}
			o = o.AfterLeaf(l)
		}

		if o.Status != c.want || o.Count != uint64(len(c.types)) {
			t.Errorf("%v: status %#x, count %d, want %#x", c.types, o.Status, o.Count, c.want)
		}
	}
}

// A row keeps an older opening only while the map at one of the kept log sizes needs that opening.
func TestUnneededRowVersionsAreDropped(t *testing.T) {
	t.Parallel()
	opening := func(n uint64) Opening { return Opening{Count: n, Status: Active} }

	// WithOpening takes the log size of the new version, its opening, and the older sizes that must stay readable.
	row := Row(nil).WithOpening(10, opening(1))
	row = row.WithOpening(20, opening(2), 15, 19)
	row = row.WithOpening(30, opening(3), 15, 25)

	for size, want := range map[int64]uint64{9: 0, 15: 1, 25: 2, 30: 3, 99: 3} {
		if got := row.OpeningAt(size).Count; got != want {
			t.Errorf("at size %d: count %d, want %d", size, got, want)
		}
	}

	if got := (Row{}).WithOpening(10, opening(1)).WithOpening(20, opening(2), 19).OpeningAt(19).Count; got != 1 {
		t.Errorf("just before the second version: count %d, want 1", got)
	}

	// Sizes 30 and 35 both read the third version, so the first two are dropped.
	row = row.WithOpening(40, opening(4), 30, 35)
	if len(row) != 2*versionSize || row.OpeningAt(35).Count != 3 {
		t.Errorf("%d bytes, count %d at 35, want two versions", len(row), row.OpeningAt(35).Count)
	}

	// No older size must stay readable, so only the new version remains.
	row = row.WithOpening(50, opening(5))
	if len(row) != versionSize {
		t.Errorf("%d bytes, want one version", len(row))
	}
}

// The test recomputes the two example tables in the package comment, and checks that doc.go contains them exactly.
func TestPackageCommentExampleIsCorrect(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	leaves := exampleLeaves(t)[:4]
	log, _ := Log{}.Append(leaves...)

	var b strings.Builder
	line := func(format string, args ...any) {
		b.WriteString("//\t" + strings.TrimRight(fmt.Sprintf(format, args...), " ") + "\n")
	}

	short := func(h [32]byte) string { return fmt.Sprintf("%x…", h[:4]) }
	line("leaf  type  subject    seq  hash")
	for i, l := range leaves {
		note := ""
		if l.Type() == TypeSeal {
			note = "  a seal: root of the map, and epoch"
		}
		line("%-4d  %-4d  %s  %-3d  %s%s", i, l.Type(), short(l.Subject()), l.Seq(), short(l.Hash()), note)
	}

	line("root of the log            %s", short(log.Root()))
	b.WriteString("//\n")
	line("subject    count  status    chain      value      leaf node")
	contents := openings(leaves[:3])

	for _, c := range changesOf(contents) {
		s := subjectOf(c.Key, c.Opening)
		line("%s  %-5d  %-8d  %s  %s  %s", short(c.Key), c.Opening.Count, c.Opening.Status, short(c.Opening.Chain),
			short(c.Opening.ValueHash()), short(s.leaf))
	}

	line("root of the map, an inner node at bit %d        %s",
		differ(&changesOf(contents)[0].Key, &changesOf(contents)[1].Key), short(referenceRoot(contents)))
	if !strings.Contains(string(doc), "//\n"+b.String()+"//\n") {
		t.Errorf("doc.go does not have this example:\n%s", b.String())
	}
}

package board

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

var now = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

func keyOf(name string) jws.PrivateKey { return testkit.SeededKey(testkit.KeySeed(name)) }

func boardOf(threshold int, members string) *Board {
	b := &Board{Members: map[string]jws.Multikey{}, Threshold: threshold, Online: keyOf("online").Public().Multikey()}
	for name := range strings.FieldsSeq(members) {
		b.Members[name] = keyOf(name).Public().Multikey()
	}
	return b
}

func TestInvalidBoardIsRejected(t *testing.T) {
	for name, test := range map[string]struct {
		board       *Board
		testNetwork bool
		want        string // substring of the expected error
	}{
		"a majority":               {board: boardOf(2, "a b c")},
		"half":                     {board: boardOf(2, "a b c d"), want: "threshold"},
		"all":                      {board: boardOf(3, "a b c"), want: "threshold"},
		"all, in a test network":   {board: boardOf(3, "a b c"), testNetwork: true},
		"more than all":            {board: boardOf(4, "a b c"), testNetwork: true, want: "threshold"},
		"an invalid name":          {board: boardOf(2, "a b C"), want: "expected a name"},
		"a member's key is online": {board: boardOf(2, "a b online"), want: "the same key"},
	} {
		err := test.board.check(test.testNetwork)
		if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want the error %q", name, err, test.want)
		}
	}
}

func sign(t *testing.T, p *Proposal, base *federation.Zone, members string) {
	t.Helper()
	for name := range strings.FieldsSeq(members) {
		if err := p.Sign(base, keyOf(name), now); err != nil {
			t.Fatal(err)
		}
	}
}

// publishedZone returns a zone in which two of a, b and c must sign.
func publishedZone(t *testing.T) *federation.Zone {
	p := NewProposal(nil, now)
	p.Countries.Test = true
	p.Board = boardOf(2, "a b c")
	sign(t, p, nil, "a b")

	dir := federation.Dir(t.TempDir())
	if err := PublishProposal(dir, p, keyOf("online"), now); err != nil {
		t.Fatal(err)
	}
	zone, err := OpenPublishedZone(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	return zone
}

func TestProposalReportsWhoMustStillSign(t *testing.T) {
	base := publishedZone(t)
	for name, test := range map[string]struct {
		board   *Board
		signers string
		edited  bool // edit the proposal after signing it
		want    string
	}{
		"enough":             {signers: "a c"},
		"one member twice":   {signers: "a a", want: "1 more of the board must sign: b, c"},
		"edited":             {signers: "a c", edited: true, want: "2 more of the board must sign: a, b, c"},
		"a renewal":          {board: boardOf(2, "a b c"), signers: "a", want: "1 more of the board must sign: b, c"},
		"only the old board": {board: boardOf(2, "c d e"), signers: "b c", want: "1 more of the new board must sign: d, e"},
		"only the new board": {board: boardOf(2, "c d e"), signers: "c d", want: "1 more of the board must sign: a, b"},
		"both boards":        {board: boardOf(2, "c d e"), signers: "b c d"},
		"a higher threshold": {board: boardOf(3, "a b c"), signers: "a b", want: "1 more of the new board must sign: c"},
	} {
		p := NewProposal(base, now)
		p.Board = test.board
		sign(t, p, base, test.signers)
		if test.edited {
			p.Expires = p.Expires.Add(-time.Hour)
		}

		if got := strings.Join(p.MissingSignatures(base), "; "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestSignRejectsNonMemberAndInvalidProposal(t *testing.T) {
	const year = federation.BoardValidity
	base := publishedZone(t)
	for name, test := range map[string]struct {
		signer           string
		version          int64
		proposed, signed time.Duration // the time from the zone's publication to the proposal, and to the signing
		want             registry.Kind
	}{
		"the online key":       {signer: "online", version: 2, want: registry.Forbidden},
		"a published version":  {signer: "a", version: 1, want: registry.Conflict},
		"a skipped version":    {signer: "a", version: 3, want: registry.Conflict},
		"an old proposal":      {signer: "a", version: 2, signed: year/2 + time.Second, want: registry.Invalid},
		"a fast clock":         {signer: "a", version: 2, proposed: 2 * time.Hour, want: registry.Invalid},
		"an expired root file": {signer: "a", version: 2, proposed: year, signed: year, want: registry.Invalid},
	} {
		p := NewProposal(base, now.Add(test.proposed))
		p.Version = test.version
		if err := p.Sign(base, keyOf(test.signer), now.Add(test.signed)); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

package proof_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/proof"
)

// Both trust files have a witness named "a", but with different keys. Another witness has the same key in both files, but is
// named "b" in one and "shared" in the other.
func TestCombinedTrustNeedsBothQuorums(t *testing.T) {
	key := func(name string) string {
		_, public, _ := note.GenerateKey(rand.Reader, name)
		return public
	}
	witness := func(name string) string { return rogue.Must(formats.VKeyToCosignatureV1(key(name))) }
	parse := func(format string, keys ...any) *proof.Trust {
		return rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "log "+key("registry.example/xz")+"\n"+format, keys...)))
	}

	shared := witness("shared.example")
	own := parse("witness a %s\nwitness b %s\ngroup g any a b\nquorum g\n", witness("own.example"), shared)
	zone := parse("witness a %s\nwitness shared %s\ngroup g all a shared\nquorum g\n", witness("zone.example"), shared)
	both := own.WithWitnessesOf(zone)

	if got := len(both.Witnesses("")); got != 3 || len(own.Witnesses("")) != 2 {
		t.Errorf("got %d witnesses, want 3, and the first file unchanged", got)
	}
	for names, want := range map[string]bool{"b,a (2)": true, "a,b,a (2)": true, "a,b": false, "a,a (2)": false} {
		signed := map[string]bool{}
		for name := range strings.SplitSeq(names, ",") {
			signed[name] = true
		}
		if got := both.IsQuorum(signed); got != want {
			t.Errorf("%s are a quorum: got %t, want %t", names, got, want)
		}
	}

	onlyOwn, onlyZone := map[string]bool{"a": true}, map[string]bool{"a (2)": true}
	if !both.IsFirstQuorum(onlyOwn) || both.IsFirstQuorum(onlyZone) {
		t.Error("the first quorum is not that of the first file")
	}
	if parse("quorum none\n").WithWitnessesOf(zone).IsFirstQuorum(nil) {
		t.Error("a first file without a quorum has replaced the quorum of the second")
	}
}

package verifycmd

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/proof"
)

func newLogKey(origin string) string {
	return rogue.Must(proof.VerifierKey(origin, testkit.Key().Public()))
}

func TestTrustFileUpdatePreservesLogsOfOtherCountries(t *testing.T) {
	other := "log " + newLogKey("b.example/xb") + "\n"
	old := "# ours\nlog " + newLogKey("a.example/xa") + " https://a.example\n" + other + "log " + newLogKey("a.example/xa") + "\nquorum none"
	key := newLogKey("a.example/xa/7")

	want := "# ours\nlog " + key + " https://a.example\n" + other + "quorum none\n"
	if got, err := replaceLogs(old, []string{key}); got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestNodeCannotInjectLineIntoTrustFile(t *testing.T) {
	key := newLogKey("a.example/xa")
	want := "log " + key + "\nquorum none\n"
	if got, err := firstTrust([]string{key}, "log "+newLogKey("b.example/xb")+"\nquorum none\n"); got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

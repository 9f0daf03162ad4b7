package verifycmd

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestTrustFileIsRejectedIfQuorumIsTooWeak(t *testing.T) {
	logKey := newLogKey("a.example/xa")
	logLine := "log " + logKey + "\n"

	// In the rows, A, B and C stand for the witnesses' keys.
	var keys []string
	var signers []note.Signer
	for _, name := range []string{"A", "B", "C"} {
		private, public, err := note.GenerateKey(rand.Reader, strings.ToLower(name)+".witness.example")
		if err != nil {
			t.Fatal(err)
		}
		keys = append(keys, name, rogue.Must(formats.VKeyToCosignatureV1(public)))
		signers = append(signers, rogue.Must(formats.NewSignerForCosignatureV1(private)))
	}
	expand := strings.NewReplacer(append(keys, ";", "\n")...).Replace

	otherCountry := "log " + newLogKey("b.example/xb") + "\n"
	sameCountry := "log " + newLogKey("a.example/xa") + "\n"

	body := &note.Note{Text: "a.example/xa\n1\n" + strings.Repeat("A", 43) + "=\n"}
	cosigned := string(rogue.Must(note.Sign(body, signers[0], signers[1])))

	const (
		none  = "quorum none;"
		one   = "witness a A;quorum a;"
		three = "witness a A;witness b B;witness c C;"
		two   = three + "group g 2 a b c;quorum g;"
	)
	for name, test := range map[string]struct {
		own, stated, checkpoint string
		want                    string // if empty, the "own" file must stay unchanged
		moreLogs, notice        string
		err                     error
	}{
		"no witnesses":                 {own: none, stated: ""},
		"the same":                     {own: two, stated: two},
		"other names":                  {own: "witness x C;witness y B;witness z A;group h 2 x y z;quorum h;", stated: two},
		"a higher threshold":           {own: three + "group g all a b c;quorum g;", stated: two},
		"two of the three":             {own: "witness a A;witness c C;group g all a c;quorum g;", stated: two},
		"a first witness was added":    {own: none, stated: one, want: one, notice: noticeWitnessesAdded},
		"two keys of one country":      {moreLogs: sameCountry, own: none, stated: one, want: one, notice: noticeWitnessesAdded},
		"two countries":                {moreLogs: otherCountry, own: none, stated: one, notice: noticeSharedQuorum},
		"two countries, at a replica":  {moreLogs: otherCountry, own: none, checkpoint: cosigned, notice: noticeSharedQuorum},
		"two countries, no witnesses":  {moreLogs: otherCountry, own: none},
		"a replica knows no witness":   {own: one, stated: "", checkpoint: cosigned},
		"more witnesses were added":    {own: one, stated: two, err: errWeakerQuorum},
		"a lower threshold":            {own: three + "group g any a b c;quorum g;", stated: two, err: errWeakerQuorum},
		"a witness was removed":        {own: "witness a A;witness b B;group g any a b;quorum g;", stated: one, err: errWeakerQuorum},
		"witnesses without a quorum":   {own: "witness a A;" + none, stated: one, err: errWeakerQuorum},
		"another key under the name":   {own: "witness a B;quorum a;", stated: one, err: errOtherWitnesses},
		"the voters ask no witness":    {own: one, stated: "", err: errOtherWitnesses},
		"only the checkpoint has some": {own: none, stated: "", checkpoint: cosigned, err: errUnknownWitnesses},
	} {
		log := logDescription{keys: []string{logKey}, witnesses: expand(test.stated), checkpoint: test.checkpoint}
		logLines := logLine + test.moreLogs
		got, notice, err := fitQuorum(logLines+expand(test.own), log)

		want := logLines + expand(test.own)
		if test.want != "" {
			want = logLines + expand(test.want)
		}
		if !errors.Is(err, test.err) || err == nil && (got != want || notice != test.notice) {
			t.Errorf("%s: got %q, notice %q, error %v; want %q, notice %q, error %v", name, got, notice, err, want, test.notice, test.err)
		}
	}
}

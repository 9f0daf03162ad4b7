package proof

import (
	"errors"
	"strings"
	"testing"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
)

// A trust file names logs, witnesses, groups of witnesses, and the quorum that must cosign a checkpoint. Each case is a
// file and a part of the expected error, or "" if the file is valid.
func TestOnlyValidTrustFileIsAccepted(t *testing.T) {
	t.Parallel()
	log := "log " + verifierKey(originFR, logKeyType, key(originFR))
	one := "witness one " + verifierKey("w.example/1", cosignerKeyType, key("1"))
	two := "witness two " + verifierKey("w.example/2", cosignerKeyType, key("2"))

	cases := map[string]struct{ text, wantText string }{
		"tabs, comments and a url":        {"\t # a comment\n\n" + log + "\thttps://registry.example/ \n quorum\tnone", ""},
		"groups of groups":                {log + "\n" + one + "\n" + two + "\ngroup a 1 one\ngroup b all a two\nquorum b", ""},
		"two keys of one log":             {log + "\nlog " + verifierKey(originFR, logKeyType, key("new")) + "\nquorum none", ""},
		"a log after a restore":           {"log " + verifierKey(originFR+"/17", logKeyType, key("x")) + "\nquorum none", ""},
		"a log that is also a former log": {log + "\n#dcann-former-" + log + "\nquorum none", ""},
		"only a former log":               {"#dcann-former-" + log + "\nquorum none", "expected at least one line: log <key>"},
		"a former log without a key":      {log + "\n#dcann-former-log", "line 2: malformed line"},
		"no quorum":                       {log, "expected a line such as: quorum none"},
		"two quorums":                     {log + "\nquorum none\nquorum none", "line 3: malformed or repeated quorum line"},
		"a comment after the quorum":      {log + "\nquorum none # why", `line 2: the comment "# why" must be on a line of its own`},
		"no log":                          {"quorum none", "expected at least one line: log <key>"},
		"a quorum of nobody": {
			log + "\nquorum one\n" + one,
			"line 2: quorum \"one\": expected a witness or group defined on an earlier line",
		},
		"a group of nobody":          {log + "\ngroup g any one\n" + one, "line 2: group g: \"one\""},
		"none in a group":            {log + "\ngroup g any none", "line 2: group g: \"none\""},
		"a witness twice in a group": {log + "\n" + one + "\ngroup g 2 one one", "is a member already, of this group or another"},
		"a witness in two groups": {
			log + "\n" + one + "\ngroup a any one\ngroup b any one",
			"line 4: group b: \"one\" is a member already",
		},
		"too many needed":            {log + "\n" + one + "\ngroup g 2 one", "a number from 1 to 1"},
		"nobody needed":              {log + "\n" + one + "\ngroup g 0 one", "a number from 1 to 1"},
		"a number written otherwise": {log + "\n" + one + "\ngroup g +1 one", "a number from 1 to 1"},
		"a name that is taken": {
			log + "\n" + one + "\n" + strings.Replace(two, "two", "one", 1),
			"line 3: the name \"one\" is taken",
		},
		"a witness called none": {log + "\n" + strings.Replace(one, "one", "none", 1), "the name \"none\" is taken"},
		"one key under two names": {
			log + "\n" + one + "\nwitness two " + verifierKey("w.example/2", cosignerKeyType, key("1")),
			"line 3: the public key",
		},
		"an auditor's key as witness": {
			log + "\n" + one + "\nwitness auditor " + verifierKey("auditor.example/1", logKeyType, key("1")),
			"maybe under another name",
		},
		"a log as its own witness": {
			log + "\nwitness w " + verifierKey("w.example/1", cosignerKeyType, key(originFR)),
			"line 2: the public key",
		},
		"a log twice": {log + "\n" + log, "line 2: the public key"},
		"a log of no country": {
			"log " + verifierKey("registry.example", logKeyType, key("x")),
			"whose second part is the country",
		},
		"a log with a cosigner's key": {"log " + verifierKey(originFR, cosignerKeyType, key("x")), "line 1: log"},
		"a typing error in a log":     {strings.Replace(log, "example", "exemple", 1), "line 1: log"},
		"a typing error in a witness": {
			log + "\n" + strings.Replace(one, "w.example", "v.example", 1),
			"the key is not complete, or has a typing error",
		},
		"another word":      {log + "\nwitnes w", "line 2: the line begins with the unknown keyword \"witnes\""},
		"too few words":     {"log", "line 1: malformed log line, expected: log <key>"},
		"a carriage return": {log + "\r\nquorum none", "line 1: control character"},
		"a large file":      {strings.Repeat("#", MaxTrust+1), "expected at most 65536"},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := ParseTrust([]byte(c.text))
			switch {
			case c.wantText == "" && err != nil:
				t.Errorf("unexpected error: %v", err)
			case c.wantText != "" && err == nil:
				t.Errorf("got no error, want %q", c.wantText)
			case c.wantText != "" && (!errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), c.wantText)):
				t.Errorf("got %v, want invalid with %q", err, c.wantText)
			}
		})
	}
}

func TestCosignatureFromTransparencyDevLibraryIsAccepted(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	_, checkpoint, _ := strings.Cut(s.proof, "\n\n")
	witness, err := formats.NewSignerForCosignatureV1(signerKey("w.example/1", key("1")))
	check(t, err)

	// Add the witness's signature to the checkpoint that the log has signed.
	log, err := note.NewVerifier(verifierKey(originFR, logKeyType, key(originFR)))
	check(t, err)
	n, err := note.Open([]byte(checkpoint), note.VerifierList(log))
	check(t, err)
	signed, err := note.Sign(n, witness)
	check(t, err)

	// Both signatures are recognised: the log's and the witness's.
	trust := trustOf(t, "log "+verifierKey(originFR, logKeyType, key(originFR))+
		"\nwitness w "+verifierKey("w.example/1", cosignerKeyType, key("1"))+"\nquorum w")
	c, err := openCheckpoint(string(signed), trust)
	check(t, err)
	if c.log.country != "fr" || len(c.sigs) != 2 {
		t.Errorf("got %d signatures for country %s, want 2 for fr", len(c.sigs), c.log.country)
	}
}

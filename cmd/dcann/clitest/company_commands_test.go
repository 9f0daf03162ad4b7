package clitest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/apps/coalition"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/companycmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// These tests cover packages under cmd/dcann/internal. They are here because linking a separate test binary for each package
// would take longer than running the tests.
//
// The method commandResult.expect checks an exit code and substrings of the output. A substring that begins with "!" must be
// absent.

// parseAskFlags parses flags, each given as name=value, into a grant.Ask.
func parseAskFlags(t *testing.T, flags ...string) grant.Ask {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	ask := companycmd.AddAccessRequestFlags(f)
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		f.Lookup(name).Changed = true
		if err := program.SetFlag(f.Lookup(name), value); err != nil {
			t.Fatal(err)
		}
	}
	return rogue.Must(ask())
}

// In --link KIND:CLAIMS, a question mark makes a claim optional, even at the very end of the value.
func TestLinkFlagParsesOptionalClaims(t *testing.T) {
	t.Parallel()
	got := parseAskFlags(t, "link= Passport: birthdate?, age_over_18, given_name? ", "link=mobile", "assurance=high").Links
	want := []grant.LinkAsk{{Kind: grant.LinkPassport, Claims: []string{"age_over_18"}, Optional: []string{"birthdate", "given_name"},
		Assurance: grant.AssuranceHigh}, {Kind: grant.LinkMobile, Assurance: grant.AssuranceHigh}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v: expected %+v", got, want)
	}
}

func TestRequestValidatesCurrencyAndParsesDiscount(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{"EUR": "!WARNING", "CHF": "!WARNING", "EUO": "did you mean EUR?"} {
		// The command prints any currency warning first. It then fails on the empty key file, so the test needs no registry.
		runAt(t, "", "request", "--key", privateFile(t, ""), "--redirect-uri", "https://shop.example/", "--link", "mobile",
			"--purpose", "Marketing", "--life", "P1D", "--pay", "5/"+code+"/once", unregisteredID).expect(program.ExitUsage, "empty", want)
	}
	for _, typed := range []string{"15", "15%", "15 %"} {
		if got := parseAskFlags(t, "link=mobile", "discount="+typed).Consideration.Percent; got != 15 {
			t.Errorf("--discount %q gives %d: expected 15", typed, got)
		}
	}
}

func TestAttestFailsUntilAttestorIsAccredited(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	node := rogue.NewNode()
	key := testkit.Key()
	defer node.Close()
	id := r.CreateRecord(&registry.Record{Kind: registry.Organisation, Name: "Telecom", Jurisdiction: rogue.DefaultCountry, Domain: "telecom.example",
		Roles: []registry.Role{registry.RoleAttestor},
		Keys:  []registry.Key{{ID: "sign-1", Key: key.Public().Multikey(), Use: []registry.Use{registry.UseSign}}}})
	attest := func() commandResult {
		node.SetHandler(r.SealAndSnapshot())
		return runAt(t, node.URL, "attest", "--trust", privateFile(t, "log "+r.VerifierKey()+"\nquorum none\n"), "--attestor", string(id),
			"--sign-key", keyFileOf(t, key), "--kind", "mobile", "--claim", "phone_number=+33612345678", string(r.Alice))
	}

	attest().expect(program.ExitRefused, "ask the operator")
	r.SetOrgStatus(id, registry.OrgActive, 1)
	attest().expect(program.ExitOK)
}

// checkSettings runs "dcann config check" on a file that combines the common settings of an organisation's server with the given
// role-specific YAML.
func checkSettings(t *testing.T, role, own string) commandResult {
	text := fmt.Sprintf("%s: %s\nsign-key: %s\ntrust: %s\ndata: %s\n%s", role, unregisteredID, keyFileOf(t, testkit.Key()),
		privateFile(t, "log "+rogue.New().VerifierKey()+" https://registry.example\nquorum none\n"), t.TempDir(), own)
	return runAt(t, "", "config", "check", "--server", role, privateFile(t, text+"\nadmin: off"))
}

// An attestor accepts a dcann key or an RSA key of at least 2048 bits, in a file that only its owner can read.
func TestAttestorRejectsWeakOrExposedClientKey(t *testing.T) {
	t.Parallel()
	rsaKey := func(bits int) string {
		der := rogue.Must(x509.MarshalPKCS8PrivateKey(rogue.Must(rsa.GenerateKey(rand.Reader, bits))))
		return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	}

	strong := rsaKey(2048)
	own := string(rogue.Must(testkit.Key().PEM()))

	for _, c := range []struct {
		text    string
		mode    os.FileMode
		refusal string
	}{
		{strong, 0o600, ""},
		{"\uFEFF" + strings.ReplaceAll(strong, "\n", "\r\n"), 0o600, ""},
		{own, 0o600, ""},
		{rsaKey(1024), 0o600, "expected at least 2048"},
		{strong, 0o644, "others can read it"},
		{own, 0o644, "others can read it"},
		{"a secret\n", 0o600, "key file"},
	} {
		file := privateFile(t, c.text)
		code := program.ExitOK
		rogue.Must(0, os.Chmod(file, c.mode))
		if c.refusal != "" {
			code = program.ExitUsage
		}
		checkSettings(t, "attestor",
			"kind: mobile\noidc-issuer: https://login.example\noidc-client-id: dcann\noidc-client-key: "+file).
			expect(code, c.refusal)
	}
}

// A coalition's questions file has an unknown JSON member. With format version 1, the error reports a typo. With a later version,
// the error suggests an upgrade.
func TestCoalitionRejectsUnknownFieldInQuestionsFile(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"v":1,"edge":[0]}`: `line 1: unknown member "edge"`,
		`{"v":2,"edge":[0]}`: "newer release",
	} {
		checkSettings(t, "coalition", "class: Income\nquestions: "+privateFile(t, text)).expect(program.ExitUsage, want)
	}
}

// runAgainstCoalition runs a subcommand of "dcann coalition" against a fake admin socket, which always sends the given response.
func runAgainstCoalition(t *testing.T, command string, answer any) commandResult {
	dir := testkit.SocketDir(t)
	admin := "unix:" + filepath.Join(dir, "s")
	s := &httptest.Server{Listener: rogue.Must(httpservice.ListenAdmin(admin)),
		Config: &http.Server{Handler: adminrpc.JSONHandler(func(*http.Request) (any, error) { return answer, nil })}}
	s.Start()
	defer s.Close()

	r := runAt(t, "", "coalition", command, "--admin", admin)
	r.stdout = strings.Join(strings.Fields(r.stdout), " ")
	return r
}

func TestCoalitionShowsMemberCountAndLastPoll(t *testing.T) {
	t.Parallel()
	at := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	for want, s := range map[string]coalition.Status{
		"members not known yet":                           {},
		"last poll 2027-01-02T03:04:05Z members 0 in all": {Polled: at},
		"members 5 in all members 2 at " + unregisteredID + ": ok": {Polled: at, Gates: map[registry.ID]coalition.GateStatus{
			registry.ID(unregisteredID): {Members: 2}, registry.NewID("xz", registry.OpIDOf([32]byte{1})): {Members: 3}}},
	} {
		runAgainstCoalition(t, "status", s).expect(program.ExitOK, want)
	}

	// Publishing warns if fewer than 200 members were counted.
	for members, want := range map[int]string{199: "WARNING", 200: "!WARNING"} {
		runAgainstCoalition(t, "publish",
			coalition.TallyResult{Outcomes: map[coalition.GrantOutcome]int{coalition.Counted: members}}).expect(program.ExitOK, want)
	}
}

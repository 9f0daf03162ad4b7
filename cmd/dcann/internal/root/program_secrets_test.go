package root

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// A leak is a running system, one of whose secrets somebody has copied.
type leak struct {
	useOld  func() error // uses the copy, or something that it has signed
	remedy  func()       // as the manual says
	refusal string       // a regular expression for the error of useOld after the remedy
	useNew  func() error // shows that the owner can go on
}

// secrets has a row for each row of the table of keys in docs/reference/security.md.
var secrets = map[string]struct {
	start    func(*testing.T) leak
	realTime bool   // it needs real sockets
	noTest   string // why no program of ours can refuse the old secret
}{
	"a holder's or an organisation's first rotation key": {noTest: "no key outranks it"},
	"the password or key for another service":            {noTest: "that service refuses it"},
	"the credentials of the backups' bucket":             {noTest: "the bucket's server refuses them"},
	"the key of a TLS certificate":                       {noTest: "the certificate's authority revokes it"},

	"a weaker rotation key":                    {start: leakRotationKey},
	"a device's grant and auth keys":           {start: leakDeviceKeys},
	"a provider's signing key":                 {start: leakProviderKey},
	"a company's or a coalition's signing key": {start: leakCompanyKey},
	"an attestor's signing key":                {start: leakAttestorKey},

	"a gate's token secret":                  {start: leakTokenSecret},
	"a connector's login keys":               {start: leakLoginKeys},
	"an application's secret":                {start: leakApplicationSecret},
	"a webhook's secret":                     {start: leakWebhookSecret},
	"the age key of backups":                 {start: leakBackupKey},
	"the age key of the weekly test restore": {start: leakBackupKey},

	"an accreditation key":                   {start: leakAccreditationKey},
	"the link of the clerk's page":           {start: leakDeskLink},
	"the checkpoint key":                     {start: leakCheckpointKey},
	"the key of a node, or of the nodes' CA": {start: leakNodeKey, realTime: true},
	"a node's admin token":                   {start: leakAdminToken},
	"a witness's or an auditor's key":        {start: leakWitnessKey},
	"a board member's key":                   {start: leakMemberKey},
	"the zone's online key":                  {start: leakOnlineKey},
}

func TestEverySecretOfTheManualHasARow(t *testing.T) {
	_, table, _ := strings.Cut(textOf("../../../../docs/reference/security.md"), "\n| secret |")
	table, _, _ = strings.Cut(table, "\n\n")

	var documented []string
	for _, row := range regexp.MustCompile(`(?m)^\| ([^|-][^|]*) \|`).FindAllStringSubmatch(table, -1) {
		documented = append(documented, row[1])
	}
	slices.Sort(documented)

	if tested := slices.Sorted(maps.Keys(secrets)); !slices.Equal(documented, tested) {
		t.Errorf("docs/reference/security.md has the secrets\n%q\nand the table of tests has\n%q", documented, tested)
	}
}

func TestReplacedSecretIsRefused(t *testing.T) {
	t.Parallel()
	for name, row := range secrets {
		if row.noTest != "" {
			continue
		}

		t.Run(name, func(t *testing.T) {
			test := func(t *testing.T) { row.start(t).check(t) }
			if row.realTime {
				test(t)
			} else {
				inVirtualTime(t, test)
			}
		})
	}
}

func (l leak) check(t *testing.T) {
	if err := l.useOld(); err != nil {
		t.Fatalf("before the remedy, the secret is refused already: %v", err)
	}

	l.remedy()
	if err := l.useOld(); err == nil || !regexp.MustCompile(l.refusal).MatchString(err.Error()) {
		t.Errorf("after the remedy, the old secret gives %v: expected the refusal %q", err, l.refusal)
	}
	if err := l.useNew(); err != nil {
		t.Errorf("after the remedy, the new secret is refused: %v", err)
	}
}

// words splits a command line at spaces. ./ stands for the person's directory.
func (p *person) words(format string, args ...any) []string {
	words := strings.Fields(fmt.Sprintf(format, args...))
	for i, word := range words {
		words[i] = strings.ReplaceAll(word, "./", p.dir+"/")
	}
	return words
}

// runLine runs a command line that must succeed, and returns its stdout.
func (p *person) runLine(format string, args ...any) string {
	p.t.Helper()
	return p.mustRun(p.words(format, args...)...)
}

// tryLine runs a command line, and returns its messages as an error if it fails.
func (p *person) tryLine(format string, args ...any) error {
	if code, _, stderr := p.run(p.t.Context(), p.words(format, args...)...); code != program.ExitOK {
		return errors.New(stderr)
	}
	return nil
}

// serveLine starts a server, and waits until it is ready. restart stops it, and starts it again.
func (p *person) serveLine(format string, args ...any) (restart func()) {
	var server backgroundCommand
	start := func() {
		ready := p.t.TempDir() + "/ready"
		server = startCommand(p.t, nil, append(p.words(format, args...), "--ready-file", ready)...)
		testkit.Until(p.t, func() error { return readJSON(ready, new(any)) })
	}

	start()
	return func() {
		server.Stop(os.Interrupt)
		start()
	}
}

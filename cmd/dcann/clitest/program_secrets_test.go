package clitest

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The secrets map has one test case for each row of the table of secrets in docs/reference/security.md.
var secrets = map[string]struct {
	start    func(*testing.T) leak
	realTime bool   // the test needs real sockets
	noTest   string // if set, explains why DCANN itself cannot reject the replaced secret
}{
	"a holder's or an organisation's first rotation key": {noTest: "no key outranks it"},
	"the password or key for another service":            {noTest: "that service refuses it"},
	"the backup bucket's credentials":                    {noTest: "the bucket's server refuses them"},
	"a TLS key":                                          {noTest: "the certificate's authority revokes it"},

	"a recovery sheet":                         {start: leakSheet},
	"a weaker rotation key":                    {start: leakRotationKey},
	"a device's grant and auth keys":           {start: leakDeviceKeys},
	"a provider's signing key":                 {start: leakProviderKey},
	"a company's or a coalition's signing key": {start: leakCompanyKey},
	"an attestor's signing key":                {start: leakAttestorKey},

	"an invitation with folders":    {start: leakInvitation},
	"a gate's token secret":         {start: leakTokenSecret},
	"a connector's login keys":      {start: leakLoginKeys},
	"an application's secret":       {start: leakApplicationSecret},
	"a webhook secret":              {start: leakWebhookSecret},
	"the backup key":                {start: leakBackupKey},
	"the weekly test restore's key": {start: leakBackupKey},

	"an accreditation key":            {start: leakAccreditationKey},
	"the clerk's link":                {start: leakClerkPageLink},
	"the checkpoint key":              {start: leakCheckpointKey},
	"a node's key, or the CA key":     {start: leakNodeKey, realTime: true},
	"a node's admin token":            {start: leakAdminToken},
	"a witness's or an auditor's key": {start: leakWitnessKey},
	"a board member's key":            {start: leakMemberKey},
	"the zone's online key":           {start: leakOnlineKey},
}

func TestReplacementOfEveryDocumentedSecretIsTested(t *testing.T) {
	_, table, _ := strings.Cut(textOf("../../../docs/reference/security.md"), "\n| secret |")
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

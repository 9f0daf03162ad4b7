package root

import (
	"os"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func TestPolicyNextNamesRestrictedKeys(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		e.nodes["xa"].Stop(os.Interrupt)
		startCommand(t, nil, e.words("serve --config ./xa/n1/node.yaml")...) // without a zone, which would have to admit the key
		next := func(flags string) []string { return e.words("policy next --key ./xa/accreditation.pem %s", flags) }

		e.expectExit(program.ExitOK, "does not restrict", next("--service ./next --out ./unused.jwt")...)
		e.expectExit(program.ExitOK, "restricts the key",
			next("--accreditation ./xa/accreditation.pem,./next --service ./next --out ./2.jwt")...)
		e.expectStdoutContains("(restricted)", e.words("policy show ./2.jwt")...)
		e.runLine("policy submit --config ./xa/n1/node.yaml ./2.jwt")

		e.expectExit(program.ExitOK, "promotes the restricted key", next("--accreditation ./next --out ./alone.jwt")...)
		e.expectExit(program.ExitOK, "promotes the restricted key", next("--service ./thief --out ./3.jwt")...)
		e.resultOf("policy submit --config ./xa/n1/node.yaml ./3.jwt").expect(program.ExitUsage, "promotes the restricted key", "add --yes")
		e.expectExit(2, "is a restricted key", e.words("policy next --key ./next --out ./own.jwt")...)
	})
}

package root

import (
	"os"
	"testing"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestInitWarnsOfAutomaticRemovalAboveThreeVoters(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1", "a", "b", "c")
		const warning = "set remove-dead-after: never"
		for _, step := range []struct{ line, want string }{
			{"cluster init --dir ./A --country xa" + nodeFlagsFor("--node", "123"), "!" + warning},
			{"cluster init --dir ./A" + nodeFlagsFor("--add-replica", "4"), "!" + warning},
			{"cluster init --dir ./A" + nodeFlagsFor("--add", "5"), warning},
			{"cluster init --dir ./B --country xa" + nodeFlagsFor("--node", "12345"), warning},
			{"cluster init --dir ./C --country xa --set remove-dead-after=never" + nodeFlagsFor("--node", "1234"), "!" + warning},
			{"cluster init --dir ./C" + nodeFlagsFor("--add", "5"), "!" + warning},
			{"config check --show ./C/n5/node.yaml", " never\n"},
			{"country init --dir ./D --country xa --domain xa.example --operator o --contact c " +
				"--member a=./a --member b=./b --member c=./c" + nodeFlagsFor("--node", "12345"), warning},
		} {
			p.resultOf("%s", step.line).expect(program.ExitOK, step.want)
		}

		settings := rogue.Must(os.ReadFile(p.file("B/n1/node.yaml")))
		p.writeFile("B/n1/node.yaml", string(settings)+"remove-dead-after: never\n")
		p.resultOf("cluster init --dir ./B %s", nodeFlagsFor("--add", "6")).expect(program.ExitOK, "copy that line")
	})
}

func TestRenewPrintsFilesAsJSON(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1")
		p.runLine("cluster init --dir ./D --country xa %s", nodeFlagsFor("--node", "1"))
		p.resultOf("cluster renew -o json --dir ./D --add-authority").expect(program.ExitOK, `n1/ca.pem"`, `"expires"`)
		p.resultOf("cluster renew -o json --dir ./D").expect(program.ExitOK, `n1/cert.pem"`, `n1/key.pem"`)
		p.resultOf("cluster renew -o json --dir ./D --drop-authorities").expect(program.ExitOK, `n1/ca.pem"`)
	})
}

func TestOperatorsGuessesGetSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"cluster add n4":           "dcann cluster join",
		"cluster list":             "dcann cluster status",
		"cluster leader":           "dcann cluster transfer",
		"org approve DID":          "dcann org accredit",
		"org recover DID":          "dcann passport recover",
		"org reject DID":           "dcann org status --status declined",
		"org accredit --key k DID": "--accreditation-key",
		"org status DID":           "dcann org show DID",
	} {
		expectOutput(t, nil, line, program.ExitUsage, want)
	}
}

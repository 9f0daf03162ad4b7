package root

import (
	"io"
	"net/http"
	"testing"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// The explorer's pages show keys, public strands and history. They must hide private strands, and the name of a provider that
// is not accredited. In runLine, DID stands for the provider "Vault", and ./NAME for a key file.
func TestExplorerShowsKeysProvidersAndHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		p.mustRun("org", "status", "--accreditation-key", p.accreditation, "--status", "active", p.id)

		// Operation 1 retires the provider's first key, sign-1. Operation 2 declares its replacement, sign-2, stolen.
		p.runLine("org update DID --key ./owner.pem --replace ./new.pem").expect(program.ExitOK)
		p.runLine("org update DID --key ./owner.pem --stolen sign-2").expect(program.ExitOK)

		// This provider is never accredited.
		impostor := p.mustRun("org", "create", "--rotation", p.file("new.pem"), "--name", "Vault Impostor",
			"--role", "provider", "--endpoint", "https://impostor.example/")

		// The passport has a public strand at each provider, and the private strand "diary".
		passport := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"), "--grant-key", p.file("old.pem"))
		add := "strand add --key ./owner.pem --class Interest " + passport
		p.runLine(add + " --id recipes --path r --visibility public --provider DID").expect(program.ExitOK)
		p.runLine(add + " --id films --path f --visibility public --provider " + impostor).expect(program.ExitOK)
		p.runLine(add + " --id diary --path d --visibility granted --provider DID").expect(program.ExitOK)
		p.mustRun("prove", passport) // waits until the log has all of that

		// Each query maps to texts that its page must have. A text after "!" must be absent.
		for query, want := range map[string][]string{
			passport: {"<b>grant-1</b>", "signs grants", "<bdi>Vault</bdi>", "<code>" + impostor, "!Impostor",
				"Operation 3: update", "strands changed", "!diary", "../1.0/identifiers/" + passport},
			p.id: {">retired ", ">stolen<", "key sign-2 declared stolen", "!Newest operations"},
			// The page of the history before operation 2.
			p.id + "&before=2": {"key sign-1 retired", "!Operation 2", "Newest operations"},
			// A search for a part of a name, with a leading space.
			"+vau": {"<bdi>Vault</bdi>", "!Impostor"},
		} {
			answer := rogue.Must(http.Get(p.registryProxy.URL + "/explorer/record?id=" + query))
			page := string(rogue.Must(io.ReadAll(answer.Body)))
			answer.Body.Close()
			commandResult{t: t, code: answer.StatusCode, stdout: page}.expect(http.StatusOK, want...)
		}
	})
}

package main

import (
	"io"
	"net/http"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestExplorerShowsKeysProvidersAndHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		p.mustRun("org", "status", "--accreditation-key", p.accreditation, "--status", "active", p.id)
		p.runLine("org update DID --key ./owner.pem --replace ./new.pem").expect(cli.ExitOK)
		p.runLine("org update DID --key ./owner.pem --stolen sign-2").expect(cli.ExitOK)
		impostor := p.mustRun("org", "create", "--rotation", p.file("new.pem"), "--name", "Vault Impostor",
			"--role", "provider", "--endpoint", "https://impostor.example/")

		passport := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"), "--grant-key", p.file("old.pem"))
		add := "strand add --key ./owner.pem --class Interest " + passport
		p.runLine(add + " --id recipes --path r --visibility public --provider DID").expect(cli.ExitOK)
		p.runLine(add + " --id films --path f --visibility public --provider " + impostor).expect(cli.ExitOK)
		p.runLine(add + " --id diary --path d --visibility granted --provider DID").expect(cli.ExitOK)
		p.mustRun("prove", passport) // waits until the log has all of that

		// Each query maps to texts that its page must have. A text after "!" must be absent.
		for query, want := range map[string][]string{
			passport: {"<b>grant-1</b>", "signs grants", "<bdi>Vault</bdi>", "<code>" + impostor, "!Impostor",
				"Operation 3: update", "strands changed", "!diary", "../1.0/identifiers/" + passport},
			p.id:               {">retired ", ">stolen<", "key sign-2 declared stolen", "!Newest operations"},
			p.id + "&before=2": {"key sign-1 retired", "!Operation 2", "Newest operations"},
			"+vau":             {"<bdi>Vault</bdi>", "!Impostor"},
		} {
			answer := rogue.Must(http.Get(p.registryProxy.URL + "/explorer/record?id=" + query))
			page := string(rogue.Must(io.ReadAll(answer.Body)))
			answer.Body.Close()
			commandResult{t: t, code: answer.StatusCode, stdout: page}.expect(http.StatusOK, want...)
		}
	})
}

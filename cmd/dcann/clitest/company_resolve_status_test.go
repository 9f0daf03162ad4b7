package clitest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// Every command that looks up an organisation must show its real status. None may show a suspended, revoked, pending or
// deactivated organisation as active.
func TestUnaccreditedOrganisationIsNeverShownAsActive(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation := devNode(t)
		p := newPerson(t, address, "org.pem")
		active := regexp.MustCompile(`\bactive\b`)
		for want, role := range map[string]string{"suspended": "provider", "revoked": "attestor", "pending": "recipient",
			"deactivated": "recipient"} {
			create := []string{"org", "create", "--rotation", p.file("org.pem"), "--name", "Org " + want, "--role", role}
			if role == "provider" {
				create = append(create, "--endpoint", "https://vault.example/")
			}
			id := p.mustRun(create...)

			sign := []string{"org", "status", "--yes", "--accreditation-key", accreditation, id, "--status"}
			switch want {
			case "deactivated":
				p.mustRun(append(sign, "active")...)
				p.mustRun("org", "deactivate", "--yes", "--key", p.file("org.pem"), id)
			case "suspended", "revoked":
				p.mustRun(append(sign, want)...)
			}

			p.mustRun("prove", id) // waits until the new status is published
			trust := p.writeFile("trust.txt", p.mustRun("trust")+"\n")
			list := p.writeFile(want+".txt", id+"\n")

			for _, args := range [][]string{
				{"resolve", id}, {"resolve", list}, {"resolve", list, "-o", "csv"}, {"org", "show", id},
				{"resolve", id, "--trust", trust}, {"resolve", list, "--trust", trust},
				{"watch", list, "--until-now", "--trust", trust},
			} {
				_, stdout, stderr := p.run(t.Context(), args...)
				output := strings.ReplaceAll(stdout+stderr, "Org "+want, "")
				if active.MatchString(output) || !strings.Contains(output, want) {
					t.Errorf("%q: expected %s, and not active, in\n%s", args, want, output)
				}
			}
		}

		if listed := p.mustRun("org", "list"); active.MatchString(listed) {
			t.Errorf("org list: expected none to be active in\n%s", listed)
		}
	})
}

// Even with --unverified, "dcann resolve" must show a resolver's warnings. The test covers one identifier, several, and CSV
// output.
func TestUnverifiedLookupShowsResolverWarnings(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "key.pem")
		id := p.mustRun("passport", "create", "--rotation", p.file("key.pem"))

		// The proxy adds the staleness fields that a resolver returns during an outage.
		const proof = `"proof":{"origin":"example/xz/2","size":1,"asOf":"2000-01-01T00:00:00.000Z","quorum":"none",` +
			`"stale":true,"zoneStale":true,"restarted":"example/xz"},`
		resolver := newServer(&httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.SetURL(rogue.Must(url.Parse(address)))
				r.Out.Header.Set("Accept-Encoding", "identity")
			},
			ModifyResponse: func(r *http.Response) error {
				body, err := io.ReadAll(r.Body)
				r.Body.Close()
				body = bytes.ReplaceAll(body, []byte(`"head":`), []byte(proof+`"head":`))
				r.Body = io.NopCloser(bytes.NewReader(body))
				r.Header.Del("Content-Length")
				return err
			},
		})
		defer resolver.Close()

		inText := []string{"STALE as of 2000-01-01", "zoneStale", "a restore has ended the registry's log example/xz"}
		inCSV := []string{"stale, as of 2000-01-01", "zoneStale", "restarted after example/xz"}
		for args, want := range map[string][]string{id: inText, id + " " + id: inText, id + " -o csv": inCSV} {
			runAt(t, resolver.URL, strings.Fields("resolve --unverified "+args)...).expect(program.ExitOK, want...)
		}
	})
}

package clitest

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// "org accredit" signs only if the applicant's domain lists the applicant's identifier. It signs only the details that the
// operator was shown.
func TestAccreditationRequiresProofOfDomain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, key := devNode(t)
		p := newPerson(t, address, "shop.pem")

		var answer atomic.Pointer[http.HandlerFunc]
		site := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/.well-known/dcann-organisation" {
				t.Errorf("%s is asked for", r.URL)
			}
			(*answer.Load())(w, r)
		}))
		defer site.Close()
		domain := strings.Replace(site.URL, "http://127.0.0.1", "localhost", 1)

		_, id, hint := p.run(t.Context(), "org", "create", "--rotation", p.file("shop.pem"), "--name", "Shop", "--role", "recipient",
			"--domain", domain, "--use", "Marketing:Age")
		if !strings.Contains(hint, "http://"+domain+"/.well-known/dcann-organisation") || !strings.Contains(hint, id) {
			t.Errorf("org create says %q: expected where to put the identifier", hint)
		}

		update := func(flags ...string) {
			p.mustRun(append([]string{"org", "update", "--yes", "--key", p.file("shop.pem"), id}, flags...)...)
		}

		serves := func(text string) http.HandlerFunc {
			return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(text)) }
		}

		// accredit runs "org accredit" while h serves the applicant's domain. It checks the exit code, and that stderr contains
		// each of the output strings. It then checks that "org show" prints the given status.
		accredit := func(h http.HandlerFunc, flags string, code int, status string, output ...string) {
			t.Helper()
			answer.Store(&h)
			got, _, stderr := p.run(t.Context(), append([]string{"org", "accredit", "--accreditation-key", key, id},
				strings.Fields(flags)...)...)
			for _, text := range output {
				if got != code || !strings.Contains(stderr, text) {
					t.Errorf("org accredit %s: exit code %d: expected %d, and %q in\n%s", flags, got, code, text, stderr)
				}
			}
			if shown := p.mustRun("org", "show", id); !strings.Contains(shown, status) {
				t.Errorf("expected %q in\n%s", status, shown)
			}
		}

		// The applicant stays pending if its domain's file is missing or unavailable.
		accredit(http.NotFound, "--yes", program.ExitRefused, "pending", "status 404", "Nothing is signed")
		accredit(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(503)
		}, "--yes", program.ExitUnavailable, "pending", "status 503")

		// With a good file, the command still needs --yes.
		accredit(serves(id), "", program.ExitUsage, "pending", "never been accredited", `Accredit "Shop"? To answer yes, add --yes`)
		accredit(serves(id), "--yes", program.ExitOK, "active, epoch 1", "lists this identifier",
			`is now active, with name "Shop"; `, "; use Marketing:Age")

		// The applicant changes its record while the command checks the domain. That change must not be accredited.
		update("--name", "Shop Two", "--use", "Advertising:Age")
		meanwhile := func(flags ...string) http.HandlerFunc {
			return func(w http.ResponseWriter, r *http.Request) {
				update(flags...)
				serves(id)(w, r)
			}
		}

		accredit(serves(id), "--yes", program.ExitRefused, "pending", "--same-owner", "--epoch 2")
		accredit(meanwhile("--name", "Bank"), "--yes --same-owner", program.ExitRefused, "pending", `"Shop Two"  <- CHANGED, was "Shop"`,
			"Advertising:Age  <- NEW", "Marketing:Age  <- DROPPED", "conflict")

		// If the applicant adds a data use during the domain check, the command continues, but does not accredit that use.
		accredit(meanwhile("--use", "Advertising:Interest"), "--yes --epoch 2", program.ExitOK, "Advertising:Interest (not accredited)",
			`"Bank"  <- CHANGED, was "Shop"`, "the epoch rises to 2")
	})
}

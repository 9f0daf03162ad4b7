package clitest

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
)

// "dcann health" succeeds only if the server reports that it is ready, and prints the server's response.
func TestHealthSucceedsOnlyIfServerIsReady(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var asked atomic.Int32
		server := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch path := r.URL.Path; {
			case path == "/readyz", path == "/late" && asked.Add(1) > 1: // /late is ready from the second request on
				fmt.Fprintln(w, "ok, but no witness is configured")
			case path == "/page":
				fmt.Fprintln(w, "<html>Please log in")
			default:
				http.Error(w, "not ready: no leader", http.StatusServiceUnavailable)
			}
		}))
		defer server.Close()

		for _, tt := range []struct {
			args     string
			code     int
			wantText string
		}{
			// A URL without a path means /readyz.
			{server.URL, program.ExitOK, "ok, but no witness"},
			{server.URL + "/other", program.ExitUnavailable, "no leader"},
			// Status 200 is not enough: this is a login page.
			{server.URL + "/page", program.ExitUnavailable, "Please log in"},
			{server.URL + "/late --retry 1m", program.ExitOK, "ok"},
			// An address without a scheme.
			{strings.TrimPrefix(server.URL, "http://"), program.ExitUsage, "expected the URL"},
		} {
			var out strings.Builder
			code := run(t.Context(), append([]string{"health"}, strings.Fields(tt.args)...), strings.NewReader(""), &out, &out, nil)
			if code != tt.code || !strings.Contains(out.String(), tt.wantText) {
				t.Errorf("%s: exit code %d, %q: expected %d, %q", tt.args, code, out.String(), tt.code, tt.wantText)
			}
		}
		if got := asked.Load(); got != 2 {
			t.Errorf("requests for /late: got %d, want 2, since only /readyz describes a server", got)
		}
	})
}

// Given several URLs, as arguments or in DCANN_REGISTRY, "dcann health" prints a row for each node, and fails if any node is not
// ready.
func TestHealthCommandFailsIfAnyNodeIsUnready(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		answering := func(status int, text string) string {
			server := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasSuffix(r.URL.Path, "/readyz") {
					http.NotFound(w, r)
					return
				}
				http.Error(w, text, status)
			}))
			t.Cleanup(server.Close)
			return server.URL
		}
		good := answering(http.StatusOK, "ok")
		warning := answering(http.StatusOK, "ok, but no witness; and little disk")
		unready := answering(http.StatusServiceUnavailable, "no leader")
		const dead = "http://127.0.0.1:1"

		expectOutput(t, nil, "health "+good+","+warning+"/below/a/proxy,", program.ExitOK,
			`^URL +READY +ROLE +VERSION +LAG +DETAILS$`, "^"+good+" +yes( +-){3} +-$", "/proxy +yes( +-){3} +ok, but no witness; and little disk$")
		expectOutput(t, nil, "health -o json "+good+" "+warning, program.ExitOK, `"warnings": \[\]`, `^ +"ok, but no witness`)
		expectOutput(t, nil, "health", program.ExitUsage, "expects the URL of a server")
		expectOutput(t, nil, "health --registry "+good, program.ExitOK, " +yes( +-){3} +-$")
		expectOutput(t, nil, "health "+good+",127.0.0.1:1", program.ExitUsage, "expected the URL")

		withPassword := strings.Replace(good, "//", "//user:secret@", 1)
		env := []string{"DCANN_REGISTRY=" + dead + ", " + withPassword + "," + unready}
		var stdout, stderr strings.Builder
		code := run(t.Context(), []string{"health"}, nil, &stdout, &stderr, env)
		commandResult{t, code, stdout.String(), stderr.String()}.expect(program.ExitUnavailable,
			"  connection refused\n", "  yes    -", `  it answers 503: "no leader"`, "not ready: 2 of 3 servers", "!secret")
	})
}

func TestHealthShowsRoleVersionAndLag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		expectOutput(t, nil, "health --registry "+address, program.ExitOK, ` yes +leader +test +0\.0s +no witness is configured$`)
		expectOutput(t, nil, "health -o json "+address, program.ExitOK, `"answer": "ok, but no witness`, `"role": "leader"`)

		// A monitor that accepts JSON among other types still gets plain text. The metric dcann_warning is not set for a missing
		// witness, because a separate alert covers that case.
		browse(t, address+"/readyz", nil, 200, "ok, but", "Accept", "application/json, text/plain, */*")
		browse(t, address+"/metrics", nil, 200, "\ndcann_warning 0\n")
	})
}

// A successful check prints only the server's response, because cron mails whatever a job prints.
func TestHealthCommandIsQuietWithoutTerminal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		result := newPerson(t, address).resultOf("health %s", address).expect(program.ExitOK, "ok")
		if result.stderr != "" {
			t.Errorf("got %q on standard error, want nothing", result.stderr)
		}
	})
}

func TestResolverAndWalletHostReportTheirRoleAndVersion(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		p.writeFile("trust.txt", p.runLine("trust")+"\n")

		for role, command := range map[string]string{"resolver": "resolver", "wallet": "wallet serve"} {
			listen := freeAddress(t)
			p.serveLine("%s --trust ./trust.txt --registry %s --data ./%s-data --min-free 1MiB --http %s", command, address, role, listen)
			p.resultOf("health -o json --retry 1m http://%s", listen).expect(program.ExitOK,
				`"role": "`+role+`"`, `"version": "`+root.Version()+`"`)
		}
	})
}

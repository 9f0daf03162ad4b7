//go:build e2e

package recipes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e"
	"github.com/dcann/dcann/internal/testkit/proc"
)

var readers = map[string][]string{"jose": {"node", "read.mjs"}, "PyJWT": {"/usr/bin/python3", "read.py"}}

// testReaders runs the programs that read: at the demo's gate, and at a gate that answers with each token in turn.
func (s *fixture) testReaders(t *testing.T, tokens []token) {
	v := s.variables
	want := s.shell(t, `echo "$grant" > read.grant
		dcann fetch ls --key "$shop_key" read.grant | while read -r url; do dcann fetch get --key "$shop_key" read.grant "$url"; done`)
	if !strings.Contains(want, "Coffee beans") {
		t.Fatalf("dcann fetch has read %q: expected the customer's purchases", want)
	}
	liar := s.startLyingGate(t, tokens)

	for name, command := range readers {
		t.Run("read with "+name, func(t *testing.T) {
			t.Parallel()
			read := func(resolver, provider, grantName, nonce string) proc.Result {
				cmd := s.command(command[0], command[1], provider, grantName, nonce, v["shop"], v["shop_p256_key"])
				cmd.Env = append(cmd.Env, "RESOLVER="+resolver)
				return proc.Run(t, cmd)
			}
			expectRefusal := func(got proc.Result, name, text string) {
				t.Helper()
				if got.Code == 0 || got.Stdout != "" || !strings.Contains(got.Stderr, text) {
					t.Errorf("%s: exit code %d, %.80q, %s: want a refusal with %q", name, got.Code, got.Stdout, got.Stderr, text)
				}
			}

			resolver := v["RESOLVER"]
			provider := v["grant_provider"]
			got := read(resolver, provider, v["grant_name"], v["grant_nonce"])
			if got.Code != 0 || !sameLines(got.Stdout, want) || !strings.Contains(got.Stderr, "granted by "+v["customer"]) {
				t.Errorf("exit code %d, %.200s, %s: want the customer's passport and all her purchases", got.Code, got.Stdout, got.Stderr)
			}
			expectRefusal(read(resolver, provider, v["grant_name"], "another"), "another nonce", "answers another request")
			expectRefusal(read(resolver, provider, v["grant"], v["grant_nonce"]), "the grant's text as its name", "wallet's answer")
			expectRefusal(read(resolver, v["shop"], v["grant_name"], v["grant_nonce"]), "no provider", "not an accredited provider")

			// A reader expects no particular passport: it learns from the grant whose it is. Since the grant comes from her
			// gate, its key may have been retired since.
			for i, c := range tokens {
				got := read(liar, provider, fmt.Sprint(i), "nonce")
				good := c.Good || c.Name == "a stranger's grant" || c.Name == "a grant of a retired key"
				if c.Name == "a grant after the retirement of its key" {
					expectRefusal(got, c.Name, "retired before the grant")
				} else if !good {
					expectRefusal(got, c.Name, "")
				} else if got.Code != 0 || got.Stdout != "/s/1/a b\n/s/1/sub/c\n" {
					t.Errorf("%s: exit code %d, %q, %s: want both pages of the one folder that is allowed", c.Name, got.Code, got.Stdout, got.Stderr)
				}
			}
		})
	}
}

// testNewCompanyReads registers a company as the manual does, and reads with only what its request and the wallet's answer print.
func (s *fixture) testNewCompanyReads(t *testing.T) {
	_, section, _ := strings.Cut(e2e.ReadFile(t, "docs/apps/grants.md"), "\n## Register\n")
	register := e2e.ShellBlock.FindStringSubmatch(section)[1]
	dir := t.TempDir()
	company := s.shell(t, `cd "$1"; {`+"\n"+register+`} >&2; echo "$shop"`, dir)
	key := filepath.Join(dir, "sign.pem")

	var request struct{ Link, Nonce string }
	printed := s.shell(t, `dcann request -o json --key "$1" --purpose ServicePersonalisation --class PurchasesAndSpendingHabit \
		--life P90D --redirect-uri "http://$domain/back" "$2"`, key, company)
	check(t, json.Unmarshal([]byte(printed), &request))

	h := s.newHolder(t)
	s.shell(t, `echo '{"shoes":38}' | dcann --wallet "$1" vault put purchases/2026.json -`, h.wallet)
	redirect, err := url.Parse(s.shell(t, `dcann --wallet "$1" grant approve --yes "$2"`, h.wallet, request.Link))
	check(t, err)
	answer := redirect.Query()

	for name, command := range readers {
		got := proc.Run(t, s.command(command[0], command[1], answer.Get("provider"), answer.Get("grant"), request.Nonce, company, key))
		if got.Code != 0 || got.Stdout != "{\"shoes\":38}\n" {
			t.Errorf("%s: exit code %d, %q, %s: want her one file", name, got.Code, got.Stdout, got.Stderr)
		}
	}
}

// testPythonArguments gives the Python programs wrong arguments, a file with a grant, and a grant that the manual's grep must show
// as refused.
func (s *fixture) testPythonArguments(t *testing.T) {
	v := s.variables
	for _, args := range [][]string{
		{"verify.py"},
		{"verify.py", "missing.grant", v["customer"], v["shop"]},
		{"verify.py", v["customer"], v["grant"], v["shop"]},
		{"read.py", "--help"},
		{"read.py", v["grant_name"], v["grant_provider"], v["grant_nonce"], v["shop"], v["shop_p256_key"]},
		{"read.py", v["grant_provider"], v["grant_name"], v["grant_nonce"], v["shop"], "missing.pem"},
	} {
		got := proc.Run(t, s.command("/usr/bin/python3", args...))
		if got.Code == 0 || !strings.Contains(got.Stderr, "RESOLVER=URL python3 "+args[0]) {
			t.Errorf("%.30q: exit code %d, %s: want the usage", args, got.Code, got.Stderr)
		}
	}

	fromFile := s.shell(t, `printf '%s\r\n' "$grant" > saved.grant; /usr/bin/python3 verify.py saved.grant "$customer" "$shop"`)
	if !strings.Contains(fromFile, "/s/") {
		t.Errorf("with a file, verify.py prints %q: want the URL of her data", fromFile)
	}

	expired := regexp.MustCompile(`(?m)^node verify.mjs( "\$expired_grant".*)$`).FindStringSubmatch(e2e.ReadFile(t, "docs/resolving.md"))
	if got := s.shell(t, "/usr/bin/python3 verify.py"+expired[1]); !strings.Contains(got, "expired") {
		t.Errorf("the manual's command for an expired grant prints %q with Python: want the error", got)
	}
}

func sameLines(a, b string) bool {
	sorted := func(text string) []string { return slices.Sorted(strings.SplitSeq(strings.TrimSpace(text), "\n")) }
	return slices.Equal(sorted(a), sorted(b))
}

// startLyingGate returns the URL of a server that is the demo's resolver, except that it names itself as the provider's gate.
// For the scope grant:N it sends the token with the index N as the grant. Each of its files holds its own path.
func (s *fixture) startLyingGate(t *testing.T, tokens []token) string {
	resolver, err := url.Parse(s.variables["RESOLVER"])
	check(t, err)
	provider := s.variables["grant_provider"]

	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	issuer := server.URL + "/"
	answer := func(pattern, format string, args ...any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, format, args...) })
	}

	mux.Handle("/v1/records/", httputil.NewSingleHostReverseProxy(resolver))
	answer("/v1/records/"+provider,
		`{"status":"active","organisation":{"status":"active"},"record":{"roles":["provider"],"endpoints":[{"url":%q}]}}`, issuer)
	answer("/.well-known/oauth-authorization-server", `{"issuer":%q,"dcann_provider":%q}`, issuer, provider)

	mux.HandleFunc("POST /dcann/token", func(w http.ResponseWriter, r *http.Request) {
		var i int
		if _, err := fmt.Sscanf(r.FormValue("scope"), "grant:%d", &i); err != nil {
			t.Error(err)
		}
		allowed := []map[string][]string{{"locations": {issuer + "s/1/", issuer + "s/not-granted/"}}}
		_ = json.NewEncoder(w).Encode(map[string]any{"access_token": "t", "grant": tokens[i].Text, "authorization_details": allowed})
	})

	mux.HandleFunc("/s/1/{$}", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("after") == "a b" {
			fmt.Fprint(w, `{"items":[{"name":"sub/"}]}`)
		} else {
			fmt.Fprint(w, `{"items":[{"name":"a b"}],"next":"a b"}`)
		}
	})
	answer("/s/1/sub/{$}", `{"items":[{"name":"c"}]}`)
	mux.HandleFunc("/s/", func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, r.URL.Path) })
	return server.URL
}

package clitest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node"
)

// TestOperatorCommandsSendAdminToken checks that commands find the token for a TCP admin socket through the node's config file.
func TestOperatorCommandsSendAdminToken(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var shown string
		server := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			shown = r.Host + " " + r.Header.Get("Authorization")
			_, _ = w.Write([]byte("{}"))
		}))
		t.Cleanup(server.Close)

		address := strings.TrimPrefix(server.URL, "http://")
		dir := t.TempDir()
		file := filepath.Join(dir, "node.yaml")
		token := filepath.Join(dir, node.AdminTokenFile)
		if err := os.WriteFile(file, []byte("data: .\nadmin: "+address+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}

		// If the token file is missing, the error names it.
		var out bytes.Buffer
		code := run(t.Context(), []string{"cluster", "status", "--config", file}, nil, &out, &out, nil)
		if code != program.ExitUnavailable || !strings.Contains(out.String(), token) {
			t.Errorf("without a token: exit code %d: %s: expected to be told which file is missing", code, &out)
		}

		// If the file exists, the token is sent, whether the address comes from the config file or from --admin.
		if err := os.WriteFile(token, []byte("secret\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{{"--config", file}, {"--config", file, "--admin", address}} {
			shown = ""
			code := run(t.Context(), append([]string{"cluster", "status"}, args...), nil, &out, &out, nil)
			if code != program.ExitOK || shown != "localhost Bearer secret" {
				t.Errorf("%q: exit code %d, the node is shown %q: expected the token: %s", args, code, shown, &out)
			}
		}
	})
}

// With "-o json", the cluster commands print their result as JSON on stdout. Their notes on stderr must be JSON too, because a
// script could not parse plain text.
func TestClusterCommandsPrintJSON(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		mux := http.NewServeMux()
		mux.HandleFunc("GET /cluster", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"node":"n1","leader":"n1","level":1,"nodes":[{"name":"n1","leader":true,"maxLevel":2}]}`))
		})
		mux.HandleFunc("POST /", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })

		// Each case is an expected output, with the "dcann cluster" subcommand that must print it.
		for want, args := range map[string][]string{
			`{"before":1,"level":2,"limit":"all members know no higher one"}`: {"upgrade"},
			`{"leader":"n1"}`:  {"transfer"},
			`{"leader":"n2"}`:  {"transfer", "--to", "n2"},
			`{"removed":"n3"}`: {"remove", "n3"},
			`{"address":"127.0.0.1:7","name":"n4","replica":false}`: {"join", "n4=127.0.0.1:7"},
		} {
			code, stdout, stderr := runAgainstAdmin(t, mux, append([]string{"-o", "json", "cluster"}, args...)...)
			var got bytes.Buffer
			err := json.Compact(&got, []byte(stdout))
			if err != nil || code != program.ExitOK || got.String() != want || stderr != "" {
				t.Errorf("%q: exit code %d, %v: %s%s: expected %s", args, code, err, stdout, stderr, want)
			}
		}

		var output bytes.Buffer
		(&program.Session{Stderr: &output, Output: "json"}).Say("a %s", "note")
		if !json.Valid(output.Bytes()) || !strings.Contains(output.String(), `"message": "a note"`) {
			t.Errorf("with -o json it says %s: expected a JSON object with the message", &output)
		}
	})
}

// "dcann cluster check" reports a node that is down as "no answer", and not as diverged. For a diverged node, the command advises
// the operator to make the node rejoin the cluster. That advice would be wrong for a node whose data is intact.
func TestUnreachableNodeIsNotReportedAsDiverged(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		// In each case, the "nodes" field is the check result for n2 (n1 always has the hash "aa"). Stdout must end with the
		// value of the "prints" field. Stderr must contain wantText.
		for _, tt := range []struct{ nodes, prints, wantText string }{
			// n2 has diverged.
			{`{"name":"n2","hash":"bb","problem":"differs from n1: do this"}`,
				"n2           bb  differs from n1: do this\nNOT IN ORDER at index 7: n2\n", "found a problem on n2"},
			// n2 is down.
			{`{"name":"n2","problem":"it is down"}`,
				"n2           no answer  it is down\nequal: hashes of 1 of 2 nodes at index 7; no answer from n2\n", "start it and check again"},
		} {
			handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = fmt.Fprintf(w, `{"index":7,"equal":false,"full":false,"nodes":[{"name":"n1","hash":"aa"},%s]}`, tt.nodes)
			})
			code, stdout, stderr := runAgainstAdmin(t, handler, "cluster", "check")
			rightAdvice := strings.Contains(stderr, tt.wantText) && !strings.Contains(stderr, "joined")
			if code != program.ExitRefused || !strings.HasSuffix(stdout, tt.prints) || !rightAdvice {
				t.Errorf("exit code %d:\n%s%s\nexpected\n%s%s", code, stdout, stderr, tt.prints, tt.wantText)
			}
		}
	})
}

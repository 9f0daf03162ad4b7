//go:build e2e

package programs

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/e2e"
)

type loadReport struct {
	Passports, New, Accepted int // from "dcann bench fill"
	Provider                 string
	Requests, Items          int // from the other benchmarks
	Errors                   map[string]int
}

// TestLoadGeneratorWorksWithRealNode runs the benchmarks' load generator against a real node. It also checks that the baseline
// server sends the same responses as the node. It does not measure speed.
func TestLoadGeneratorWorksWithRealNode(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	url, data := e2e.StartDevNode(t)
	ids := filepath.Join(t.TempDir(), "ids")

	bench := func(args ...string) (r loadReport) {
		t.Helper()
		out := e2e.Run(t, "", nil, sitetest.BinaryPath(t), append([]string{"--registry", url, "-o", "json", "bench"}, args...)...)
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			t.Fatalf("bench %s printed %q: %v", strings.Join(args, " "), out, err)
		}
		if len(r.Errors) > 0 {
			t.Errorf("bench %s: got the errors %v, want none", strings.Join(args, " "), r.Errors)
		}
		return r
	}

	key := filepath.Join(data, "accreditation.pem")
	first := bench("fill", "-n", "120", "--batch", "50", "--ids", ids, "--accept", "5", "--accreditation-key", key)
	if first.New != 120 || first.Accepted != 5 {
		t.Errorf("fill made %d passports and %d acceptances, want 120 and 5", first.New, first.Accepted)
	}

	// A second "dcann bench fill" continues the first one, with the same provider.
	again := bench("fill", "-n", "200", "--ids", ids, "--accreditation-key", key)
	if again.New != 80 || again.Passports != 200 || again.Provider != first.Provider {
		t.Errorf("fill went on with %d passports and provider %s, want 80 and %s", again.New, again.Provider, first.Provider)
	}

	lines, err := os.ReadFile(ids)
	if err != nil {
		t.Fatal(err)
	}
	all := strings.Fields(string(lines))
	if len(all) != 200 {
		t.Fatalf("%d identifiers in the file, want 200", len(all))
	}
	if _, body := get(t, url+"/v1/records/"+all[3]); !strings.Contains(body, `"endpoints":["https://vault.example/`) {
		t.Errorf("an accepted strand of an accredited provider shows no endpoint: %s", body)
	}

	// On a busy machine, a short run may end before it has sent a request.
	benchUntilAnswered := func(args ...string) (r loadReport) {
		t.Helper()
		testkit.Eventually(t, "an answer to bench "+args[0], func() bool {
			r = bench(append(args, "--ids", ids, "--duration", "300ms", "--conns", "2")...)
			return r.Requests > 0
		})
		return r
	}

	benchUntilAnswered("resolve", "--dist", "zipf")
	if r := benchUntilAnswered("resolve", "--rate", "200"); r.Requests > 61 {
		t.Errorf("resolve at 200 a second for 0.3 s: %d answers, want at most 61", r.Requests)
	}
	if r := benchUntilAnswered("batch", "--size", "150"); r.Items != 150*r.Requests {
		t.Errorf("batch: got %d items in %d answers, want 150 in each", r.Items, r.Requests)
	}
	if r := bench("write", "--presign", "70", "--duration", "10m", "--conns", "4"); r.Requests != 70 {
		t.Errorf("write: %d of 70 operations were taken", r.Requests)
	}

	sample := filepath.Join(t.TempDir(), "created.http")
	e2e.Run(t, "", nil, sitetest.BinaryPath(t), "--registry", url, "bench", "write", "--presign", "1", "--sample", sample)
	created, err := os.ReadFile(sample)
	if err != nil || !strings.HasPrefix(string(created), "HTTP/1.1 201 ") || !strings.Contains(string(created), `"position":`) {
		t.Errorf("write --sample: got %q (%v), want the node's 201", created, err)
	}

	checkReference(t, url, all[0])
}

// checkReference starts the benchmarks' baseline, a bare Echo server that replays a node's responses, and compares it with the
// node.
func checkReference(t *testing.T, url, id string) {
	t.Helper()
	echo := filepath.Join(t.TempDir(), "echo")
	e2e.Run(t, "", nil, "go", "build", "-o", echo, "./scripts/bench/echo")
	reference := e2e.AwaitLog(t, proc.Start(t, exec.Command(echo, "-node", url, "-id", id)), `(http://\S+)\n`)[1]
	wantHeader, want := get(t, url+"/1.0/identifiers/"+id)
	gotHeader, got := get(t, reference+"/1.0/identifiers/"+id)
	if got != want {
		t.Errorf("the reference answers\n%s\nand the node\n%s", got, want)
	}

	for name := range wantHeader {
		if gotHeader.Get(name) == "" {
			t.Errorf("the reference lacks the node's header %s", name)
		}
	}
}

func get(t *testing.T, url string) (http.Header, string) {
	t.Helper()
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != 200 {
		t.Fatalf("GET %s: got %d %s, %v, want 200", url, answer.StatusCode, body, err)
	}
	return answer.Header, string(body)
}

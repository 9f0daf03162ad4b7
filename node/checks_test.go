package node

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// A member's check reaches the public without its details, and the operator with them. The profile carries it, so any node can
// show why the leader does not publish.
func TestCheckFeedsProbeMetricAndStatus(t *testing.T) {
	t.Parallel()
	down := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(down.Close)
	cosigner, err := witness.NewCosigner("w.example", testkit.Key())
	if err != nil {
		t.Fatal(err)
	}
	witnesses := filepath.Join(t.TempDir(), "witnesses.txt")
	if err := os.WriteFile(witnesses, []byte("witness one "+cosigner.Key()+" "+down.URL+"\nquorum one\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	policy, _ := signedPolicy(t, "xa")
	n := runNode(t, func(c *Config) {
		c.Dev = false
		c.Policy = policy
		c.LogHost = "registry.example"
		c.CheckpointSigner = testkit.Key()
		c.MarkDir = t.TempDir()
		c.Witnesses = witnesses
	})

	get := func(h http.Handler, path string) []byte {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		return w.Body.Bytes()
	}
	var public readiness.Finding
	testkit.Eventually(t, "the check publishing finds a problem", func() bool {
		var report readiness.Report
		_ = wire.Decode(get(n.publicHandler(), wire.PathReady+"?"+readiness.Query), &report)
		i := slices.IndexFunc(report.Checks, func(f readiness.Finding) bool { return f.Check == "publishing" })
		if i >= 0 {
			public = report.Checks[i]
		}
		return i >= 0 && slices.Contains(report.Warnings, public.Text)
	})

	host := strings.TrimPrefix(down.URL, "http://")
	for path, want := range map[string]string{
		wire.PathReady:   public.Text,
		"/":              "the log is not published",
		wire.PathMetrics: `dcann_check{level="warn",name="publishing"} 1`,
	} {
		if got := string(get(n.publicHandler(), path)); !strings.Contains(got, want) || strings.Contains(got, host) {
			t.Errorf("%s: got %s, want %q, and no address of a witness", path, got, want)
		}
	}

	var o wire.Overview
	if err := wire.Decode(get(n.adminServer().Handler, wire.PathCluster), &o); err != nil {
		t.Fatal(err)
	}
	warnings := strings.Join(o.Warnings, "\n")
	if strings.Count(warnings, public.Text) != 1 || !strings.Contains(warnings, o.Node+": "+public.Text+"; ") {
		t.Errorf("cluster status warns of %q, want %q once, with the node's name and the details", o.Warnings, public.Text)
	}
}

package node

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// brokenWitness starts a witness that always responds with status. It returns a trust file that requires this witness, and the
// witness's address.
func brokenWitness(t *testing.T, status int) (witnesses, host string) {
	down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	t.Cleanup(down.Close)
	cosigner, err := witness.NewCosigner("w.example", testkit.Key())
	if err != nil {
		t.Fatal(err)
	}
	_, otherLog, err := note.GenerateKey(rand.Reader, "other.example/xb")
	if err != nil {
		t.Fatal(err)
	}
	trust := "log " + otherLog + "\nwitness one " + cosigner.Key() + " " + down.URL + "\nquorum one\n"
	witnesses = filepath.Join(t.TempDir(), "witnesses.txt")
	if err := os.WriteFile(witnesses, []byte(trust), 0o600); err != nil {
		t.Fatal(err)
	}
	return witnesses, strings.TrimPrefix(down.URL, "http://")
}

// A member's failing check appears on the home page, in /readyz and in the metrics, and exactly once in "dcann cluster status".
// Only that command reveals a witness's address.
func TestFailedHealthCheckIsReportedEverywhere(t *testing.T) {
	t.Parallel()
	witnesses, host := brokenWitness(t, http.StatusNotFound)
	policy, _ := signedPolicy(t, "xa")
	n := runNode(t, func(c *Config) {
		c.Dev = false
		c.Policy = policy
		c.LogHost = "registry.example"
		c.CheckpointSigner = testkit.Key()
		c.MarkerDir = filepath.Join(t.TempDir(), "missing")
		c.Witnesses = witnesses
	})

	get := func(h http.Handler, path string) []byte {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		return w.Body.Bytes()
	}
	var o wire.Overview
	testkit.Eventually(t, "a note names the witness", func() bool {
		err := wire.Decode(get(n.adminServer().Handler, wire.PathCluster), &o)
		return err == nil && strings.Contains(strings.Join(o.Notes, "\n"), host)
	})
	once := strings.Count(strings.Join(o.Warnings, "\n"), markerWarning) == 1
	if want := o.Node + ": " + markerWarning; !once || !slices.Contains(o.Warnings, want) {
		t.Errorf("cluster status warns of %q, want %q once", o.Warnings, want)
	}

	for path, want := range map[string]string{
		"/":            markerWarning,
		wire.PathReady: "ok, but " + markerWarning,
		wire.PathReady + "?" + readiness.JSONFormatQueryString: `{"name":"founding-marker","level":"warn","text":"` + markerWarning,
		wire.PathMetrics: `dcann_check{level="warn",name="founding-marker"} 1`,
	} {
		if got := string(get(n.publicHandler(), path)); !strings.Contains(got, want) || strings.Contains(got, host) {
			t.Errorf("%s: got %s, want %q, and no address of a witness", path, got, want)
		}
	}
}

// Only the leader contacts the witnesses, but the operator may query any node for the status.
func TestFollowerShowsWhyLeaderDoesNotPublish(t *testing.T) {
	t.Parallel()
	witnesses, _ := brokenWitness(t, http.StatusServiceUnavailable)
	signer := testkit.Key()
	nodes := runNodes(t, func(c *Config) {
		c.LogHost = "registry.example"
		c.CheckpointSigner = signer
		c.Witnesses = witnesses
	}, func(*Node) {})

	for _, n := range nodes {
		testkit.RetryUntilOK(t, func() error {
			w := httptest.NewRecorder()
			n.adminServer().Handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, wire.PathCluster, nil))

			var o wire.Overview
			err := wire.Decode(w.Body.Bytes(), &o)
			if err == nil && !strings.Contains(strings.Join(o.Warnings, "\n"), "too few witnesses") {
				return fmt.Errorf("%s warns of %q, want the leader's lack of witnesses", o.Node, o.Warnings)
			}
			return err
		})
	}
}

// "dcann cluster status --check" tolerates the "no witness" warning, so Overview.NoWitness must say which warning that is.
func TestClusterStatusIdentifiesWarningAboutNoWitness(t *testing.T) {
	t.Parallel()
	n := runNode(t, func(*Config) {})
	w := httptest.NewRecorder()
	n.adminServer().Handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, wire.PathCluster, nil))

	var o wire.Overview
	if err := wire.Decode(w.Body.Bytes(), &o); err != nil || o.NoWitness == "" || !slices.Contains(o.Warnings, o.NoWitness) {
		t.Errorf("got %q, %v: expected one of the warnings %q", o.NoWitness, err, o.Warnings)
	}
}

package node

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The founding marker file records that the registry was bootstrapped. A node that cannot write it runs with a warning, and keeps
// trying.
func TestNodeWarnsWhileBootstrapMarkerFileIsUnwritable(t *testing.T) {
	t.Parallel()
	markerDir := filepath.Join(t.TempDir(), "missing")
	policy, _ := signedPolicy(t, "xa")
	n := runNode(t, func(c *Config) {
		c.Dev = false
		c.Policy = policy
		c.LogHost = "registry.example"
		c.CheckpointSigner = testkit.Key() // without a key file, no marker file can be written beside the key
		c.MarkerDir = markerDir
	})
	warnings := func() []string { return n.checks(n.current.Load()).Warnings() }

	if got := warnings(); !slices.Contains(got, markerWarning) {
		t.Fatalf("without a directory for the marker, /readyz warns of %q, want %q", got, markerWarning)
	}

	if err := os.Mkdir(markerDir, 0o700); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "the warning ends", func() bool { return !slices.Contains(warnings(), markerWarning) })
	if got := n.foundingMarkers().ExistingPaths(); len(got) != 1 {
		t.Errorf("the markers are %q, want one", got)
	}
}

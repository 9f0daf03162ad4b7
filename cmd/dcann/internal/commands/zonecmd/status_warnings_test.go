package zonecmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// The lack of witnesses is left out: by the name of its check, and by its words only for a node of 0.20.0.
func TestNodeWarningsOmitNoWitness(t *testing.T) {
	t.Parallel()
	for _, report := range []string{
		`{"ready":true,"warnings":["alone","stale"],"checks":[{"name":"no-witness","level":"warn","text":"alone"}]}`,
		`{"ready":true,"warnings":["no witness is configured","stale"]}`,
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, report) }))
		t.Cleanup(node.Close)

		if got := nodeWarnings(t.Context(), []string{node.URL}, node.Client().Transport); !slices.Equal(got, []string{"stale"}) {
			t.Errorf("%s: got %q, expected only the warning stale", report, got)
		}
	}
}

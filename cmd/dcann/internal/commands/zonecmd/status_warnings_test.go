package zonecmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestZoneStatusHidesNodeWarningAboutLackOfWitnesses(t *testing.T) {
	t.Parallel()
	const report = `{"ready":true,"warnings":["alone","stale"],"checks":[{"name":"no-witness","level":"warn","text":"alone"}]}`
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, report) }))
	t.Cleanup(node.Close)

	if got := nodeWarnings(t.Context(), []string{node.URL}, node.Client().Transport); !slices.Equal(got, []string{"stale"}) {
		t.Errorf("got %q, expected only the warning stale", got)
	}
}

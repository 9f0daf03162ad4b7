package root

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry/wire"
)

// withoutPrivateRoute answers the request for a holder's private strands with 404, like an early release that lacks the
// route.
func withoutPrivateRoute(w http.ResponseWriter, r *http.Request, backend http.Handler) {
	if !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) {
		backend.ServeHTTP(w, r)
		return
	}
	w.Header().Set("Content-Type", wire.TypeProblem)
	w.WriteHeader(http.StatusNotFound)
	_, _ = w.Write([]byte(`{"type":"about:blank","title":"Not Found","status":404,"detail":"no such path: /openapi.yaml lists them"}`))
}

// testReadFromOlderNode checks that commands fall back on the wallet's own list of strands, and say why. It is a case of
// TestPassportCommandsWithKeyFiles.
func testReadFromOlderNode(t *testing.T, h keyHolder) {
	h.interceptPosts(withoutPrivateRoute)
	for _, command := range []string{"passport show", "strand list", "passport history"} {
		code, out, output := h.run(t.Context(), append(strings.Fields(command), "--key", h.file("phone"), h.id)...)
		if code != program.ExitOK || !strings.Contains(out, "purchases") || !strings.Contains(output, "runs an older release") ||
			strings.Contains(output+out, "unverifiable") || strings.Contains(output+out, "key with --key") {
			t.Errorf("%s: exit code %d: %s\n%s\nexpected the strand, and only a note about the older release",
				command, code, output, out)
		}
	}
	h.expectExit(program.ExitRefused, "runs an older release", "strand", "remove", "--yes", "--key", h.file("phone"), "--id", "other", h.id)

	// The 404 of a proxy says nothing about the node's release.
	h.interceptPosts(func(w http.ResponseWriter, r *http.Request, _ http.Handler) { http.NotFound(w, r) })
	h.expectExit(program.ExitRefused, "a proxy or another web server", "strand", "list", "--key", h.file("phone"), h.id)
}

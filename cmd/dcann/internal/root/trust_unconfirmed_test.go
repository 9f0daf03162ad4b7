package root

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/wire"
)

// The node describes itself, but serves no read that needs a leader. trust_after_restore.txtar has a real cluster.
func TestUnconfirmedLogIsPrintedOnlyWithoutPendingRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		response := rogue.Must(http.Get(e.urls["xa"] + wire.PathRegistry))
		defer response.Body.Close()
		description := string(rogue.Must(io.ReadAll(response.Body)))

		for member, want := range map[string]struct {
			code    int
			message string
		}{
			`,"restorePending":false`: {program.ExitOK, "if other nodes were restored"},
			`,"restorePending":true`:  {3, "was restored or recovered"},
			"":                        {3, "whether it was restored"},
		} {
			node := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != wire.PathRegistry {
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				}
				w.Header().Set("Content-Type", "application/json")
				io.WriteString(w, strings.Replace(description, `,"restorePending":false`, member, 1))
			}))
			t.Cleanup(node.Close)

			for _, command := range []string{"trust --registry", "zone entry --cluster ./xa --operator o --contact c --endpoint"} {
				code, printed, said := e.run(t.Context(), e.words("%s %s --retry 5s", command, node.URL)...)
				namesLog := strings.Contains(printed, "xa.example/xa+")
				if code != want.code || !strings.Contains(said, want.message) || namesLog != (code == program.ExitOK) {
					t.Errorf("%s, with %q: exit code %d, output %q, messages %q: want %v", command, member, code, printed, said, want)
				}
			}
		}
	})
}

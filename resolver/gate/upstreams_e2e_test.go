//go:build e2e

package gate_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// TestUpstreamContract puts a gate before real servers.
func TestUpstreamContract(t *testing.T) {
	t.Parallel()
	for _, server := range []struct {
		name   string
		start  func(testing.TB) string
		habits []string // that dcann gate check must report
	}{
		{"nginx", storagetest.Nginx, []string{"ignores If-None-Match", `".dot"`}},
		{"Apache", storagetest.Apache, []string{"labels .gz", "deletes a folder"}},
		{"sabre", storagetest.Sabre, []string{"loses a body without a length"}},
		{"rclone", storagetest.Rclone, []string{`"CASE"`}},
		{"Solid", storagetest.Solid, []string{"has no MOVE", `"a:b"`}},
	} {
		t.Run(server.name, func(t *testing.T) {
			t.Parallel()
			base := server.start(t)
			whole := must(upstream.New(base, upstream.Options{}))
			habits := habitsOf(t, whole)
			t.Log(habits)
			if slices.ContainsFunc(server.habits, func(h string) bool { return !strings.Contains(habits, h) }) {
				t.Errorf("expected the habits %q", server.habits)
			}
			storagetest.Must(t, whole.Create(t.Context(), "vault/made", "", strings.NewReader("x")))
			s := checkUpstream(gatetest.New(t), must(upstream.New(base+"vault/", upstream.Options{})))
			if server.name != "Solid" { // the gate alone judges shapes, and Solid is slow to answer so many requests
				checkShapes(s)
				s.Refresh()
			} else {
				answer, listing := s.send(s.shopSession(s.giveGrant(nil)), "GET", s.path+"/", "", "Accept", "text/turtle")
				if answer.StatusCode != http.StatusOK || !strings.Contains(listing, "ldp:contains") || answer.Header.Get("Link") != "" {
					t.Errorf("the container: %s %v\n%s", answer.Status, answer.Header, listing)
				}
			}
			s.wantReason("", whole.RemoveAll(t.Context(), "vault/s/"))
			s.Refresh()
			checkUpstreamDataLoss(s)
			s.Refresh()
			s.wantReason("", whole.RemoveAll(t.Context(), "vault/"))
			checkUpstreamOutage(s)
			s.equal(len(must(whole.ListAll(t.Context(), "vault/"))), 0)
		})
	}
}

//go:build e2e

package gate_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage/storagetest"
)

// TestGateWorksWithRealUpstreamServers puts a gate in front of real file servers.
func TestGateWorksWithRealUpstreamServers(t *testing.T) {
	t.Parallel()
	for _, server := range []struct {
		name   string
		start  func(testing.TB) string
		habits []string // the server's quirks, which "dcann gate check" must report
	}{
		{name: "nginx", start: storagetest.StartNginxWebDAV, habits: []string{"ignores If-None-Match", `".dot"`}},
		{name: "Apache", start: storagetest.StartApacheWebDAV, habits: []string{"labels .gz", "deletes a folder"}},
		{name: "sabre", start: storagetest.StartSabreWebDAV},
		{name: "rclone", start: storagetest.StartRcloneWebDAV, habits: []string{`"CASE"`}},
		{name: "Solid", start: storagetest.StartSolidServer, habits: []string{`"a:b"`}},
	} {
		t.Run(server.name, func(t *testing.T) {
			t.Parallel()
			base := server.start(t)
			whole := must(upstream.New(base, upstream.Options{}))
			habits := quirksOf(t, whole)
			t.Log(habits)
			if slices.ContainsFunc(server.habits, func(h string) bool { return !strings.Contains(habits, h) }) {
				t.Errorf("got the habits %q, want among them %q", habits, server.habits)
			}

			// Put the gate's files under vault/, so that the test can later delete them all.
			_, _, err := whole.Put(t.Context(), "vault/", "made", upstream.Upload{Body: strings.NewReader("x"), Size: 1})
			storagetest.Must(t, err)
			s := checkUpstream(gatetest.New(t), must(upstream.New(base+"vault/", upstream.Options{})))

			// For Solid, check the Turtle listing instead of shapes (record schemas).
			if server.name != "Solid" { // shapes do not depend on the server, and Solid is too slow for so many requests
				checkShapes(s)
				s.ExpireCaches()
			} else {
				answer, listing := s.send(s.shopSession(s.giveGrant(nil)), "GET", s.path+"/", "", "Accept", "text/turtle")
				if answer.StatusCode != http.StatusOK || !strings.Contains(listing, "ldp:contains") || answer.Header.Get("Link") != "" {
					t.Errorf("Turtle listing: got %s %v\n%s\nwant 200 with ldp:contains, and no Link",
						answer.Status, answer.Header, listing)
				}
			}

			// The server loses the customers' folders.
			s.noError(whole.RemoveAll(t.Context(), "vault/s/"))
			s.ExpireCaches()
			checkUpstreamDataLoss(s)

			// Next, the server loses the gate's root folder, which the gate must not recreate.
			s.ExpireCaches()
			s.noError(whole.RemoveAll(t.Context(), "vault/"))
			checkUpstreamOutage(s)
			s.equal("listed files", len(must(whole.ListIncludingInvalidNames(t.Context(), "vault/"))), 0)
		})
	}
}

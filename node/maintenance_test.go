package node

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/node/peer"
)

func TestExpiredCertificateIsLoggedOnceAsError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := peer.Config{Name: "n1", Listen: "127.0.0.1:0"}
		c.Cert, c.Key, c.CA = newTestAuthority(t).issue("n1") // valid for an hour
		mesh, err := peer.Open(c)
		if err != nil {
			t.Fatal(err)
		}
		_ = mesh.Close() // an open listener would stop the synctest clock

		var log strings.Builder
		var logged []string
		n := &Node{log: slog.New(slog.NewTextHandler(&log, nil)), mesh: mesh}
		for _, wantErrors := range []int{0, 1, 1} {
			time.Sleep(55 * time.Minute)
			logged = n.logPeerWarnings(logged)
			if strings.Count(log.String(), `level=ERROR msg="certificate expired"`) != wantErrors {
				t.Errorf("got the log\n%s\nwant %d errors", &log, wantErrors)
			}
		}
	})
}

package operatorcmd

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func TestMemberRemovalReportsTrueOutcomeAfterLostResponse(t *testing.T) {
	unavailable := registry.Errorf(registry.Unavailable, "not now")
	for name, test := range map[string]struct {
		later    error // the node's response to every retry
		overview wire.Overview
		removed  bool
	}{
		"the first try did nothing":   {removed: true},
		"the first try removed it":    {later: registry.Errorf(registry.NotFound, "no such node"), removed: true},
		"the node has removed itself": {later: unavailable, overview: wire.Overview{Node: "n1", Removed: true}, removed: true},
		"a former member is asked":    {later: unavailable, overview: wire.Overview{Node: "n2", Removed: true}},
		"no leader is elected":        {later: unavailable, overview: wire.Overview{Node: "n1"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var tries atomic.Int32
				address := serveNode(t, adminrpc.JSONHandler(func(r *http.Request) (any, error) {
					if r.URL.Path == wire.PathCluster {
						return test.overview, nil
					}
					if tries.Add(1) == 1 {
						panic(http.ErrAbortHandler)
					}
					return nil, test.later
				}))

				var flags nodeFlags
				c := new(cobra.Command)
				flags.add(c)
				if err := c.Flags().Set("admin", address); err != nil {
					t.Fatal(err)
				}
				op, err := flags.client(&program.Session{Retry: time.Second}, c)
				if err != nil {
					t.Fatal(err)
				}

				err = op.remove(t.Context(), "n1")
				if (err == nil) != test.removed || err != nil && cause.Of(err) != cause.OutcomeUnknown {
					t.Errorf("got %v with the cause %q, want success (%t) or else outcome-unknown", err, string(cause.Of(err)), test.removed)
				}
			})
		})
	}
}

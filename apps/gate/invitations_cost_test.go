package gate_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
)

// costScene is a gate with a list of accounts, whose upstream counts its requests.
type costScene struct {
	*scene
	list               []gate.InvitationRequest
	requests, listings atomic.Int64
}

const costAccounts = 40

// newCostScene names each account's folder by a format with its number.
func newCostScene(t *testing.T, format string) *costScene {
	s := &costScene{}
	var folders []string
	for i := range costAccounts {
		folders = append(folders, fmt.Sprintf(format, i))
		s.list = append(s.list, requestFor(fmt.Sprint(i), folders[i]))
	}

	server := webDAV(foldersWithFile(t, folders...))
	s.scene = newUpstreamScene(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.requests.Add(1)
		if r.Header.Get("Depth") == "1" {
			s.listings.Add(1)
		}
		server.ServeHTTP(w, r)
	}))
	return s
}

// run sends the list, and counts from zero.
func (s *costScene) run() []gate.Invited {
	s.requests.Store(0)
	s.listings.Store(0)
	results := s.inviteList(s.list...)
	for _, result := range results {
		s.noError(result.Refusal)
	}
	return results
}

func TestInvitationBatchChecksEachParentOnce(t *testing.T) {
	for _, c := range []struct {
		format               string
		perAccount, listings int64
	}{
		{"accounts/%d", 1, 0},
		{"accounts/anna%d", 2, 0}, // the second request shows that the server does not ignore case
		{"accounts/Müller%d", 1, 1},
	} {
		t.Run(c.format, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := newCostScene(t, c.format)
				s.run()

				const forRootAndParent = 3
				s.atMost("listings", s.listings.Load(), c.listings)
				s.atMost("requests", s.requests.Load(), forRootAndParent+c.listings+c.perAccount*costAccounts)
			})
		})
	}
}

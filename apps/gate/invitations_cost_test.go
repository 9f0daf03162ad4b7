package gate_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
)

// costScene has a gate whose upstream counts requests, and a list of accounts to invite.
type costScene struct {
	*scene
	list               []gate.InvitationRequest
	requests, listings atomic.Int64
}

const costAccounts = 40

// newCostScene returns a costScene in which account i has the folder fmt.Sprintf(format, i).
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

// The method run resets the request counters, and invites all accounts in the list.
func (s *costScene) run() []gate.InvitationResult {
	s.requests.Store(0)
	s.listings.Store(0)
	results := s.inviteList(s.list...)
	for _, result := range results {
		s.noError(result.Refusal)
	}
	return results
}

func TestInvitationBatchVerifiesEachParentFolderOnce(t *testing.T) {
	for _, c := range []struct {
		format               string
		perAccount, listings int64
	}{
		{"accounts/%d", 1, 0},
		{"accounts/anna%d", 2, 0}, // the second request checks that the server is case-sensitive
		{"accounts/Müller%d", 1, 1},
	} {
		t.Run(c.format, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newCostScene(t, c.format)
				s.run()

				const forRootAndParent = 3
				s.atMost("listings", s.listings.Load(), c.listings)
				s.atMost("requests", s.requests.Load(), forRootAndParent+c.listings+c.perAccount*costAccounts)
			})
		})
	}
}

func TestRepeatedInvitationBatchVerifiesOnlyNewAccounts(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newCostScene(t, "%d")
		first := s.run()
		s.run()
		s.equal("requests of a rerun", s.requests.Load(), int64(0))

		s.noError(s.vault.Gate.CustomerManager().CancelInvitation(s.Context(), first[0].ID))
		s.equal("the cancelled account gets a code", s.run()[0].Code != "", true)
		s.equal("requests for the root and its folder", s.requests.Load(), int64(2))
	})
}

func TestRepeatedBatchDoesNotReissueCancelledInvitation(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var duringCheck atomic.Pointer[func()]
		server := webDAV(foldersWithFile(t, "1", "2"))
		s := newUpstreamScene(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if act := duringCheck.Swap(nil); act != nil {
				(*act)()
			}
			server.ServeHTTP(w, r)
		}))
		earlier := s.inviteTo("1", "1")
		duringCheck.Store(new(func() { s.noError(s.vault.Gate.CustomerManager().CancelInvitation(s.Context(), earlier.ID)) }))

		results := s.inviteList(requestFor("1", "missing"), requestFor("2", "2"))
		s.equal("code for the unchecked folder", results[0].Code, "")
		s.contains(fmt.Sprint(results[0].Refusal), "has just ended")
		s.noError(results[1].Refusal)
	})
}

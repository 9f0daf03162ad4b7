package gate_test

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/vault"
)

// With the parameter "before", the gate lists receipts newest first, and an empty value starts at the newest. Any page size must
// yield each receipt once. Each of Alice's grants leaves one receipt.
func TestReceiptsCanBePagedNewestFirst(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		answer, body := s.send(s.holder(), "GET", "dcann/receipts?before=", "")
		s.equal("empty listing", answer.Status+body, "200 OK")
		for _, gap := range []time.Duration{0, 300 * 24 * time.Hour, time.Minute} { // bursts of grants, with long gaps between them
			s.AdvanceClock(gap)
			for range 8 {
				s.giveGrant(nil)
			}
		}

		// The expected result is the forward listing, reversed.
		as := s.holder()
		var want []vault.ReceiptLine
		for line, err := range as.Receipts(s.Context(), "") {
			s.noError(err)
			want = append(want, line)
		}
		slices.Reverse(want)

		for _, limit := range []int{1, 3, 1000} {
			var got []vault.ReceiptLine
			for before, more := "", true; more; {
				_, body := s.send(as, "GET", fmt.Sprintf("dcann/receipts?before=%s&limit=%d", before, limit), "")
				s.equal("page size", strings.Count(body, "\n"), min(limit, len(want)-len(got)))
				more = body != ""
				for text := range strings.Lines(body) {
					var line vault.ReceiptLine
					s.noError(json.Unmarshal([]byte(text), &line))
					got = append(got, line)
					before = line.Cursor
				}
			}

			if !slices.Equal(got, want) {
				t.Fatalf("pages of %d: got %v, want %v", limit, got, want)
			}
		}

		for _, query := range []string{"before=x", "before=-1", "before=&after=1", "limit=0", "limit=1001"} {
			answer, _ := s.send(as, "GET", "dcann/receipts?"+query, "")
			s.equal("status for "+query, answer.StatusCode, http.StatusBadRequest)
		}
	})
}

// In the holder's list of grants, a live grant has no receipt, and a revoked grant has its revocation receipt.
func TestGrantListIncludesRevocationReceipt(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		name := s.giveGrant(nil).Name
		s.equal("receipt of a live grant", must(s.holder().Holder(s.Context())).Grants[0].Receipt, "")
		ended := must(s.holder().Revoke(s.Context(), name))
		s.equal("receipt of a revoked grant", must(s.holder().Holder(s.Context())).Grants[0].Receipt, ended.Text())
	})
}

package debts

import (
	"encoding/json/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The browser wallet is tested with the same vectors, in apps/webwallet/test/offers.mjs.
func TestDebtStatementMatchesTestVectors(t *testing.T) {
	var vectors struct {
		Statement struct {
			Now         int64
			Totals, CSV []string
			Grants      []struct {
				Name, Replaces grant.Name
				Company, Nonce string
				ID             registry.ID
				Days           [2]int64 // the day of issue and the day of expiry
				Gives          *grant.Consideration
				End            int64 // the day of the revocation, or 0
				Accesses       int64
				Incomplete     bool
			}
		}
	}

	text, err := os.ReadFile("../../offers/testdata/vectors.json")
	if err == nil {
		err = json.Unmarshal(text, &vectors, json.MatchCaseInsensitiveNames(true))
	}
	if err != nil {
		t.Fatal(err)
	}

	want := vectors.Statement
	var lines []Line
	for _, v := range want.Grants {
		g := grant.Content{
			Grantee:    grant.Grantee{ID: v.ID},
			Nonce:      v.Nonce,
			Iat:        v.Days[0] * day,
			Exp:        v.Days[1] * day,
			Replaces:   v.Replaces,
			Permission: grant.Permission{Consideration: v.Gives},
		}

		receipts := slices.Repeat([]*grant.Receipt{{ReceiptContent: grant.ReceiptContent{Event: grant.EventRead}}},
			int(v.Accesses))
		if v.End > 0 {
			receipts = append(receipts, &grant.Receipt{ReceiptContent: grant.ReceiptContent{
				Event: grant.EventRevoked,
				Iat:   v.End * day,
			}})
		}

		line := NewLine(v.Name, &g, receipts, time.Unix(want.Now, 0))
		line.Company = v.Company
		line.Complete = !v.Incomplete
		lines = append(lines, line)
	}

	statement := NewStatement(lines)
	var totals []string
	for _, total := range statement.Totals {
		totals = append(totals, string(total.CompanyID)+" "+total.Owed+" "+total.Currency)
	}
	if !slices.Equal(totals, want.Totals) {
		t.Errorf("totals: got %q, want %q", totals, want.Totals)
	}

	wantCSV := "\ufeff" + strings.Join(want.CSV, "\r\n") + "\r\n"
	if got := statement.CSV(); got != wantCSV {
		t.Errorf("CSV: got\n%s\nwant\n%s", got, wantCSV)
	}
}

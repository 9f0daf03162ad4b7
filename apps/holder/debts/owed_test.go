package debts

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// The grant lasts 90 days, and is used three times. It pays once, per access, or per 30 days (P30D).
func TestOwedAmountFollowsPaymentTerms(t *testing.T) {
	t.Parallel()
	on := func(days int64, e grant.Event) *grant.Receipt {
		return &grant.Receipt{ReceiptContent: grant.ReceiptContent{Event: e, Iat: days * day}}
	}
	used := []*grant.Receipt{on(0, grant.EventGranted), on(1, grant.EventRead), on(2, grant.EventAppended),
		on(3, grant.EventRead)}

	for _, test := range []struct {
		amount, per string
		replaces    grant.Name
		receipts    []*grant.Receipt
		today       int64
		want        string
	}{
		{amount: "2.5", per: "once", replaces: "", receipts: used, today: 10, want: "2.50"},
		// A grant that replaces another does not earn the one-time payment again.
		{amount: "2.5", per: "once", replaces: "an earlier grant", receipts: used, today: 10, want: "0.00"},
		{amount: "0.0011", per: "access", replaces: "", receipts: used, today: 10, want: "0.0033"},
		// Payment accrues until today (45 days), until the expiry (90 days), or until the revocation (10 days).
		{amount: "3", per: "P30D", replaces: "", receipts: used, today: 45, want: "4.50"},
		{amount: "3", per: "P30D", replaces: "", receipts: used, today: 500, want: "9.00"},
		{amount: "3", per: "P30D", replaces: "", receipts: append(used, on(10, grant.EventRevoked)), today: 45, want: "1.00"},
	} {
		g := grant.Content{Exp: 90 * day, Replaces: test.replaces}
		g.Consideration = &grant.Consideration{Kind: "money", Amount: test.amount, Per: test.per}
		if got := AmountOwed(&g, test.receipts, time.Unix(test.today*day, 0)); got != test.want {
			t.Errorf("%s per %s, on day %d: got %s, want %s", test.amount, test.per, test.today, got, test.want)
		}
	}
}

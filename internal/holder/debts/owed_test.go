package debts

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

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
		{"2.5", "once", "", used, 10, "2.50"},
		{"2.5", "once", "an earlier grant", used, 10, "0.00"},
		{"0.0011", "access", "", used, 10, "0.0033"},
		{"3", "P30D", "", used, 45, "4.50"},
		{"3", "P30D", "", used, 500, "9.00"},
		{"3", "P30D", "", append(used, on(10, grant.EventRevoked)), 45, "1.00"},
	} {
		g := grant.Content{Exp: 90 * day, Replaces: test.replaces}
		g.Consideration = &grant.Consideration{Kind: "money", Amount: test.amount, Per: test.per}
		if got := Owed(&g, test.receipts, time.Unix(test.today*day, 0)); got != test.want {
			t.Errorf("%s for %s, on day %d: %s: expected %s", test.amount, test.per, test.today, got, test.want)
		}
	}
}

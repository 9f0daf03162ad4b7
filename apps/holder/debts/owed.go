package debts

import (
	"math/big"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const day = 24 * 3600 // seconds

// AmountOwed returns the amount that a grant has earned, with at least two decimal places. If the promised amount needs more
// places, as 0.005 does, the result has that many.
func AmountOwed(g *grant.Content, receipts []*grant.Receipt, now time.Time) string {
	end, accesses := used(g, receipts, now)
	amount, _ := new(big.Rat).SetString(g.Consideration.Amount) // grant.Parse has checked it
	digits, _ := amount.FloatPrec()
	return earned(g, end, accesses).FloatString(max(2, digits))
}

// The function "used" returns the Unix time up to which the grant has been active, and the number of reads and appends.
func used(g *grant.Content, receipts []*grant.Receipt, now time.Time) (end, accesses int64) {
	end = min(now.Unix(), g.Exp)
	for _, r := range receipts {
		if r.Event.Ends() {
			end = min(end, r.Iat)
		} else if r.Event == grant.EventRead || r.Event == grant.EventAppended {
			accesses++
		}
	}
	return max(end, g.Iat), accesses
}

// The function "earned" returns the amount that a grant has earned. A periodic amount accrues for each full day of the grant's
// lifetime. A one-off amount is due only for the first grant, not for its successors.
func earned(g *grant.Content, end, accesses int64) *big.Rat {
	times := new(big.Rat)
	switch period, err := registry.ParseDays(g.Consideration.Per); {
	case err == nil:
		times.SetFrac64((end-g.Iat)/day, int64(period))
	case g.Consideration.Per == "access":
		times.SetInt64(accesses)
	case g.Replaces == "":
		times.SetInt64(1)
	}
	amount, _ := new(big.Rat).SetString(g.Consideration.Amount)
	return times.Mul(times, amount)
}

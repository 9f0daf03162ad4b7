package debts

import (
	"math/big"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const day = 24 * 3600 // seconds

// Owed adds up the money of a grant, rounded to the digits of its amount.
func Owed(g *grant.Content, receipts []*grant.Receipt, now time.Time) string {
	end, accesses := used(g, receipts, now)
	amount, _ := new(big.Rat).SetString(g.Consideration.Amount) // grant.Parse has checked it
	digits, _ := amount.FloatPrec()
	return earned(g, end, accesses).FloatString(max(2, digits))
}

// used returns until when a grant has lived so far, and how many accesses it has had.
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

// earned returns the money of a grant. An amount for some days counts for each whole day of the grant's life. An amount
// that is due once counts for the first grant, and not for its successors.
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

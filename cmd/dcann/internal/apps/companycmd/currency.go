package companycmd

import (
	"golang.org/x/text/currency"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/grant"
)

// warnOfCurrency warns if a promised payment is in an unknown currency. This is not an error, because the built-in list can be
// outdated.
func warnOfCurrency(s *program.Session, c *grant.Consideration) {
	if c == nil || len(c.Currency) != 3 { // a code of any other length is rejected later, at signing
		return
	}
	if _, err := currency.ParseISO(c.Currency); err == nil {
		return
	}
	var inUse []string
	for all := currency.Query(); all.Next(); {
		inUse = append(inUse, all.Unit().String())
	}
	s.Say("WARNING: --pay: %s is not a currency that dcann knows from ISO 4217%s", c.Currency, input.DidYouMean(c.Currency, inUse))
}

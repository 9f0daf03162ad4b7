// Package debts computes what companies owe a holder, from grants and their verified receipts. It does no I/O.
package debts

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Statement lists what companies owe the holder. The browser wallet computes the same statement, and the test vectors
// in package offers check both.
type Statement struct {
	Lines  []Line         `json:"lines"`
	Totals []CompanyTotal `json:"totals"`
}

// Line is one row of a Statement: the amount that one grant has earned so far.
type Line struct {
	Company   string               `json:"company"`
	CompanyID registry.ID          `json:"companyId"`
	Grant     grant.Name           `json:"grant"`
	Offer     string               `json:"offer,omitzero"` // the ID of the offer that the grant accepts
	From      string               `json:"from"`           // From and Until are dates in UTC
	Until     string               `json:"until"`
	Days      int64                `json:"days"`
	Accesses  int64                `json:"accesses"`
	Promise   *grant.Consideration `json:"promise"`
	Owed      string               `json:"owed,omitzero"` // empty for a discount
	// Complete is true if all receipts are present and valid, and the grant's predecessor, if it has one, is listed too.
	Complete bool `json:"complete"`

	issued   int64
	replaces grant.Name
	owed     *big.Int // in ten-thousandths of the currency unit
}

// CompanyTotal is the money that one company owes in one currency.
type CompanyTotal struct {
	Company   string      `json:"company"`
	CompanyID registry.ID `json:"companyId"`
	Owed      string      `json:"owed"`
	Currency  string      `json:"currency"`
	Complete  bool        `json:"complete"`

	owed *big.Int
}

// NewLine returns the Line for a grant that promises a payment or a discount. The caller sets Company and Complete.
func NewLine(name grant.Name, g *grant.Content, receipts []*grant.Receipt, now time.Time) Line {
	end, accesses := used(g, receipts, now)
	date := func(unix int64) string { return time.Unix(unix, 0).UTC().Format(time.DateOnly) }
	d := Line{CompanyID: g.Grantee.ID, Grant: name, Offer: g.OfferID(), From: date(g.Iat), Until: date(end),
		Days: (end - g.Iat) / day, Accesses: accesses, Promise: g.Consideration, issued: g.Iat, replaces: g.Replaces}
	if d.Promise.Kind == "money" {
		exact := earned(g, end, accesses)
		exact.Mul(exact, big.NewRat(10_000, 1))
		d.owed = new(big.Int).Quo(exact.Num(), exact.Denom())
		d.Owed = decimal(d.owed)
	}
	return d
}

// The decimal function formats n with two to four decimal places. The unit of n is ten-thousandths.
func decimal(n *big.Int) string {
	return strings.TrimSuffix(strings.TrimSuffix(new(big.Rat).SetFrac(n, big.NewInt(10_000)).FloatString(4), "0"), "0")
}

// NewStatement sorts lines, and totals their amounts by company and currency.
func NewStatement(lines []Line) Statement {
	slices.SortFunc(lines, func(a, b Line) int {
		return cmp.Or(cmp.Compare(a.Company, b.Company), cmp.Compare(a.CompanyID, b.CompanyID), cmp.Compare(a.issued, b.issued),
			cmp.Compare(a.Grant, b.Grant))
	})

	listed := map[grant.Name]bool{}
	for _, l := range lines {
		listed[l.Grant] = true
	}

	var totals []CompanyTotal
	for n := range lines {
		l := &lines[n]
		l.Complete = l.Complete && (l.replaces == "" || listed[l.replaces])
		if l.owed == nil {
			continue
		}

		i := slices.IndexFunc(totals,
			func(t CompanyTotal) bool { return t.CompanyID == l.CompanyID && t.Currency == l.Promise.Currency })
		if i < 0 {
			i = len(totals)
			totals = append(totals, CompanyTotal{l.Company, l.CompanyID, "", l.Promise.Currency, true, new(big.Int)})
		}
		t := &totals[i]
		t.owed.Add(t.owed, l.owed)
		t.Owed = decimal(t.owed)
		t.Complete = t.Complete && l.Complete
	}
	return Statement{lines, totals}
}

// CSV formats the lines as CSV (RFC 4180). It starts with a byte order mark, so that spreadsheets detect UTF-8.
func (d Statement) CSV() string {
	var text strings.Builder
	text.WriteString(table.BOM + csvLine("company", "company_id", "grant", "offer", "from", "until", "days", "accesses", "amount",
		"currency", "per", "discount_percent", "owed", "receipts"))

	for _, l := range d.Lines {
		percent := ""
		receipts := "incomplete"
		if l.Promise.Percent > 0 {
			percent = fmt.Sprint(l.Promise.Percent)
		}
		if l.Complete {
			receipts = "complete"
		}
		text.WriteString(csvLine(l.Company, string(l.CompanyID), string(l.Grant), l.Offer, l.From, l.Until, fmt.Sprint(l.Days),
			fmt.Sprint(l.Accesses), l.Promise.Amount, l.Promise.Currency, l.Promise.Per, percent, l.Owed, receipts))
	}
	return text.String()
}

func csvLine(cells ...string) string {
	for i, cell := range cells {
		cells[i] = `"` + strings.ReplaceAll(table.EscapeFormulas(cell, ','), `"`, `""`) + `"`
	}
	return strings.Join(cells, ",") + "\r\n"
}

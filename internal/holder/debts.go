package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Debts is the statement of what companies owe her. The wallet in a browser makes the same: the vectors of package offers
// hold both to that.
type Debts struct {
	Lines  []Debt  `json:"lines"`
	Totals []Total `json:"totals"`
}

// Debt is what one grant has brought her so far.
type Debt struct {
	Company   string               `json:"company"`
	CompanyID registry.ID          `json:"companyId"`
	Grant     grant.Name           `json:"grant"`
	Offer     string               `json:"offer,omitzero"` // the id of the one that the grant accepts
	From      string               `json:"from"`           // days in UTC
	Until     string               `json:"until"`
	Days      int64                `json:"days"`
	Accesses  int64                `json:"accesses"`
	Promise   *grant.Consideration `json:"promise"`
	Owed      string               `json:"owed,omitzero"` // empty for a discount
	Complete  bool                 `json:"complete"`      // no receipt is wrong or missing, nor the grant that it replaces

	issued   int64
	replaces grant.Name
	owed     *big.Int // in ten-thousandths
}

// Total is the money that one company owes in one currency.
type Total struct {
	Company   string      `json:"company"`
	CompanyID registry.ID `json:"companyId"`
	Owed      string      `json:"owed"`
	Currency  string      `json:"currency"`
	Complete  bool        `json:"complete"`

	owed *big.Int
}

// Debts checks the receipts of those grants that promise her something. The result and the error are as for Receipts.
func (h *Holder) Debts(ctx context.Context, grants []*Grant) (_ Debts, faults error) {
	byVault := map[registry.ID][]*Grant{}
	for _, g := range grants {
		if g.grant.Consideration != nil {
			byVault[g.Provider] = append(byVault[g.Provider], g)
		}
	}
	var lines []Debt
	for _, grants := range byVault {
		_, err := h.Receipts(ctx, grants)
		faults = errors.Join(faults, err)
		for _, g := range grants {
			line := debtOf(g.Name, &g.grant.Content, g.receipts, h.Wallet.Now())
			line.Company, line.Complete = g.Company, err == nil && g.held != Unknown && len(g.receipts) > 0
			lines = append(lines, line)
		}
	}
	return addUp(lines), faults
}

func debtOf(name grant.Name, g *grant.Content, receipts []*grant.Receipt, now time.Time) Debt {
	end, accesses := used(g, receipts, now)
	date := func(unix int64) string { return time.Unix(unix, 0).UTC().Format(time.DateOnly) }
	d := Debt{CompanyID: g.Grantee.ID, Grant: name, Offer: g.OfferID(), From: date(g.Iat), Until: date(end),
		Days: (end - g.Iat) / day, Accesses: accesses, Promise: g.Consideration, issued: g.Iat, replaces: g.Replaces}
	if d.Promise.Kind == "money" {
		exact := earned(g, end, accesses)
		exact.Mul(exact, big.NewRat(10_000, 1))
		d.owed = new(big.Int).Quo(exact.Num(), exact.Denom())
		d.Owed = decimal(d.owed)
	}
	return d
}

// decimal writes ten-thousandths with two to four digits after the point.
func decimal(n *big.Int) string {
	return strings.TrimSuffix(strings.TrimSuffix(new(big.Rat).SetFrac(n, big.NewInt(10_000)).FloatString(4), "0"), "0")
}

func addUp(lines []Debt) Debts {
	slices.SortFunc(lines, func(a, b Debt) int {
		return cmp.Or(cmp.Compare(a.Company, b.Company), cmp.Compare(a.CompanyID, b.CompanyID), cmp.Compare(a.issued, b.issued),
			cmp.Compare(a.Grant, b.Grant))
	})
	listed := map[grant.Name]bool{}
	for _, l := range lines {
		listed[l.Grant] = true
	}
	var totals []Total
	for n := range lines {
		l := &lines[n]
		l.Complete = l.Complete && (l.replaces == "" || listed[l.replaces])
		if l.owed == nil {
			continue
		}
		i := slices.IndexFunc(totals, func(t Total) bool { return t.CompanyID == l.CompanyID && t.Currency == l.Promise.Currency })
		if i < 0 {
			i, totals = len(totals), append(totals, Total{l.Company, l.CompanyID, "", l.Promise.Currency, true, new(big.Int)})
		}
		t := &totals[i]
		t.Owed, t.Complete = decimal(t.owed.Add(t.owed, l.owed)), t.Complete && l.Complete
	}
	return Debts{lines, totals}
}

// CSV returns the lines as a table (RFC 4180), with the mark by which spreadsheets know UTF-8.
func (d Debts) CSV() string {
	var table strings.Builder
	table.WriteString("\ufeff" + csvLine("company", "company_id", "grant", "offer", "from", "until", "days", "accesses", "amount",
		"currency", "per", "discount_percent", "owed", "receipts"))
	for _, l := range d.Lines {
		percent, receipts := "", "incomplete"
		if l.Promise.Percent > 0 {
			percent = fmt.Sprint(l.Promise.Percent)
		}
		if l.Complete {
			receipts = "complete"
		}
		table.WriteString(csvLine(l.Company, string(l.CompanyID), string(l.Grant), l.Offer, l.From, l.Until, fmt.Sprint(l.Days),
			fmt.Sprint(l.Accesses), l.Promise.Amount, l.Promise.Currency, l.Promise.Per, percent, l.Owed, receipts))
	}
	return table.String()
}

// formula matches what a spreadsheet would compute. Some split a line at semicolons, also in quotes.
var formula = regexp.MustCompile(`(^|[;\t\r\n])([\s\p{Z}"]*[=+@-])`)

func csvLine(cells ...string) string {
	for i, cell := range cells {
		cells[i] = `"` + strings.ReplaceAll(formula.ReplaceAllString(cell, "$1'$2"), `"`, `""`) + `"`
	}
	return strings.Join(cells, ",") + "\r\n"
}

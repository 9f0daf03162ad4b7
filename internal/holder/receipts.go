package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Receipt is a verified receipt, as commands show it.
type Receipt struct {
	Time    time.Time   `json:"time"`
	Event   grant.Event `json:"event"`
	Grant   grant.Name  `json:"grant"`
	Seq     uint64      `json:"seq"`
	Grantee registry.ID `json:"grantee"`
	Company string      `json:"company"`
	Strands []string    `json:"strands"`
	File    string      `json:"file,omitzero"` // that was appended
	Text    string      `json:"receipt"`
}

// Owed is the money that a company has promised for one grant so far.
type Owed struct {
	Grant    grant.Name `json:"grant"`
	Company  string     `json:"company"`
	Amount   string     `json:"amount"`
	Currency string     `json:"currency"`
}

// Receipts are the receipts of some grants, oldest first, with what they add up to.
type Receipts struct {
	Receipts []Receipt `json:"receipts"`
	Owed     []Owed    `json:"owed"`
}

// Receipts fetches, verifies and keeps the receipts of grants. The result is good even with an error. That tells of
// vaults that were not reached, and has the kind Unverifiable for a receipt that is forged, missing or out of its chain.
func (h *Holder) Receipts(ctx context.Context, grants []*Grant) (out Receipts, faults error) {
	var providers []registry.ID
	for _, g := range grants {
		if g.held != Unknown {
			providers = append(providers, g.Provider)
		}
	}
	for _, provider := range unique(providers) {
		faults = errors.Join(faults, h.fetchReceipts(ctx, provider, grants))
	}
	for _, g := range grants {
		faults = errors.Join(faults, h.checkChain(g))
		for _, r := range g.receipts {
			strands := g.Strands
			if r.Path != "" {
				strands = []string{h.strandAt(g.Provider, r.Path)}
			}
			out.Receipts = append(out.Receipts,
				Receipt{time.Unix(r.Iat, 0).UTC(), r.Event, g.Name, r.Seq, g.Grantee, g.Company, strands, r.File, r.Text()})
		}
		if c := g.grant.Consideration; c != nil && c.Kind == "money" {
			out.Owed = append(out.Owed, Owed{g.Name, g.Company, owed(&g.grant.Content, g.receipts, h.Wallet.Now()), c.Currency})
		}
	}
	slices.SortStableFunc(out.Receipts, func(a, b Receipt) int { return a.Time.Compare(b.Time) })
	return out, faults
}

// fetchReceipts adds a vault's receipts to those of grants that it has.
func (h *Holder) fetchReceipts(ctx context.Context, provider registry.ID, grants []*Grant) (faults error) {
	s, err := h.session(ctx, provider)
	if err != nil {
		return err
	}
	byName, changed, shown := map[grant.Name]*Grant{}, map[*Grant]bool{}, map[grant.Name]bool{}
	for _, g := range grants {
		if g.Provider == provider {
			byName[g.Name] = g
		}
	}
	defer func() {
		for g := range changed {
			h.keep(g)
		}
	}()
	for line, err := range s.Receipts(ctx, "") {
		if err != nil {
			return errors.Join(faults, err)
		}
		r, err := grant.ParseReceipt(line.Receipt)
		if err != nil {
			return errors.Join(faults,
				registry.Errorf(registry.Unverifiable, "%s has sent something that is no receipt: %v", provider, err))
		}
		if g := byName[r.Grant]; g != nil {
			added, err := h.addReceipt(g, r)
			if faults, shown[r.Name] = errors.Join(faults, err), true; added {
				changed[g] = true
			}
		}
	}
	for _, g := range grants { // a vault may forget a grant that has ended, but no part of one
		hidden := slices.IndexFunc(g.receipts, func(r *grant.Receipt) bool { return !shown[r.Name] })
		if g.Provider == provider && g.held != Missing && hidden >= 0 {
			h.say("WARNING: %s no longer shows receipt %d of grant %s: it was restored from a backup, or hides it. "+
				"This wallet keeps it",
				h.nameOf(ctx, provider), g.receipts[hidden].Seq, g.Name)
		}
	}
	return faults
}

// addReceipt verifies a receipt and adds it to its grant, unless the grant has it. It needs the provider's session.
func (h *Holder) addReceipt(g *Grant, r *grant.Receipt) (added bool, err error) {
	at, found := slices.BinarySearchFunc(g.receipts, r, func(a, b *grant.Receipt) int {
		return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Name, b.Name))
	})
	if found {
		return false, nil
	}
	if err = r.VerifyAt(h.parties[g.Provider].Keyring); err == nil && r.Iss != g.Provider {
		err = fmt.Errorf("it is one of %s", r.Iss)
	}
	if err != nil {
		return false, registry.Errorf(registry.Unverifiable, "receipt %d of grant %s is not signed by %s: %v", r.Seq, g.Name,
			g.Provider, err)
	}
	g.receipts = slices.Insert(g.receipts, at, r)
	return true, nil
}

// owed adds up the money of a grant, rounded to the digits of its amount.
func owed(g *grant.Content, receipts []*grant.Receipt, now time.Time) string {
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

package holder

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/holder/debts"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Receipt is a verified receipt, in the form in which commands display it.
type Receipt struct {
	Time    time.Time   `json:"time"`
	Event   grant.Event `json:"event"`
	Grant   grant.Name  `json:"grant"`
	Seq     uint64      `json:"seq"`
	Grantee registry.ID `json:"grantee"`
	Company string      `json:"company"`
	Strands []string    `json:"strands"`
	File    string      `json:"file,omitzero"` // the file that was appended
	Text    string      `json:"receipt"`
}

// AmountOwed is the money that a company has promised for one grant so far.
type AmountOwed struct {
	Grant    grant.Name `json:"grant"`
	Company  string     `json:"company"`
	Amount   string     `json:"amount"`
	Currency string     `json:"currency"`
}

// ReceiptReport holds the verified receipts of some grants, oldest first, and the amounts owed under those grants.
type ReceiptReport struct {
	Receipts []Receipt    `json:"receipts"`
	Owed     []AmountOwed `json:"owed"`
}

// Receipts fetches, verifies and saves the receipts of the holder's grants.
type Receipts struct {
	device  *Device
	record  *record
	parties *parties
	gates   *gates
	store   *grantStore
}

// FetchAndVerify fetches, verifies and saves the receipts of grants. The result is valid even if there is an error. The error
// reports unreachable vaults, and has the kind Unverifiable if a receipt is forged, is missing or breaks its hash
// chain.
func (rc *Receipts) FetchAndVerify(ctx context.Context, grants []*Grant) (report ReceiptReport, errs error) {
	var providers []registry.ID
	for _, g := range grants {
		if g.held != lifecycle.Unknown {
			providers = append(providers, g.Provider)
		}
	}
	for _, provider := range unique(providers) {
		errs = errors.Join(errs, rc.fetch(ctx, provider, grants))
	}

	for _, g := range grants {
		errs = errors.Join(errs, rc.store.loadReceipts(g), rc.checkChain(g))
		for _, r := range g.receipts {
			strands := g.Strands
			if r.Path != "" {
				strands = []string{rc.record.strandAt(g.Provider, r.Path)}
			}
			report.Receipts = append(report.Receipts,
				Receipt{time.Unix(r.Iat, 0).UTC(), r.Event, g.Name, r.Seq, g.Grantee, g.Company, strands, r.File, r.Text()})
		}

		if c := g.grant.Consideration; c != nil && c.Kind == "money" {
			report.Owed = append(report.Owed, AmountOwed{g.Name, g.Company,
				debts.AmountOwed(&g.grant.Content, g.receipts, rc.device.now()), c.Currency})
		}
	}

	slices.SortStableFunc(report.Receipts, func(a, b Receipt) int { return a.Time.Compare(b.Time) })
	return report, errs
}

// fetch downloads a vault's receipts, and adds them to the given grants. It continues after an invalid receipt, and reports it in
// the returned error.
func (rc *Receipts) fetch(ctx context.Context, provider registry.ID, grants []*Grant) (faults error) {
	s, err := rc.gates.session(ctx, provider)
	if err != nil {
		return err
	}

	byName := map[grant.Name]*Grant{}
	changed := map[*Grant]bool{}
	shown := map[grant.Name]bool{}
	for _, g := range grants {
		if g.Provider != provider {
			continue
		}
		if err := rc.store.loadReceipts(g); err != nil {
			return err
		}
		byName[g.Name] = g
	}

	defer func() {
		for g := range changed {
			rc.store.keep(g)
		}
	}()

	for line, err := range s.Receipts(ctx, "") {
		if err != nil {
			return errors.Join(faults, err)
		}
		r, err := grant.ParseReceipt(line.Receipt)
		if err != nil {
			faults = errors.Join(faults,
				registry.Errorf(registry.Unverifiable, "%s sent an invalid receipt: %v", provider, err))
			continue
		}

		if g := byName[r.Grant]; g != nil {
			added, err := rc.add(g, r)
			faults = errors.Join(faults, err)
			shown[r.Name] = true
			if added {
				changed[g] = true
			}
		}
	}

	// Warn about saved receipts that the vault no longer shows. That is normal only if the vault has forgotten the whole grant.
	for _, g := range grants {
		omitted := slices.IndexFunc(g.receipts, func(r *grant.Receipt) bool { return !shown[r.Name] })
		if g.Provider == provider && g.held != lifecycle.Missing && omitted >= 0 {
			rc.device.say("WARNING: %s no longer shows receipt %d of grant %s: the vault was restored from a backup, "+
				"or is hiding the receipt. This wallet keeps its own copy",
				rc.parties.nameOf(ctx, provider), g.receipts[omitted].Seq, g.Name)
		}
	}
	return faults
}

// add verifies a receipt and adds it to its grant, unless the grant already has it. The provider's record must already be proved.
// Opening a session at the provider's gate proves the record.
func (rc *Receipts) add(g *Grant, r *grant.Receipt) (added bool, err error) {
	at, found := g.receiptIndex(r)
	if found {
		return false, nil
	}

	err = r.VerifyAt(rc.parties.proved[g.Provider].Keyring)
	if err == nil && r.Iss != g.Provider {
		err = fmt.Errorf("the receipt was issued by %s, not by the provider of the grant's vault", r.Iss)
	}
	if err != nil {
		g.void = append(g.void, r.Name)
		return false, registry.Errorf(registry.Unverifiable, "receipt %d of grant %s is not signed by %s: %v", r.Seq, g.Name,
			g.Provider, err)
	}

	g.receipts = slices.Insert(g.receipts, at, r)
	return true, nil
}

// CalculateDebts checks the receipts of the grants that promise a payment or a discount, and returns what is owed. As with
// FetchAndVerify, the result is valid even if there is an error.
func (rc *Receipts) CalculateDebts(ctx context.Context, grants []*Grant) (_ debts.Statement, errs error) {
	byVault := map[registry.ID][]*Grant{}
	for _, g := range grants {
		if g.grant.Consideration != nil {
			byVault[g.Provider] = append(byVault[g.Provider], g)
		}
	}

	var lines []debts.Line
	for _, grants := range byVault {
		_, err := rc.FetchAndVerify(ctx, grants)
		errs = errors.Join(errs, err)
		for _, g := range grants {
			line := debts.NewLine(g.Name, &g.grant.Content, g.receipts, rc.device.now())
			begun := len(g.receipts) > 0 && g.receipts[0].Seq == 0
			line.Company = g.Company
			line.Complete = err == nil && g.held != lifecycle.Unknown && begun
			lines = append(lines, line)
		}
	}
	return debts.NewStatement(lines), errs
}

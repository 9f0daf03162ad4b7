package holder

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// Grant is a grant signed by one of the passport's keys.
type Grant struct {
	Name     grant.Name  `json:"name"`
	Status   string      `json:"status"`
	Grantee  registry.ID `json:"grantee"`
	Company  string      `json:"company"` // the company's registered name when the wallet first saw the grant
	Provider registry.ID `json:"provider"`
	Vault    string      `json:"vault"`   // the provider's name in the registry
	Strands  []string    `json:"strands"` // strand names, or the path of a strand that the wallet does not know
	Issued   time.Time   `json:"issued,omitzero"`
	// Expires and Issued are zero if the wallet knows only the grant's ID.
	Expires  time.Time  `json:"expires,omitzero"`
	Replaces grant.Name `json:"replaces,omitzero"`
	Shapes   []string   `json:"shapes,omitempty"`
	Since    string     `json:"since,omitzero"`
	grant.Words
	Shows []string `json:"shows,omitempty"` // descriptions of the grant's identity links
	Text  string   `json:"grant"`

	Remaining []grant.Name `json:"remaining,omitempty"` // after a revocation: the company's remaining grants

	grant   *grant.Grant
	key     jws.Multikey // the key that signed the grant
	held    string       // the status that the vault reports: see lifecycle.GrantFacts.Held
	dropped bool
	// revoking is true if this device has started to revoke the grant, either now or in an earlier attempt that got no response.
	revoking bool
	renewals []depositNote // the grants that this device has sent to the same vault to replace this one
	// asked is the earliest month of data that the company requested, or "" if it requested all months. It is nil if this device
	// has no record of the request.
	asked   *string
	movable bool // the grant could be reissued at another vault
	// receipts holds the verified receipts, sorted by Seq. While Grant.loaded is false, only the receipt that ended the grant has
	// been read from disk.
	receipts []*grant.Receipt
	loaded   bool
	void     []grant.Name // IDs of the vault's receipts that have invalid signatures

	unreadable bool   // if true, the grant field holds at most an outline (see grant_unreadable.go)
	suffix     string // the extension of the grant's file. Empty means ".json".
}

// The method expired reports whether the grant is known to have expired.
func (g *Grant) expired(now time.Time) bool { return !g.opaque() && !now.Before(g.Expires) }

// HasEnded reports whether the grant has ended permanently.
func (g *Grant) HasEnded() bool {
	return g.end() != nil || lifecycle.IsFinalStatus(g.Status)
}

// The method revoked reports whether the holder or the company has ended the grant without a successor.
func (g *Grant) revoked() bool {
	return g.dropped || g.unsettled() || g.end() != nil && g.end().Event != grant.EventReplaced
}

// The method unsettled reports whether the grant's revocation has started, but has no receipt yet.
func (g *Grant) unsettled() bool { return g.revoking && g.end() == nil && !g.dropped }

// checkReissuable returns an error if the grant must not be reissued, because its revocation has started or it is
// unreadable.
func (g *Grant) checkReissuable() error {
	if g.unsettled() {
		return registry.Errorf(registry.Conflict, "grant %s cannot be reissued, because you started to revoke it: "+
			"repeat the revocation to finish it", g.Name)
	}
	return g.checkReadable()
}

// atGate reports whether the vault may still honour the grant, now or later.
func (g *Grant) atGate() bool {
	return g.held == vault.Live || g.held == string(grant.Paused) || g.held == lifecycle.Unconfirmed
}

// toRevoke reports whether the grant needs revoking: it has not ended, or its vault may still honour it.
func (g *Grant) toRevoke() bool { return !g.HasEnded() || g.atGate() }

func (g *Grant) names(s registry.Strand) bool {
	return g.Provider == s.Provider && (slices.Contains(g.grant.Paths, s.Path) || g.grant.LinksAlone() && s.ID == LinksStrand)
}

// end returns the receipt that has ended the grant, or nil.
func (g *Grant) end() *grant.Receipt {
	if at := slices.IndexFunc(g.receipts, func(r *grant.Receipt) bool { return r.Event.Ends() }); at >= 0 {
		return g.receipts[at]
	}
	return nil
}

// receiptIndex returns a receipt's index in g.receipts, or the index at which to insert it.
func (g *Grant) receiptIndex(r *grant.Receipt) (at int, found bool) {
	return slices.BinarySearchFunc(g.receipts, r, func(a, b *grant.Receipt) int {
		return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Name, b.Name))
	})
}

// ending returns the content of the receipt that ended the grant, or nil.
func (g *Grant) ending() *grant.ReceiptContent {
	if r := g.end(); r != nil {
		return &r.ReceiptContent
	}
	return nil
}

// successorsIn returns the grants in list that replace g, both by ID and in the form that package lifecycle uses.
func (g *Grant) successorsIn(list []*Grant) (byName map[grant.Name]*Grant, successors []lifecycle.Successor) {
	byName = map[grant.Name]*Grant{}
	for _, next := range list {
		if next.Replaces == g.Name {
			byName[next.Name] = next
			successors = append(successors, lifecycle.Successor{Name: next.Name, Content: &next.grant.Content,
				Status: next.Status})
		}
	}
	return byName, successors
}

// DescriptionLines returns a description of the grant for the user, as lines of text.
func (g *Grant) DescriptionLines() []string {
	if g.unreadable {
		return []string{fmt.Sprintf("Grant %s to %s, at %s", g.Name, g.Company, g.Vault),
			"This wallet cannot read what it allows. A newer release may have signed it."}
	}

	head := fmt.Sprintf("Grant %s of %s, to %s", g.Name, g.Issued.Format("2 January 2006, 15:04 MST"), g.Company)
	return append(inWords(head, g.Strands, g.Vault, g.Words, g.grant.LinksAlone()), g.Shows...)
}

func inWords(head string, strands []string, vault string, w grant.Words, linksAlone bool) []string {
	lines := []string{head, fmt.Sprintf("for your %s at %s.", strings.Join(strands, ", "), vault), "Your vault enforces:"}
	if linksAlone {
		lines[1] = fmt.Sprintf("for only what is listed below of your identity, through %s, and for no files.", vault)
	}
	for _, sentence := range w.Enforced {
		lines = append(lines, "  "+sentence)
	}
	lines = append(lines, "Promised, and beyond what a vault can enforce:")
	for _, sentence := range w.Promised {
		lines = append(lines, "  "+sentence)
	}
	return lines
}

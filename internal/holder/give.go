package holder

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const day = 24 * 3600 // seconds

// Answer is her answer to a request.
type Answer struct {
	Link string `json:"link"` // takes the answer to the company
	*Grant
}

// check returns the company that has signed a request, if the request may be shown to her.
func (h *Holder) check(ctx context.Context, r *grant.Request) (grant.Party, error) {
	company, err := h.party(ctx, r.Company)
	if err != nil {
		return company, err
	}
	if err = r.Check(company, h.Wallet.Now()); errors.Is(err, registry.Invalid) { // the request is too old: no mistake of hers
		err = grant.Errorf(grant.Expired, "%v", err)
	}
	return company, err
}

// Deny says no to a request.
func (h *Holder) Deny(ctx context.Context, r *grant.Request) (Answer, error) {
	if _, err := h.check(ctx, r); err != nil {
		return Answer{}, err
	}
	return Answer{Link: r.Denied()}, nil
}

// Approve shows a request, and grants it if she says yes; the answer has no Grant if she says no. Without names, it
// picks all strands that the request covers. A life of 0 is the one that was asked for.
func (h *Holder) Approve(ctx context.Context, r *grant.Request, names []string, life registry.Days) (Answer, error) {
	company, err := h.check(ctx, r)
	if err != nil {
		return Answer{}, err
	}
	ask := r.Ask
	if life > ask.Life {
		return Answer{}, invalid("%s asks for %d days: you can give fewer, not %d", company.Record.Name, ask.Life, life)
	} else if life > 0 {
		ask.Life = life
	}
	links, err := h.show(ctx, r.Links)
	if err != nil {
		return Answer{}, err
	}
	p, err := h.pickFor(r.Ask, names)
	if err != nil {
		return Answer{}, err
	}
	s, err := h.activeSession(ctx, p.provider)
	if err != nil {
		return Answer{}, err
	}
	head := fmt.Sprintf("%s (%s, accredited in country %s) asks", company.Record.Name, company.Record.Domain, r.Company.Country())
	lines := append(inWords(head, p.names, h.nameOf(ctx, p.provider), ask.Words(), ask.LinksAlone()),
		h.shownLines(&grant.Content{Links: links})...)
	if yes, err := h.Confirm(lines, "Do you grant this?"); err != nil || !yes {
		return Answer{Link: r.Denied()}, err
	}
	c := r.Approve(p.provider, p.paths, company.Epoch, life, s.Gate.Now())
	c.Links = links
	g, err := h.deposit(ctx, c)
	if err != nil {
		return Answer{}, err
	}
	return Answer{r.Approved(g.grant), g}, nil
}

// picked are strands of one vault.
type picked struct {
	provider     registry.ID
	names, paths []string
}

// pickFor is pick for a request. A grant for links alone goes to the vault of her links.
func (h *Holder) pickFor(ask grant.Ask, names []string) (picked, error) {
	if !ask.LinksAlone() {
		return h.pick(names, ask.Permission)
	}
	if names != nil {
		return picked{}, invalid("the request asks for links alone, so you cannot grant a strand")
	}
	d, err := h.strand(LinksStrand)
	return picked{provider: d.Strand.Provider, names: []string{LinksStrand}}, err
}

func (h *Holder) pick(names []string, p grant.Permission) (out picked, err error) {
	if names == nil {
		for _, d := range h.strands() {
			if p.Covers(d.Strand.Class) {
				names = append(names, d.Strand.ID)
			}
		}
	}
	classes := strings.ReplaceAll(strings.Join(p.Class, ", "), dpv.PersonalDataPrefix, "")
	if names == nil {
		return out, registry.Errorf(registry.NotFound, "the request is for %s, and you have no strand with only such data: "+
			"see dcann vault ls, and dcann vault add --help", classes)
	}
	out.names = unique(names)
	for _, name := range out.names {
		d, err := h.strand(name)
		switch {
		case err != nil:
			return out, err
		case !p.Covers(d.Strand.Class):
			return out, invalid("strand %s has no class, or one beyond those of the grant: %s", name, classes)
		case out.provider != "" && out.provider != d.Strand.Provider:
			return out, invalid("the strands %s are in several vaults, and a grant is for one: choose among them",
				strings.Join(out.names, ", "))
		}
		out.provider, out.paths = d.Strand.Provider, append(out.paths, d.Strand.Path)
	}
	return out, nil
}

// Publish lets anyone read public strands under a licence, if she confirms that.
func (h *Holder) Publish(ctx context.Context, names []string, licence string, life registry.Days) (*Grant, error) {
	p := grant.Permission{Actions: []grant.Action{grant.Read}, Terms: &grant.Terms{URI: licence}}
	for _, name := range names {
		d, err := h.strand(name)
		if err != nil {
			return nil, err
		}
		if d.Strand.Visibility != registry.Public {
			return nil, invalid("strand %s is not public, as an open grant demands: "+
				"dcann strand edit --visibility public %[1]s", name)
		}
		p.Class = unique(append(p.Class, d.Strand.Class...))
	}
	strands, err := h.pick(names, p)
	if err != nil {
		return nil, err
	}
	s, err := h.activeSession(ctx, strands.provider)
	if err != nil {
		return nil, err
	}
	now := s.Gate.Now()
	c := grant.Content{Aud: strands.provider, Grantee: grant.Grantee{ID: grant.Anyone}, Iat: now.Unix(),
		Exp: now.Unix() + int64(life)*day, Paths: strands.paths, Permission: p}
	if _, err := h.sign(c); err != nil { // a wrong licence shows before the question
		return nil, err
	}
	if err := h.agree(inWords("An open grant", strands.names, h.nameOf(ctx, c.Aud), c.Words(), false),
		"Do you grant this?"); err != nil {
		return nil, err
	}
	return h.deposit(ctx, c)
}

// agree is Confirm for a question to which no ends the command.
func (h *Holder) agree(lines []string, question string) error {
	yes, err := h.Confirm(lines, question)
	if err == nil && !yes {
		return ErrDeclined
	}
	return err
}

func (h *Holder) sign(c grant.Content) (*Grant, error) {
	by, err := h.signer(h.keys.grant, registry.UseGrant)
	if err != nil {
		return nil, err
	}
	g, err := c.Sign(by)
	if err != nil {
		return nil, err
	}
	return h.parseGrant(g.Text())
}

// deposit signs a grant and hands it to its gate. If the gate has the same one from a command whose answer was lost,
// deposit returns that.
func (h *Holder) deposit(ctx context.Context, c grant.Content) (*Grant, error) {
	all, err := h.grantsAt(ctx, c.Aud)
	if err != nil {
		return nil, err
	}
	for _, g := range all {
		o := g.grant
		if g.Status == vault.Live && o.Grantee == c.Grantee && o.Nonce == c.Nonce && o.Replaces == c.Replaces &&
			slices.Equal(o.Paths, c.Paths) && slices.Equal(o.Links, c.Links) && o.Permission.Equal(c.Permission) &&
			(o.Exp == c.Exp || o.Exp-o.Iat == c.Exp-c.Iat) {
			return g, nil
		}
	}
	g, err := h.sign(c)
	if err != nil {
		return nil, err
	}
	return g, h.send(ctx, g)
}

// send deposits a grant, and keeps it with its receipt.
func (h *Holder) send(ctx context.Context, g *Grant) error {
	s, err := h.session(ctx, g.Provider)
	if err != nil {
		return err
	}
	r, err := s.Deposit(ctx, g.grant)
	if err != nil {
		return err
	}
	return h.answered(ctx, g, vault.Live, r)
}

// answered notes what a gate has done with a grant.
func (h *Holder) answered(ctx context.Context, g *Grant, status string, r *grant.Receipt) error {
	_, err := h.addReceipt(g, r)
	if err == nil || status == vault.Live { // only a verified receipt ends a grant
		g.held = status
	}
	h.describe(ctx, []*Grant{g})
	h.keep(g)
	return err
}

// Resume confirms a grant that a restored vault has paused or lost, if she agrees.
func (h *Holder) Resume(ctx context.Context, g *Grant) error {
	if g.Status != string(grant.Paused) && g.Status != Missing {
		return registry.Errorf(registry.Conflict, "grant %s is %s: only one that is paused or missing needs to be confirmed",
			g.Name, g.Status)
	}
	if err := h.agree(g.Lines(), "Does this grant still hold?"); err != nil {
		return err
	}
	return h.send(ctx, g)
}

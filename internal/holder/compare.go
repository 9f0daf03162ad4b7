package holder

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/dcann/dcann/internal/protocols/compare"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// Coalition fetches and verifies the offer and the questions of a coalition.
func (h *Holder) Coalition(ctx context.Context, id registry.ID) (*compare.Coalition, error) {
	company, err := h.party(ctx, id)
	if err != nil {
		return nil, err
	}
	transport, err := h.Transport(id)
	if err != nil {
		return nil, err
	}
	return compare.Fetch(ctx, transport, id, company)
}

// Answer writes her answer to its strand, and grants that to the coalition if she agrees. If she has granted it
// already, only the answer changes. provider and invitation are as for Add.
func (h *Holder) Answer(ctx context.Context, c *compare.Coalition, a compare.Answer, provider registry.ID,
	invitation string) (*Grant, error) {
	want := registry.Strand{ID: c.Questions.StrandID(c.ID), Provider: provider, Visibility: registry.Granted, Class: c.Offer.Class}
	old, missing := h.strand(want.ID)
	want.Provider = cmp.Or(old.Strand.Provider, provider)
	var err error
	if missing != nil {
		_, err = h.Add(ctx, want, invitation)
	} else {
		_, err = h.Edit(ctx, want.ID, func(s *registry.Strand) { s.Class = want.Class })
	}
	if err != nil {
		return nil, err
	}
	d, err := h.strand(want.ID)
	if err != nil {
		return nil, err
	}
	given, err := h.accepting(ctx, c, d.Strand)
	if err != nil {
		return nil, err
	}
	s, path, err := h.Place(ctx, want.ID)
	if err != nil {
		return nil, err
	}
	text := c.Questions.File(a)
	upload := vault.Upload{Body: bytes.NewReader(text), Size: int64(len(text)), Type: "application/json"}
	if err := s.Put(ctx, path, compare.AnswerFile, upload); err != nil || given != nil {
		return given, err
	}
	answer, err := h.Approve(ctx, c.Offer.Request(), []string{want.ID}, 0)
	if err == nil && answer.Grant == nil {
		h.say("your answer stays in your vault, where the coalition cannot read it: dcann compare withdraw deletes it")
		err = ErrDeclined
	}
	return answer.Grant, err
}

// accepting returns the grant by which her answer counts, or nil. It revokes her other grants of the strand to the
// coalition: they are for other questions, or show a link that has expired.
func (h *Holder) accepting(ctx context.Context, c *compare.Coalition, strand registry.Strand) (found *Grant, _ error) {
	grants, err := h.grantsAt(ctx, strand.Provider)
	for _, g := range grants {
		switch {
		case err != nil || g.Grantee != c.ID || !g.names(strand) || !g.toRevoke():
		case found == nil && g.Status == vault.Live && c.Counts(g.grant, h.Wallet.Now()):
			found = g
		default:
			err = h.revokeOne(ctx, g)
		}
	}
	return found, err
}

// Answered returns her answer, and whether the coalition may read it. The answer is nil if she has given none to these questions.
func (h *Holder) Answered(ctx context.Context, c *compare.Coalition) (_ compare.Answer, counts bool, _ error) {
	d, missing := h.strand(c.Questions.StrandID(c.ID))
	if missing != nil {
		return nil, false, nil
	}
	s, path, err := h.Place(ctx, d.Strand.ID)
	if err != nil {
		return nil, false, err
	}
	file, err := s.Get(ctx, path, compare.AnswerFile)
	if errors.Is(err, vault.NotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer file.Body.Close()
	text, err := io.ReadAll(io.LimitReader(file.Body, compare.MaxAnswer+1))
	if err != nil {
		return nil, false, err
	}
	grants, err := h.grantsAt(ctx, d.Strand.Provider)
	grants = slices.DeleteFunc(grants, func(g *Grant) bool { return g.Grantee != c.ID || !g.names(d.Strand) || g.Ended() })
	counts = slices.ContainsFunc(grants, func(g *Grant) bool { return g.Status == vault.Live && c.Counts(g.grant, h.Wallet.Now()) })
	answer, _ := c.Questions.ParseAnswer(text) // nil if it is to other questions
	return answer, counts, err
}

// Withdraw revokes and deletes her answers to a coalition. It does not ask the coalition, which may be gone.
func (h *Holder) Withdraw(ctx context.Context, coalition registry.ID) error {
	var err error = registry.Errorf(registry.NotFound, "you have no answer for %s", coalition)
	for _, d := range h.strands() {
		if compare.IsStrandID(d.Strand.ID, coalition) {
			if err = h.Remove(ctx, d.Strand.ID); err != nil {
				break
			}
		}
	}
	return err
}

package holder

import (
	"context"
	"errors"
	"io/fs"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/internal/protocols/offers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
)

const wishesFile = "wishes.json"

type keptWishes struct {
	V      int           `json:"v"`
	Wishes []offers.Wish `json:"wishes"`
}

// Wishes returns those of a wallet directory.
func Wishes(dir wallet.Dir) ([]offers.Wish, error) {
	var kept keptWishes
	if err := readFile(pathIn(dir, wishesFile), &kept); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return kept.Wishes, nil
}

// ChangeWishes stores what edit makes of them, and returns that. Commands that run at once take turns.
func ChangeWishes(dir wallet.Dir, edit func([]offers.Wish) ([]offers.Wish, error)) ([]offers.Wish, error) {
	if err := durable.MakeDir(string(dir), 0o700); err != nil {
		return nil, err
	}
	unlock, err := lockedfile.MutexAt(pathIn(dir, "wishes.lock")).Lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	all, err := Wishes(dir)
	if err == nil {
		all, err = edit(all)
	}
	if err != nil {
		return nil, err
	}
	return all, writeFile(pathIn(dir, wishesFile), keptWishes{fileVersion, all})
}

// Tags returns those of all her strands.
func (h *Holder) Tags() (tags []string) {
	for _, d := range h.strands() {
		tags = append(tags, d.Strand.Tags...)
	}
	return tags
}

// AcceptOffer is Approve for an offer. If she says no, there is nothing to tell the company, and the error is ErrDeclined.
// If a grant in force accepts the offer already, the answer has that one.
func (h *Holder) AcceptOffer(ctx context.Context, o *grant.Offer, names []string, life registry.Days) (Answer, error) {
	r := o.Request()
	given, _ := h.Grants(ctx) // those of a silent vault are known from the wallet directory
	for _, g := range given {
		if !g.Ended() && g.Grantee == o.Company && g.grant.OfferID() == o.ID {
			if _, err := h.check(ctx, r); err != nil {
				return Answer{}, err
			}
			h.say("you have accepted this offer already")
			return Answer{r.Approved(g.grant), g}, nil
		}
	}
	answer, err := h.Approve(ctx, r, names, life)
	if err == nil && answer.Grant == nil {
		return Answer{}, ErrDeclined
	}
	return answer, err
}

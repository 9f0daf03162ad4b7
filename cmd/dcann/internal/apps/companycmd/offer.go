package companycmd

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/grant"
)

// NewOfferCommand returns the command "dcann offer", with the subcommands that companies use.
func NewOfferCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("offer", "publish offers as a company, or find and accept them as a holder",
		`An offer is a public request for data that says what the holder gets in return. A company serves its
offers as a file at https://DOMAIN`+grant.PathOffers+`, where wallet hosts collect them.

Companies use add, list, withdraw, renew, check and take. Holders use find, show and accept.`,
		newOfferAddCommand(s), newOfferListCommand(s), newOfferWithdrawCommand(s), newOfferRenewCommand(s),
		newOfferCheckCommand(s), newOfferTakeCommand(s))
}

func addFileFlag(c *cobra.Command, path *string) {
	c.Flags().StringVar(path, "file", "dcann-offers", "offers `file` that your web server serves")
}

func addValidFlag(c *cobra.Command, valid *time.Duration) {
	c.Flags().DurationVar(valid, "valid", grant.MaxOfferLife, "how long the offer can be accepted, at most 30d")
}

func checkOfferLife(valid time.Duration) error {
	if valid < time.Second || valid > grant.MaxOfferLife {
		return errtag.Usagef("--valid %s: expected 1s to 30d; dcann offer renew extends an offer", valid)
	}
	return nil
}

type offerListOptions struct {
	session *program.Session
	file    string
}

func newOfferListCommand(s *program.Session) *cobra.Command {
	opts := &offerListOptions{session: s}
	c := &cobra.Command{
		Use:         "list",
		Short:       "list the offers in your file",
		Long:        "Lists the offers in the file, offline. To see which ones wallets accept, use dcann offer check.",
		Example:     "  dcann offer list --file /srv/www" + grant.PathOffers,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	addFileFlag(c, &opts.file)
	c.RunE = func(*cobra.Command, []string) error { return runOfferList(opts) }
	return c
}

func runOfferList(opts *offerListOptions) error {
	f, err := offers.ReadFile(opts.file)
	if err != nil {
		return errtag.Usage(err)
	}
	return showOfferFile(opts.session, f)
}

type offerWithdrawOptions struct {
	session *program.Session
	file    string
	ids     []string
}

func newOfferWithdrawCommand(s *program.Session) *cobra.Command {
	opts := &offerWithdrawOptions{session: s}
	c := &cobra.Command{
		Use:   "withdraw ID…",
		Short: "remove offers from your file",
		Long: `Removes offers from the file. Wallet hosts drop them at their next poll, usually within ten minutes.
Existing grants, and your promises in them, stay in force.`,
		Example:     "  dcann offer withdraw city-bike",
		Args:        cli.MinimumArgs("ID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	addFileFlag(c, &opts.file)
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "file")
	c.RunE = func(_ *cobra.Command, ids []string) error {
		opts.ids = ids
		return runOfferWithdraw(opts)
	}
	return c
}

func runOfferWithdraw(opts *offerWithdrawOptions) error {
	return editExistingOffers(opts.session, opts.file, func(f *offers.File) error { return f.WithdrawOffers(opts.ids) })
}

// editOffers edits a file of offers, and lists the result.
func editOffers(s *program.Session, path string, edit func(*offers.File) error) error {
	f, err := offers.EditFile(path, edit)
	switch _, unusable := errors.AsType[offers.FileError](err); {
	case errors.Is(err, offers.ErrTooManyOffers):
		return errtag.Usagef("%w: remove an offer first, with dcann offer withdraw", err)
	case unusable:
		return errtag.Usagef("--file: %w", err)
	case err != nil:
		return err
	}
	return showOfferFile(s, f)
}

// editExistingOffers is like editOffers, but fails if the file does not exist.
func editExistingOffers(s *program.Session, path string, edit func(*offers.File) error) error {
	if _, err := os.Stat(path); err != nil {
		return errtag.Usagef("--file: %v", err)
	}
	return editOffers(s, path, edit)
}

// shownOffer is the output format of one line of an offers file.
type shownOffer struct {
	Line    int       `json:"line"`
	Status  string    `json:"status"` // live, expired or refused
	Problem string    `json:"problem,omitzero"`
	ID      string    `json:"id,omitzero"`
	Title   string    `json:"title,omitzero"`
	Tags    []string  `json:"tags,omitzero"`
	Gives   string    `json:"gives,omitzero"`
	Expires time.Time `json:"expires,omitzero"`
}

func showOfferFile(s *program.Session, f *offers.File) error {
	if f.OffersWithLineNumbers() == nil {
		s.Say("%s has no offers", f.Path)
	}
	return showOfferLines(s, f.OffersWithLineNumbers())
}

func showOfferLines(session *program.Session, lines []grant.OfferLine) error {
	var list []shownOffer
	for _, l := range lines {
		s := shownOffer{Line: l.Number, Status: "live"}
		if l.Err != nil {
			s.Status = "refused"
			s.Problem = l.Err.Error()
		}
		if o := l.Offer; o != nil {
			s.ID = o.ID
			s.Title = o.Title
			s.Tags = o.Tags
			s.Gives = render.DescribeOfferReward(o)
			s.Expires = o.Expires.UTC()
			if !session.Now().Before(o.Expires) {
				s.Status = "expired"
			}
		}
		list = append(list, s)
	}

	return render.PrintTableOrJSON(session, list, "ID\tSTATUS\tUNTIL\tGIVES\tTITLE", func(s shownOffer) []string {
		if s.ID == "" {
			return []string{fmt.Sprintf("line %d", s.Line), s.Status, "", "", ""}
		}
		return []string{s.ID, s.Status, s.Expires.Format(time.DateOnly), s.Gives, s.Title}
	})
}

package holdercmd

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder/wishes"
	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
)

func NewWishCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("wish", "manage the wishes that offers are matched against",
		`dcann offer find lists the offers that match your wishes. Wishes are stored in your wallet
directory.`,
		newWishAddCommand(s), newWishListCommand(s), newWishRmCommand(s))
}

type wishAddOptions struct {
	session *program.Session
	text    string
	until   string
}

func newWishAddCommand(s *program.Session) *cobra.Command {
	opts := &wishAddOptions{session: s}
	c := &cobra.Command{
		Use:         "add WORDS…",
		Short:       "add a wish, or change its expiry",
		Example:     `  dcann wish add a bicycle --until March`,
		Args:        cli.MinimumArgs("WORDS"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(_ *cobra.Command, args []string) error {
			opts.text = strings.Join(args, " ")
			return runWishAdd(opts)
		},
	}
	c.Flags().StringVar(&opts.until, "until", "", "last `day` of the wish, such as 2027-03-15; or a month, such as 2027-03 or March")
	return c
}

func runWishAdd(opts *wishAddOptions) error {
	wish, err := offers.NewWish(opts.text, input.TrimSpaceAndQuotes(opts.until), opts.session.Now())
	if err != nil {
		return errtag.Usage(err)
	}
	return changeWishes(opts.session, func(all []offers.Wish) ([]offers.Wish, error) {
		all = slices.DeleteFunc(all, func(old offers.Wish) bool { return strings.EqualFold(old.Text, wish.Text) })
		if len(all) >= offers.MaxWishes {
			return nil, errtag.Usagef("you can have at most %d wishes: remove one with dcann wish rm", offers.MaxWishes)
		}
		return append(all, wish), nil
	})
}

func newWishListCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "list",
		Short:       "list your wishes",
		Example:     `  dcann wish list`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(*cobra.Command, []string) error {
			return runWishList(s)
		},
	}
}

func runWishList(s *program.Session) error {
	if s.Wallet == "" {
		return cli.ErrNoWallet
	}
	all, err := wishes.Read(s.Wallet)
	if err != nil {
		return program.ClassifyConfigError(err)
	}
	return showWishes(s, all, s.Now())
}

type wishRmOptions struct {
	session *program.Session
	text    string
}

func newWishRmCommand(s *program.Session) *cobra.Command {
	opts := &wishRmOptions{session: s}
	return &cobra.Command{
		Use:         "rm WORDS…",
		Short:       "remove a wish",
		Long:        "Removes a wish from your wallet. WORDS is its text, as shown by dcann wish list.",
		Example:     `  dcann wish rm a bicycle`,
		Args:        cli.MinimumArgs("WORDS"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(_ *cobra.Command, args []string) error {
			opts.text = strings.Join(args, " ")
			return runWishRm(opts)
		},
	}
}

func runWishRm(opts *wishRmOptions) error {
	return changeWishes(opts.session, func(all []offers.Wish) ([]offers.Wish, error) {
		i := slices.IndexFunc(all, func(w offers.Wish) bool { return strings.EqualFold(w.Text, opts.text) })
		if i < 0 {
			i = slices.IndexFunc(all,
				func(w offers.Wish) bool {
					return slices.Equal(offers.ExtractKeywords(w.Text), offers.ExtractKeywords(opts.text))
				})
		}
		if i < 0 {
			return nil, registry.Errorf(registry.NotFound, "you have no wish %.100s: see dcann wish list",
				strconv.Quote(opts.text))
		}
		return slices.Delete(all, i, i+1), nil
	})
}

func changeWishes(s *program.Session, edit func([]offers.Wish) ([]offers.Wish, error)) error {
	if s.Wallet == "" {
		return cli.ErrNoWallet
	}
	all, err := wishes.Edit(s.Wallet, edit)
	if err != nil {
		return program.ClassifyConfigError(err)
	}
	return showWishes(s, all, s.Now())
}

func showWishes(s *program.Session, all []offers.Wish, today time.Time) error {
	if len(all) == 0 {
		s.Say("you have no wishes")
	}
	return render.PrintTableOrJSON(s, all, "WISH\tUNTIL", func(w offers.Wish) []string {
		if w.IsExpired(today) {
			w.Until += " (over)"
		}
		return []string{w.Text, cmp.Or(w.Until, "no end")}
	})
}

package holdercmd

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/protocols/offers"
	"github.com/dcann/dcann/registry"
)

func NewWishCommand(s *cli.Session) *cobra.Command {
	return cli.Group("wish", "say what you are looking for",
		"dcann offer find lists the offers that fit your wishes. These stay in your wallet directory.",
		newWishAddCommand(s), newWishListCommand(s), newWishRmCommand(s))
}

func newWishAddCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:     "add WORDS…",
		Short:   "add a wish, or give it another end",
		Example: `  dcann wish add a bicycle --until March`,
		Args:    cli.AtLeast("WORDS"),
	}
	until := c.Flags().String("until", "", "its last `day`, such as 2027-03-15; or a month, such as 2027-03 or March")
	c.RunE = func(_ *cobra.Command, words []string) error {
		wish, err := offers.NewWish(strings.Join(words, " "), input.Trim(*until), s.Now())
		if err != nil {
			return cli.Usage(err)
		}
		return changeWishes(s, func(all []offers.Wish) ([]offers.Wish, error) {
			all = slices.DeleteFunc(all, func(old offers.Wish) bool { return strings.EqualFold(old.Text, wish.Text) })
			if len(all) >= offers.MaxWishes {
				return nil, cli.Usagef("you can have %d wishes: remove one with dcann wish rm", offers.MaxWishes)
			}
			return append(all, wish), nil
		})
	}
	return c
}

func newWishListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "list your wishes",
		Example: `  dcann wish list`,
		Args:    cli.Exactly(),
		RunE: func(*cobra.Command, []string) error {
			if s.Wallet == "" {
				return cli.ErrNoWallet
			}
			all, err := holder.Wishes(s.Wallet)
			if err != nil {
				return cli.ConfigError(err)
			}
			return showWishes(s, all, s.Now())
		},
	}
}

func newWishRmCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "rm WORDS…",
		Short:   "remove a wish",
		Example: `  dcann wish rm a bicycle`,
		Args:    cli.AtLeast("WORDS"),
		RunE: func(_ *cobra.Command, words []string) error {
			text := strings.Join(words, " ")
			return changeWishes(s, func(all []offers.Wish) ([]offers.Wish, error) {
				i := slices.IndexFunc(all, func(w offers.Wish) bool { return strings.EqualFold(w.Text, text) })
				if i < 0 {
					i = slices.IndexFunc(all, func(w offers.Wish) bool { return slices.Equal(offers.Words(w.Text), offers.Words(text)) })
				}
				if i < 0 {
					return nil, registry.Errorf(registry.NotFound, "you have no wish %.100s: see dcann wish list", strconv.Quote(text))
				}
				return slices.Delete(all, i, i+1), nil
			})
		},
	}
}

func changeWishes(s *cli.Session, edit func([]offers.Wish) ([]offers.Wish, error)) error {
	if s.Wallet == "" {
		return cli.ErrNoWallet
	}
	all, err := holder.ChangeWishes(s.Wallet, edit)
	if err != nil {
		return cli.ConfigError(err)
	}
	return showWishes(s, all, s.Now())
}

func showWishes(s *cli.Session, all []offers.Wish, today time.Time) error {
	if len(all) == 0 {
		s.Say("you have no wishes")
	}
	return render.ShowTable(s, all, "WISH\tUNTIL", func(w offers.Wish) []string {
		if w.Over(today) {
			w.Until += " (over)"
		}
		return []string{w.Text, cmp.Or(w.Until, "no end")}
	})
}

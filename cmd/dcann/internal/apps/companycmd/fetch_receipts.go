package companycmd

import (
	"context"
	"encoding/json/v2"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// receiptLine is the output format of a verified receipt.
type receiptLine struct {
	grant.ReceiptContent
	Receipt string `json:"receipt"`
	Cursor  string `json:"cursor,omitzero"`
	Fault   string `json:"fault,omitzero"`
	Void    bool   `json:"void,omitzero"`
}

type fetchReceiptsOptions struct {
	grantOptions
	after string
}

func newFetchReceiptsCommand(s *program.Session) *cobra.Command {
	opts := &fetchReceiptsOptions{grantOptions: newGrantOptions(s)}
	c := opts.addVaultFlags(&cobra.Command{
		Use:   "receipts --key FILE GRANT",
		Short: "list the receipts of all your grants at one vault",
		Long: `Lists the vault's signed receipts for your grants, oldest first: given, read, appended to, revoked,
replaced, or restored from a backup. It verifies every signature and chain. -o json prints one
receipt per line.

If a receipt is missing, out of order, or void because its key was stolen, the listing continues and
the exit code is 1.`,
		Example:     `  dcann fetch receipts --key sign.pem alice.grant`,
		Args:        cli.ExactArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			return runFetchReceipts(c.Context(), opts)
		},
	})
	c.Flags().StringVar(&opts.after, "after", "", "list only receipts after this `cursor`, from -o json")
	return c
}

func runFetchReceipts(ctx context.Context, opts *fetchReceiptsOptions) error {
	return opts.withGrant(ctx, func(c *company.Company, g *grant.Grant) (fault error) {
		for r, err := range c.Receipts(ctx, g.Aud, opts.after) {
			if err == nil {
				err = printReceipt(opts.session, r)
			}
			if err != nil {
				return err
			}
			if r.Fault != nil {
				fault = r.Fault
			}
		}
		return fault
	})
}

func printReceipt(s *program.Session, r company.Receipt) error {
	line := receiptLine{ReceiptContent: r.ReceiptContent, Receipt: r.Text(), Cursor: r.Cursor, Void: r.Void}
	if r.Fault != nil {
		line.Fault = r.Fault.Error()
	}

	if s.Output == "json" {
		text, err := json.Marshal(line)
		if err == nil {
			_, err = s.Stdout.Write(append(text, '\n'))
		}
		return err
	}

	event := string(r.Event)
	if r.Event == grant.EventRestored {
		event += ": " + render.VaultRestoreNote
	}
	return program.PrintLine(s.Stdout, "%s  %s  %s%s%s%s%s", time.Unix(r.Iat, 0).UTC().Format(time.RFC3339), r.Grant, event,
		text.PrefixIfNotEmpty(" ", r.Path), text.PrefixIfNotEmpty("/", r.File), text.PrefixIfNotEmpty(" by ", string(r.Successor)),
		text.PrefixIfNotEmpty("  FAULT: ", line.Fault))
}

func newFetchGiveUpCommand(s *program.Session) *cobra.Command {
	opts := newGrantOptions(s)
	return opts.addVaultFlags(&cobra.Command{
		Use:   "give-up --key FILE GRANT",
		Short: "give up a grant that you no longer need",
		Long: `Permanently ends the grant. If the grant was replaced, it ends the successor. The holder sees this
in their receipts.`,
		Example:     `  dcann fetch give-up --key sign.pem alice.grant`,
		Args:        cli.ExactArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			return runFetchGiveUp(c.Context(), &opts)
		},
	})
}

func runFetchGiveUp(ctx context.Context, opts *grantOptions) error {
	return opts.withGrant(ctx, func(c *company.Company, g *grant.Grant) error {
		if err := cli.ConfirmDestructiveAction(ctx, opts.session, "this ends the grant permanently: only %s can give a new one", g.Iss); err != nil {
			return err
		}
		r, err := c.GiveUp(ctx, g)
		if err != nil {
			return err
		}
		return opts.session.ReportSuccess(receiptLine{ReceiptContent: r.ReceiptContent, Receipt: r.Text()}, "the grant %s has ended", r.Grant)
	})
}

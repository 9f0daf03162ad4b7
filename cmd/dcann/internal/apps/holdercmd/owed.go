package holdercmd

import (
	"context"
	"errors"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/holder/debts"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
)

func NewOwedCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "owed [GRANT…]",
		Short: "show what each company owes you, also as CSV",
		Long: `Lists the grants that promise you money or a discount, and totals the money per company. It verifies
receipts like dcann receipts, with the same exit codes. DCANN does not transfer money, and does not
know what has been paid.

Periodic amounts accrue for each full day. A one-time amount is not due again for a successor grant.
GRANT can be a company's name or identifier. -o csv prints the same table that the browser wallet
saves.`,
		Example: `  dcann owed
  dcann owed -o csv "Corner Shop" > statement.csv`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
	}, runOwed)
}

func runOwed(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	grants, unreached := p.Grants.FindIncludingEndedAtAllVaults(ctx, opts.args...)
	if grants == nil && unreached != nil {
		return unreached
	}
	statement, faults := p.Receipts.CalculateDebts(ctx, grants)
	failed := faultsFirst(opts.session, faults, unreached)

	if opts.session.Output == "csv" {
		_, err := io.WriteString(opts.session.Stdout, statement.CSV())
		return errors.Join(failed, err)
	}

	if statement.Lines == nil {
		opts.session.Say("no company has promised you anything")
	}
	return errors.Join(failed, opts.session.Show(statement, func(w io.Writer) {
		render.WriteTable(w, statement.Lines, "COMPANY\tPROMISE\tFROM\tDAYS\tACCESSES\tOWED\tGRANT", func(l debts.Line) []string {
			return []string{l.Company, l.Promise.String(), l.From, strconv.FormatInt(l.Days, 10),
				strconv.FormatInt(l.Accesses, 10),
				l.Owed + text.PrefixIfNotEmpty(" ", l.Promise.Currency), string(l.Grant[:holder.ShortGrantIDLen])}
		})
		for _, t := range statement.Totals {
			_ = program.PrintLine(w, "%s owes you %s%s %s", t.Company, map[bool]string{false: "at least "}[t.Complete], t.Owed,
				t.Currency)
		}
	}))
}

package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/holder"
)

func NewOwedCommand(s *cli.Session) *cobra.Command {
	return holding(s, &cobra.Command{
		Use:   "owed [GRANT…]",
		Short: "show what each company owes you, also as CSV",
		Long: `Lists each grant that promises you money or a discount, and adds the money up for each company.
The receipts are checked as dcann receipts checks them, with the same exit codes. Nobody here
moves money, or knows what was paid.

An amount for some days counts for each whole day. One that is due once does not count again
for a successor. GRANT may be the name or identifier of a company. -o csv prints the table that
the wallet in a browser saves, for a spreadsheet.`,
		Example: `  dcann owed
  dcann owed -o csv "Corner Shop" > statement.csv`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.PrintsCSV: "yes"},
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		grants, unreached := h.WholeHistory(ctx, args...)
		if grants == nil && unreached != nil {
			return unreached
		}
		debts, faults := h.Debts(ctx, grants)
		if faults != nil && unreached != nil { // the exit code is that of the fault
			unreached = fmt.Errorf("%v", unreached)
		}
		if s.Output == "csv" {
			_, err := io.WriteString(s.Stdout, debts.CSV())
			return errors.Join(faults, unreached, err)
		}
		if debts.Lines == nil {
			s.Say("no company has promised you anything")
		}
		return errors.Join(faults, unreached, s.Show(debts, func(w io.Writer) {
			render.WriteTable(w, debts.Lines, "COMPANY\tPROMISE\tFROM\tDAYS\tACCESSES\tOWED\tGRANT", func(l holder.Debt) []string {
				return []string{l.Company, l.Promise.String(), l.From, strconv.FormatInt(l.Days, 10), strconv.FormatInt(l.Accesses, 10),
					l.Owed + render.After(" ", l.Promise.Currency), string(l.Grant[:ShortName])}
			})
			for _, t := range debts.Totals {
				_ = cli.PrintLine(w, "%s owes you %s%s %s", t.Company, map[bool]string{false: "at least "}[t.Complete], t.Owed, t.Currency)
			}
		}))
	})
}

package gatecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
)

func newCustomerCommand(a *program.Session) *cobra.Command {
	c := cli.NewGroupCommand("customer", "list, bill and erase customers, and set their quotas",
		"A customer is a passport that has had a folder at this gate.",
		newCustomerListCommand(a), newCustomerShowCommand(a), newCustomerSetCommand(a), newPurgeCommand(a), newEraseCommand(a))
	c.Example = "  dcann gate customer list --config gate.yaml"
	return c
}

// passportCommand is like adminCommand, for a command whose only argument is a passport identifier.
func passportCommand(a *program.Session, c *cobra.Command, run func(context.Context, *operator, registry.ID) error) *cobra.Command {
	c.Args = cli.ExactArgs("PASSPORT")
	c.Example = cmp.Or(c.Example, "  dcann gate customer "+c.Name()+" --config gate.yaml did:dcann:fr:b…")
	return adminCommand(a, c, func(ctx context.Context, o *operator, args []string) error {
		id, err := program.ParseID(args[0])
		if err != nil {
			return err
		}
		return run(ctx, o, id)
	})
}

// writeCSV writes rows as CSV, with rows[0] as the header. It escapes cells that a spreadsheet would run as formulas.
func writeCSV(a *program.Session, rows [][]string) error {
	out := table.NewWriter(a.Stdout, "", rows[0], nil)
	if a.StdoutIsTerminal() {
		out.Escape = text.EscapeControls
	} else if _, err := io.WriteString(a.Stdout, table.BOM); err != nil {
		return err
	}
	for _, row := range rows {
		if err := out.Write(row, nil); err != nil {
			return err
		}
	}
	return out.Flush()
}

var customerColumns = []string{"passport", "label", "plan", "status", "since", "quota_bytes", "quota_files", "places", "grants",
	"files", "bytes", "deleted_bytes", "month", "peak_bytes", "sent_bytes", "received_bytes"}

func customerCells(c gate.Customer, u gate.Usage) []string {
	n := func(v int64) string { return strconv.FormatInt(v, 10) }
	stored := func(v int64) string { return ifCounted(c.Uncounted, n(v)) }
	return []string{string(c.Passport), c.Label, c.Plan, c.BillingStatusInMonth(u.Month), date(c.Since),
		unlessZero(c.QuotaBytes), unlessZero(c.QuotaFiles),
		n(c.Places), n(c.Grants), stored(c.Files), stored(c.Bytes), stored(c.DeletedBytes),
		u.Month, stored(u.Peak), n(u.Sent), n(u.Received)}
}

func unlessZero(n int64) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatInt(n, 10)
}

func date(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Format(time.DateOnly)
}

func thisMonth() string { return time.Now().UTC().Format("2006-01") }

func newCustomerListCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "list customers and their usage in a month",
		Long: `Lists each customer's current storage, and their usage in one month (UTC): peak storage including
deleted versions, and bytes sent and received. -o csv and -o json give exact numbers. Traffic from
other gates on the same store can lag by a minute. With --upstream, only traffic is known, and
the other numbers are empty, or null in JSON.

Customers who joined after that month are omitted. The status is "left" if a customer moved away or
closed their passport before that month. To determine that, the gate looks up every passport, at up
to 100 per second. With --retry, the listing resumes after a gate restart.`,
		Example:     "  dcann gate customer list --config gate.yaml --month 2026-07 -o csv > july.csv",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
	}
	var month cli.MonthFlag
	c.Flags().Var(&month, "month", "month to report, such as 2026-07 (default: this month)")
	return adminCommand(a, c, func(ctx context.Context, o *operator, _ []string) error {
		billed := cmp.Or(string(month), thisMonth())
		all, err := fetchCustomers(ctx, o, billed)
		if err != nil {
			return err
		}

		if i := slices.IndexFunc(all, func(c gate.Customer) bool { return c.Unchecked }); i >= 0 {
			a.Say("WARNING: the gate could not look up some passports, such as %s. Those customers may have left: "+
				"run the command again before you bill them", all[i].Passport)
		}
		return showCustomers(a, all, billed)
	})
}

// fetchCustomers returns either the complete customer list or an error, so that nobody bills from a partial list. Fetching a long
// list takes over an hour. If the response breaks off after some customers, fetchCustomers therefore requests only the rest.
func fetchCustomers(ctx context.Context, o *operator, month string) ([]gate.Customer, error) {
	progress := o.NewProgress("customers")
	defer progress.ClearLine()

	all := []gate.Customer{}
	for in := (admin.Request{Month: month}); ; in.After = all[len(all)-1].Passport {
		body, err := o.send(ctx, admin.PathCustomers, in)
		if err != nil {
			return nil, err
		}

		before := len(all)
		err = readArray(body, func(c gate.Customer) {
			all = append(all, c)
			progress.SetItemsDone(len(all), 0)
		})
		body.Close()

		if err == nil {
			return all, nil
		}
		if body.Failure == nil || len(all) == before {
			return nil, cmp.Or(body.Failure, err)
		}
	}
}

func showCustomers(a *program.Session, all []gate.Customer, month string) error {
	if a.Output == "csv" {
		csv := [][]string{customerColumns}
		for _, c := range all {
			csv = append(csv, customerCells(c, admin.UsageInMonth(c, month)))
		}
		return writeCSV(a, csv)
	}

	return a.Show(forJSON(all, customerForJSON), func(w io.Writer) {
		text := [][]string{{"PASSPORT", "LABEL", "PLAN", "STATUS", "KEPT", "DELETED", "PEAK " + month, "SENT", "RECEIVED"}}
		for _, c := range all {
			u := admin.UsageInMonth(c, month)
			text = append(text, []string{string(c.Passport), c.Label, c.Plan, describeStatus(c), storedSize(c, c.Bytes),
				storedSize(c, c.DeletedBytes), storedSize(c, u.Peak), program.FormatBytes(u.Sent), program.FormatBytes(u.Received)})
		}
		program.PrintTable(w, text)
	})
}

// describeStatus returns the customer's status, with the date of departure if they have left.
func describeStatus(c gate.Customer) string {
	word := map[string]string{"active": " until ", "left": " on "}[c.Status]
	if word == "" || len(c.Away) == 0 {
		return c.Status
	}
	last := c.Away[len(c.Away)-1]
	if last.To.IsZero() && !last.From.IsZero() {
		return c.Status + word + date(last.From)
	}
	return c.Status
}

func newCustomerShowCommand(a *program.Session) *cobra.Command {
	return passportCommand(a, &cobra.Command{
		Use:         "show PASSPORT",
		Short:       "show a customer's details and monthly usage",
		Long:        "Shows a customer's label, plan, quota, stored data and usage. -o csv prints one row per month.",
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
	}, func(ctx context.Context, o *operator, id registry.ID) error {
		var c gate.Customer
		if err := o.call(ctx, admin.PathCustomer, admin.Request{Passport: id}, &c); err != nil {
			return err
		}
		return showCustomer(a, c)
	})
}

func showCustomer(a *program.Session, c gate.Customer) error {
	csv := [][]string{customerColumns}
	text := [][]string{{"MONTH", "PEAK", "SENT", "RECEIVED"}}
	months := c.Months
	if len(months) == 0 {
		months = []gate.Usage{{Month: thisMonth()}}
	}
	for _, u := range months {
		csv = append(csv, customerCells(c, u))
		text = append(text, []string{u.Month, storedSize(c, u.Peak), program.FormatBytes(u.Sent), program.FormatBytes(u.Received)})
	}

	if a.Output == "csv" {
		return writeCSV(a, csv)
	}
	return a.Show(customerForJSON(c), func(w io.Writer) {
		program.PrintLabelledRows(w, 10, slices.DeleteFunc([][]string{{"passport", string(c.Passport)}, {"in the log", c.Alias}, {"label", c.Label},
			{"plan", c.Plan}, {"status", describeStatus(c)}, {"since", date(c.Since)},
			{"quota", describeQuota(c.Profile)}, {"keeps", describeData(c)},
		}, func(row []string) bool { return row[1] == "" }))
		fmt.Fprintln(w)
		program.PrintTable(w, text)
	})
}

func describeData(c gate.Customer) string {
	if c.Uncounted {
		return fmt.Sprintf("places: %d, live grants: %d, files: not counted at an upstream", c.Places, c.Grants)
	}
	return fmt.Sprintf("places: %d, live grants: %d, files: %d with %s, deleted versions: %s", c.Places, c.Grants, c.Files,
		program.FormatBytes(c.Bytes), program.FormatBytes(c.DeletedBytes))
}

func newCustomerSetCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "set PASSPORT",
		Short: "change a customer's label, plan or quota",
		Long: `Changes only the values that you pass. A quota of 0 restores the gate's default. A quota below
current usage deletes nothing, but blocks new files until usage is below it. A gate with an upstream
stores quotas, but does not enforce them.`,
		Example:     "  dcann gate customer set --config gate.yaml --plan plus --quota 50GiB did:dcann:fr:b…",
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	profile := addProfileFlags(c)

	return passportCommand(a, c, func(ctx context.Context, o *operator, id registry.ID) error {
		in := admin.Request{Passport: id, Profile: profile()}
		changed := gate.Customer{}
		if in.Profile == (admin.ProfileChanges{}) {
			return errtag.Usagef("nothing to change: give --label, --plan, --quota or --quota-files")
		}
		if err := o.call(ctx, admin.PathSetCustomer, in, &changed); err != nil {
			return err
		}
		return showCustomer(a, changed)
	})
}

// confirmDeletion prompts for confirmation before a customer's data is deleted.
func confirmDeletion(ctx context.Context, a *program.Session, of gate.Customer, question string) error {
	lines := []string{fmt.Sprintf("%s %q has %s", of.Passport, of.Label, describeData(of))}
	if of.Status == "" {
		lines = []string{fmt.Sprintf("the store has no customer %s, but orphaned files may remain (%d found so far)", of.Passport, of.Files)}
	}

	return (&cli.Prompt{Session: a}).RequireConfirmation(ctx, lines, question)
}

func newPurgeCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "purge PASSPORT",
		Short: "purge a customer's deleted and overwritten file versions now",
		Long: `Permanently removes a customer's deleted and overwritten file versions. The gate normally keeps them
for four days, which can fill the quota. After a purge, the customer cannot undelete them. Current
files are not affected. The versions stay purged after a restore, provided that it replays the
gate's revocation journal.

Verify independently that the request comes from the customer. Wallets cannot purge, because a thief
with the device could then destroy data permanently.`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	return passportCommand(a, c, func(ctx context.Context, o *operator, id registry.ID) error {
		var before, after gate.Customer
		if err := o.call(ctx, admin.PathCustomer, admin.Request{Passport: id}, &before); err != nil {
			return err
		}
		if err := confirmDeletion(ctx, a, before, "Remove the deleted versions for good?"); err != nil {
			return err
		}
		if err := o.longCall(ctx, admin.PathPurge, admin.Request{Passport: id}, &after); err != nil {
			return err
		}
		return a.ReportSuccess(after, "purged; %s now has %s", id, describeData(after))
	})
}

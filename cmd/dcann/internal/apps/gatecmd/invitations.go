package gatecmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// addProfileFlags adds the flags for a customer's profile. The returned function yields the values of the flags that the user
// set.
func addProfileFlags(c *cobra.Command) func() admin.ProfileChanges {
	var t gate.Profile
	f := c.Flags()
	f.StringVar(&t.Label, "label", "", "your own name or number for the customer; visible only to you")
	f.StringVar(&t.Plan, "plan", "", "the customer's plan name, for billing")
	f.Var(settings.ByteSizeFlag[int64]{Bytes: &t.QuotaBytes}, "quota",
		"storage quota, such as 50GiB; overrides the gate's max-bytes")
	f.Int64Var(&t.QuotaFiles, "quota-files", 0, "maximum number of files; overrides the gate's max-files")
	return func() admin.ProfileChanges {
		return admin.ProfileChanges{Label: given(f.Changed("label"), &t.Label), Plan: given(f.Changed("plan"), &t.Plan),
			QuotaBytes: given(f.Changed("quota"), &t.QuotaBytes), QuotaFiles: given(f.Changed("quota-files"), &t.QuotaFiles)}
	}
}

func given[V any](changed bool, v *V) *V {
	if changed {
		return v
	}
	return nil
}

// describeQuota formats a customer's quota. It returns "" if the gate's default applies.
func describeQuota(t gate.Profile) string {
	var parts []string
	if t.QuotaBytes != 0 {
		parts = append(parts, program.FormatBytes(t.QuotaBytes))
	}
	if t.QuotaFiles != 0 {
		parts = append(parts, fmt.Sprintf("%d files", t.QuotaFiles))
	}
	return strings.Join(parts, ", ")
}

type inviteOptions struct {
	valid       time.Duration
	profile     func() admin.ProfileChanges
	folders     []string
	strand      string
	class       []string
	column, out string
}

func newInviteCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "invite [LIST --out FILE]",
		Short: "create an invitation code for one customer, or for each account in a list",
		Long: `Prints an invitation code for one passport. A gate with --invitations requires a code before it
gives a passport its first folder. The customer who redeems the code gets its label, plan and quota,
and its folders at the upstream. Whoever has the code can take those folders, so send it as you
would a password. The gate stores only the code's hash.

LIST is a CSV file, or - for standard input, with a header. Its column "account" becomes the label.
The optional columns "folder", "class", "strand", "plan" and "quota" override the flags of those
names. For an account with several folders, put its rows next to each other.

The command appends each account's first row to --out, with its code. That file is the only copy of
the codes. Rows that cannot be invited are reported, and do not stop the others. You can rerun the
command at any time: it skips accounts with an open or redeemed invitation, and replaces no code.
If two accounts have the same folder, or one's folder is inside the other's, neither gets a code.`,
		Example: `  dcann gate invite --config gate.yaml accounts.csv --class PersonalDocuments --out invitations.csv
  dcann gate invite --config gate.yaml --valid 48h --label "Anna Berg" --plan plus --quota 50GiB`,
		Args:        cli.OptionalArg("LIST"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	f := c.Flags()
	opts := &inviteOptions{profile: addProfileFlags(c)}
	f.DurationVar(&opts.valid, "valid", 14*24*time.Hour, "how long the code is valid")
	f.StringArrayVar(&opts.folders, "folder", nil, "the customer's existing folder at the upstream; can be repeated")
	f.StringSliceVar(&opts.class, "class", nil, "the kind of data in a folder, such as PersonalDocuments: see dcann vocabulary")
	f.StringVar(&opts.strand, "strand", "", "the name of a folder in the customer's wallet (default files)")
	f.StringVar(&opts.column, "column", "account", "`name` of the list's column that identifies an account")
	f.StringVar(&opts.out, "out", "", "CSV `file` to which a list's codes are appended")
	program.ResumableFile.MarkFlagAsOutput(f, "out")

	return adminCommand(a, c, func(ctx context.Context, o *operator, args []string) error {
		if len(args) == 0 {
			return inviteOne(ctx, o, opts)
		}
		return inviteList(ctx, o, opts, args[0])
	})
}

func inviteOne(ctx context.Context, o *operator, opts *inviteOptions) error {
	if err := o.RejectFlagsIfSet("without a list", "out", "column"); err != nil {
		return err
	}
	if err := o.RejectFlagsIfSet("without --folder", "class", "strand"); err != nil && len(opts.folders) == 0 {
		return err
	}

	in := admin.Request{ValidSeconds: int64(opts.valid / time.Second), Profile: opts.profile()}
	for _, folder := range opts.folders {
		in.Folders = append(in.Folders, gate.InvitedFolder{Path: folder, Strand: opts.strand, Class: opts.class})
	}

	var i admin.Invitation
	if err := o.call(ctx, admin.PathInvite, in, &i); err != nil {
		return err
	}
	return o.Show(i, func(w io.Writer) {
		o.Say("the invitation is valid for one passport, until %s; its id is %s", i.Until.Format(time.RFC3339), i.ID)
		fmt.Fprintln(w, i.Code)
	})
}

func newInvitationCommand(a *program.Session) *cobra.Command {
	list := adminCommand(a, &cobra.Command{
		Use:         "list",
		Short:       "list invitations, and who has redeemed them",
		Long:        "Lists the invitations from dcann gate invite, oldest first. The gate does not store their codes.",
		Example:     "  dcann gate invitation list --config gate.yaml -o csv",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
	}, listInvitations)

	cancel := adminCommand(a, &cobra.Command{
		Use:   "cancel ID",
		Short: "cancel an unused invitation",
		Long: `Invalidates the code, and deletes the invitation and its label. Get ID from
dcann gate invitation list.`,
		Example:     "  dcann gate invitation cancel --config gate.yaml 3f9c0a17be42",
		Args:        cli.ExactArgs("ID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}, func(ctx context.Context, o *operator, args []string) error {
		in := admin.Request{ID: args[0]}
		if err := o.longCall(ctx, admin.PathCancelInvitation, in, nil); err != nil { // the gate may have to search for the id
			return err
		}
		return o.ReportSuccess(in, "cancelled the invitation %s", args[0])
	})

	c := cli.NewGroupCommand("invitation", "list and cancel invitations", "To create an invitation, use dcann gate invite.", list, cancel)
	c.Example = list.Example
	return c
}

func listInvitations(ctx context.Context, o *operator, _ []string) error {
	var all []gate.Invitation
	if err := o.longCall(ctx, admin.PathInvitations, admin.Request{}, &all); err != nil {
		return err
	}
	slices.SortFunc(all, gate.Invitation.CompareByCreationTime)

	csv := [][]string{{"id", "label", "plan", "quota_bytes", "quota_files", "status", "created", "until", "redeemed", "passport"}}
	text := [][]string{{"ID", "LABEL", "PLAN", "QUOTA", "UNTIL", "STATUS"}}
	for _, i := range all {
		csv = append(csv, []string{i.ID, i.Label, i.Plan, unlessZero(i.QuotaBytes), unlessZero(i.QuotaFiles), i.Status,
			date(i.Created), date(i.Until), date(i.Redeemed), string(i.Passport)})
		if i.Passport != "" {
			i.Status += fmt.Sprintf(" on %s by %s", date(i.Redeemed), i.Passport)
		}
		text = append(text, []string{i.ID, i.Label, i.Plan, describeQuota(i.Profile), date(i.Until), i.Status})
	}

	if o.Output == "csv" {
		return writeCSV(o.Session, csv)
	}
	return o.Show(all, func(w io.Writer) { program.PrintTable(w, text) })
}

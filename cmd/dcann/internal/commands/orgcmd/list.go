package orgcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

func newShowCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "show DID",
		Short:       "show an organisation's record",
		Long:        "Shows an organisation's record. With --trust on the command line, it is verified against the log.",
		Example:     `  dcann org show did:dcann:xz:b…`,
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(c *cobra.Command, args []string) error { return runShow(c.Context(), s, args[0]) },
	}
}

func runShow(ctx context.Context, s *program.Session, arg string) error {
	return render.FetchAndPrintRecord(ctx, s, arg, func(c *client.Client, ctx context.Context, id registry.ID) (wire.Record, error) {
		return proving.FetchRecord(ctx, s, c, id)
	})
}

// The allowed values of --role and --status. The statuses exclude "pending", because an operator never signs that status. An
// organisation is pending until the operator confirms its details by signing the status "active".
var (
	roles    = []string{string(registry.RoleProvider), string(registry.RoleRecipient), string(registry.RoleAttestor)}
	statuses = []string{string(registry.OrgActive), string(registry.OrgSuspended), string(registry.OrgRevoked)}
)

type listOptions struct {
	session      *program.Session
	query        wire.OrganisationQuery
	role, status string
	all          bool
	hasLimit     bool
}

func newListCommand(s *program.Session) *cobra.Command {
	opts := &listOptions{session: s}
	c := &cobra.Command{
		Use:   "list",
		Short: "list and search organisations",
		Long: `Lists the organisations that match all filters. Without --all, it prints the first page and how to
get the next. For pending applications, use dcann org queue.`,
		Example: `  dcann org list --role provider --status active
  dcann org list --name vault -o json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	f := c.Flags()
	f.StringVar(&opts.role, "role", "", "provider, recipient (a company) or attestor")
	f.StringVar(&opts.status, "status", "", "pending, active, suspended or revoked")
	f.StringVar(&opts.query.Name, "name", "", "name prefix, ignoring case and accents")
	f.StringVar(&opts.query.Domain, "domain", "", "host name")
	f.StringVar(&opts.query.LEI, "lei", "", "legal entity identifier")
	f.StringVar(&opts.query.After, "after", "", "cursor from the previous page")
	f.IntVar(&opts.query.Limit, "limit", 0, fmt.Sprintf("entries per page, at most %d (default %d)", wire.MaxPage, wire.DefaultPage))
	f.BoolVar(&opts.all, "all", false, "list all pages")
	cli.RestrictFlagValues(c, "role", roles...)
	cli.RestrictFlagValues(c, "status", "pending", "active", "suspended", "revoked")

	c.RunE = func(c *cobra.Command, _ []string) error {
		opts.hasLimit = f.Changed("limit")
		return runList(c.Context(), opts)
	}
	return c
}

func runList(ctx context.Context, opts *listOptions) error {
	s := opts.session
	q := opts.query
	role := canonicalRole(opts.role)
	status := opts.status
	q.Role = registry.Role(role)
	q.Status = registry.OrgStatus(status)
	switch {
	case opts.hasLimit && (q.Limit < 1 || q.Limit > wire.MaxPage):
		return errtag.Usagef("--limit %d: expected 1 to %d", q.Limit, wire.MaxPage)
	case role != "" && !slices.Contains(roles, role):
		return errtag.Usagef("--role %q: expected %s", role, strings.Join(roles, ", "))
	case status != "" && !slices.Contains(append(statuses, string(registry.OrgPending)), status):
		return errtag.Usagef("--status %q: expected pending, %s", status, strings.Join(statuses, ", "))
	}

	reg, err := s.Network().RegistryClient()
	if err != nil {
		return err
	}
	defer reg.Close()

	if opts.all {
		q.Limit = 0
	} else if !opts.hasLimit {
		q.Limit = wire.DefaultPage
	}

	found, err := fetchPages(ctx, s, reg, q)
	if err != nil {
		return err
	}

	return s.Show(found, func(w io.Writer) {
		for _, r := range found.Organisations {
			line := render.FormatOrganisationLine(r)
			if r.Organisation != nil && r.Organisation.Status == registry.OrgActive && len(render.DecodeFieldsForDisplay(r).Uses) > len(r.AccreditedUses) {
				line += "  (a use waits for accreditation)"
			}
			_ = program.PrintLine(w, "%s", line)
		}
		if found.Next != "" {
			s.Say("for more: dcann org list --after %s …", found.Next)
		}
	})
}

// organisationsRead is the label after the count in the progress line.
const organisationsRead = "organisations read"

// fetchPages fetches and concatenates the pages that q selects, showing progress on a terminal.
func fetchPages(ctx context.Context, s *program.Session, c *client.Client, q wire.OrganisationQuery) (wire.OrganisationPage, error) {
	progress := s.NewProgress(organisationsRead)
	defer progress.ClearLine()

	found := wire.OrganisationPage{Organisations: []wire.Record{}}
	for page, err := range c.OrganisationPages(ctx, q) {
		if err != nil {
			return found, err
		}
		found.Organisations = append(found.Organisations, page.Organisations...)
		found.Next = page.Next
		progress.SetItemsDone(len(found.Organisations), 0)
	}
	return found, nil
}

package orgcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// orgStatus holds the flags of dcann org status and accredit.
type orgStatus struct {
	keyFile, status, reason string
	epoch                   uint64
}

func (o *orgStatus) add(f *pflag.FlagSet) {
	f.StringVar(&o.keyFile, "accreditation-key", "", "key file of an accreditation key of the registry")
	f.StringVar(&o.reason, "reason", "", "why, for everybody to read")
	f.Uint64Var(&o.epoch, "epoch", 0, "of the legal identity (default: as it is, 1 at first)")
}

func newOrgStatusCommand(s *cli.Session) *cobra.Command {
	var o orgStatus
	c := &cobra.Command{
		Use:   "status --accreditation-key FILE --status active|suspended|revoked DID",
		Short: "accredit, suspend or revoke an organisation, as the registry's operator",
		Long: `Signs how the registry sees an organisation. Active confirms the name, LEI, jurisdiction,
roles, domain and uses that the record has now, which are shown. Revoked is final. It asks
nothing and checks no domain: dcann org accredit does both.

--epoch rises when the legal identity changes (a merger, a sale): permissions that people
gave to the old one do not pass to the new.`,
		Example: `  dcann org status --accreditation-key d/accreditation.pem --status active did:dcann:xz:b…
  dcann org status --accreditation-key d/accreditation.pem --status suspended --reason "lost data" did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
		RunE: func(c *cobra.Command, args []string) error { return postStatus(c.Context(), s, args[0], o) },
	}
	o.add(c.Flags())
	c.Flags().StringVar(&o.status, "status", "", "active, suspended or revoked")
	cli.Required(c, "accreditation-key", "status")
	cli.Choices(c, "status", statuses...)
	return c
}

// postStatus signs a status for the organisation that arg names, at its head, and submits it.
func postStatus(ctx context.Context, s *cli.Session, arg string, o orgStatus) error {
	if !slices.Contains(statuses, o.status) {
		return cli.Usagef("--status %q: expected %s", o.status, strings.Join(statuses, ", "))
	}
	id, key, err := statusInput(s, arg, o)
	if err != nil {
		return err
	}
	return sendStatus(ctx, s, key, id, o, func(ctx context.Context, at signing.Context) (wallet.Letter, error) {
		return signStatus(ctx, s, at, id, o)
	})
}

// statusInput checks the reason of a status, and reads its subject and its key.
func statusInput(s *cli.Session, arg string, o orgStatus) (id registry.ID, key cli.Signer, err error) {
	if err := names.CheckText(o.reason); err != nil {
		return id, key, cli.Usagef("--reason %q: %v", o.reason, err)
	}
	if id, err = cli.ParseID(arg); err == nil {
		key, err = s.Keyring().Key(o.keyFile)
	}
	return id, key, err
}

func sendStatus(ctx context.Context, s *cli.Session, key cli.Signer, id registry.ID, o orgStatus,
	sign func(context.Context, signing.Context) (wallet.Letter, error)) error {
	_, result, err := signing.Write(ctx, s, signing.Submission{Key: key, About: id, Sign: sign})
	if err != nil {
		return err
	}
	s.Say("%s: the registry says now that it is %s", id, o.status)
	return signing.ShowResult(s, result, string(result.Op))
}

// signStatus signs the status in o, and shows the details of the organisation that an active status confirms.
func signStatus(ctx context.Context, s *cli.Session, at signing.Context, id registry.ID, o orgStatus) (wallet.Letter, error) {
	history, _, err := at.Replay(ctx, id)
	if err != nil {
		return wallet.Letter{}, err
	}
	if err := signing.Expect(history, registry.Organisation); err != nil {
		return wallet.Letter{}, err
	}
	if o.epoch == 0 {
		if o.epoch, err = epochOf(ctx, at.Client, id); err != nil {
			return wallet.Letter{}, err
		}
	}
	r := history.InForce()
	if err := checkAccreditable(r); err != nil && o.status == string(registry.OrgActive) {
		return wallet.Letter{}, err
	}
	s.Say("signing %q for %q, jurisdiction %s, roles %v, domain %s, LEI %s",
		o.status, r.Name, r.Jurisdiction, r.Roles, orNone(r.Domain), orNone(r.LEI))
	for _, u := range r.Uses {
		s.Say("with the use %s", render.FormatUse(u))
	}
	return o.sign(at, id, history.Lineage().Head)
}

// checkAccreditable refuses a name that an earlier cluster version has let in.
func checkAccreditable(r *registry.Record) error {
	if err := names.Check(r.Name); err != nil {
		return fmt.Errorf("the name %q could deceive: %w; "+
			"accredit the organisation once it has changed its name (dcann org update --name)", r.Name, err)
	}
	return nil
}

// sign signs the status for the operation that was examined.
func (o orgStatus) sign(at signing.Context, id registry.ID, head registry.OpID) (wallet.Letter, error) {
	statement, err := registry.StatusContent{
		Sub: id, Head: head, Status: registry.OrgStatus(o.status), Epoch: o.epoch, Reason: o.reason, Iat: at.IssuedAt,
	}.Sign(at.Key)
	return wallet.Letter{ID: id, Op: registry.OpID(statement.Name()), Object: statement.Compact()}, err
}

// epochOf returns the epoch of an organisation's legal identity in the registry, or 1 if it has none yet.
func epochOf(ctx context.Context, c *client.Client, id registry.ID) (uint64, error) {
	standing, err := c.Record(ctx, id)
	if err != nil {
		return 0, err
	}
	if o := standing.Organisation; o != nil && o.Epoch > 0 {
		return o.Epoch, nil
	}
	return 1, nil
}

func orNone(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

func newOrgShowCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "show DID",
		Short:   "show an organisation as the registry has it",
		Example: `  dcann org show did:dcann:xz:b…`,
		Args:    cli.Exactly("DID"),
		RunE:    func(c *cobra.Command, args []string) error { return render.ShowRecord(c.Context(), s, args[0]) },
	}
}

// The values of --role, and of --status in dcann org status. No operator signs pending: an organisation is
// pending until an active status confirms its details.
var (
	roles    = []string{string(registry.RoleProvider), string(registry.RoleRecipient), string(registry.RoleAttestor)}
	statuses = []string{string(registry.OrgActive), string(registry.OrgSuspended), string(registry.OrgRevoked)}
)

func newOrgListCommand(s *cli.Session) *cobra.Command {
	var q wire.OrganisationQuery
	var role, status string
	var all bool
	c := &cobra.Command{
		Use:   "list",
		Short: "find organisations",
		Long: `Lists organisations; all that is given must agree. Without --all, the first page: the line
at its end says how to go on.`,
		Example: `  dcann org list --role provider --status active
  dcann org list --name vault -o json`,
		Args: cli.Exactly(),
	}
	f := c.Flags()
	f.StringVar(&role, "role", "", "provider, recipient or attestor")
	f.StringVar(&status, "status", "", "pending, active, suspended or revoked")
	f.StringVar(&q.Name, "name", "", "beginning of the name, whatever its case and accents")
	f.StringVar(&q.Domain, "domain", "", "host name")
	f.StringVar(&q.LEI, "lei", "", "legal entity identifier")
	f.StringVar(&q.After, "after", "", "where the page before ended")
	f.IntVar(&q.Limit, "limit", 0, fmt.Sprintf("entries of a page, at most %d (default %d)", wire.MaxPage, wire.DefaultPage))
	f.BoolVar(&all, "all", false, "all pages")
	cli.Choices(c, "role", roles...)
	cli.Choices(c, "status", "pending", "active", "suspended", "revoked")
	c.RunE = func(c *cobra.Command, _ []string) error {
		q.Role, q.Status = registry.Role(role), registry.OrgStatus(status)
		switch {
		case f.Changed("limit") && (q.Limit < 1 || q.Limit > wire.MaxPage):
			return cli.Usagef("--limit %d: expected 1 to %d", q.Limit, wire.MaxPage)
		case role != "" && !slices.Contains(roles, role):
			return cli.Usagef("--role %q: expected %s", role, strings.Join(roles, ", "))
		case status != "" && !slices.Contains(append(statuses, string(registry.OrgPending)), status):
			return cli.Usagef("--status %q: expected pending, %s", status, strings.Join(statuses, ", "))
		}
		reg, err := s.Network().Client()
		if err != nil {
			return err
		}
		defer reg.Close()
		found := wire.OrganisationPage{Organisations: []wire.Record{}}
		for more := true; more; more = all && found.Next != "" {
			page, err := reg.Organisations(c.Context(), q)
			if err != nil {
				return err
			}
			found.Organisations = append(found.Organisations, page.Organisations...)
			found.Next, q.After = page.Next, page.Next
		}
		return s.Show(found, func(w io.Writer) {
			for _, r := range found.Organisations {
				_ = cli.PrintLine(w, "%s", render.OrganisationLine(r))
			}
			if found.Next != "" {
				s.Say("more: dcann org list --after %s …", found.Next)
			}
		})
	}
	return c
}

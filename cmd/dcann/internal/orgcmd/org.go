package orgcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wallet"
)

func NewOrgCommand(s *cli.Session) *cobra.Command {
	return cli.Group("org", "register an organisation: a vault provider, a company, an authority",
		`An organisation registers itself and is pending until the registry's operator says that
it is who it claims to be (dcann org accredit).`,
		append(cli.Writing(newOrgCreateCommand(s), newOrgUpdateCommand(s), newOrgAccreditCommand(s), newOrgStatusCommand(s),
			recordcmd.NewEndCommand(s, &cobra.Command{
				Use: "deactivate --key FILE DID", Short: "end an organisation's record",
				Example: `  dcann org deactivate --key vault.pem did:dcann:xz:b…`,
			}, false, wallet.Deactivate)),
			newOrgShowCommand(s), newOrgListCommand(s), recordcmd.NewHistoryCommand(s, "org"), recordcmd.NewCheckCommand(s, "org"))...)
}

// orgFlags are the flags that describe an organisation. apply copies the given ones into a record, except the
// keys.
type orgFlags struct {
	name, lei, jurisdiction, domain  string
	roles, endpoints, uses, signKeys []string
}

func (o *orgFlags) add(f *pflag.FlagSet) {
	f.StringVar(&o.name, "name", "", "legal name")
	f.StringVar(&o.jurisdiction, "jurisdiction", "", "country of its law, two letters")
	f.StringSliceVar(&o.roles, "role", nil, "provider, recipient, attestor")
	f.StringVar(&o.domain, "domain", "", "host name, to be confirmed; in a test country also localhost:PORT")
	f.StringVar(&o.lei, "lei", "", "legal entity identifier, 20 characters (ISO 17442)")
	f.StringSliceVar(&o.endpoints, "endpoint", nil, "of a provider: [PROTOCOL=]https://host/path/ (protocol: a URI, default "+
		registry.ProtocolHTTP+"); in a test country also http://localhost:PORT/")
	f.StringArrayVar(&o.uses, "use", nil, "of a recipient: PURPOSE[+PURPOSE…]:CLASS[+CLASS…], what data is wanted for; "+
		"then any of the bounds ,life=P397D ,frequency=4/P30D ,retention=P90D")
	f.StringSliceVar(&o.signKeys, "sign-key", nil, "keys that sign for it: [ID=]FILE or [ID=]MULTIKEY")
}

func (o *orgFlags) apply(r *registry.Record, f *pflag.FlagSet) error {
	if f.Changed("name") {
		r.Name = names.Normal(o.name)
		if err := names.Check(r.Name); err != nil {
			return cli.Usagef("--name %q: %v", o.name, err)
		}
	}
	if f.Changed("jurisdiction") {
		r.Jurisdiction = registry.Country(o.jurisdiction)
	}
	if f.Changed("domain") {
		r.Domain = o.domain
	}
	if f.Changed("lei") {
		r.LEI = o.lei
	}
	if f.Changed("role") {
		r.Roles = nil
		for _, typed := range o.roles {
			role, err := input.OneOf(typed, roles...)
			if err != nil {
				return cli.Usagef("--role %q: %v", typed, err)
			}
			r.Roles = append(r.Roles, registry.Role(role))
		}
	}
	if f.Changed("endpoint") {
		r.Endpoints = nil
		for _, e := range o.endpoints {
			r.Endpoints = append(r.Endpoints, parseEndpoint(e))
		}
	}
	if f.Changed("use") {
		r.Uses = nil
		for _, u := range o.uses {
			use, err := parseUse(u)
			if err != nil {
				return err
			}
			r.Uses = append(r.Uses, use)
		}
	}
	return nil
}

// parseEndpoint reads [PROTOCOL=]URL. It splits at the last "=https://" or "=http://", because a protocol is a
// URI and may itself contain "=".
func parseEndpoint(s string) registry.Endpoint {
	e := registry.Endpoint{Protocol: registry.ProtocolHTTP, URL: strings.TrimSpace(s)}
	if at := max(strings.LastIndex(e.URL, "=https://"), strings.LastIndex(e.URL, "=http://")); at > 0 {
		e.Protocol, e.URL = e.URL[:at], e.URL[at+1:]
	}
	if !strings.HasSuffix(e.URL, "/") { // an endpoint is always a folder
		e.URL += "/"
	}
	return e
}

func newOrgCreateCommand(s *cli.Session) *cobra.Command {
	var rotate []string
	var keyFile string
	var org orgFlags
	c := &cobra.Command{
		Use:   "create --rotation KEY[,KEY…] --name NAME --role ROLE …",
		Short: "register an organisation; prints its identifier",
		Long: `Registers an organisation and prints its identifier, alone, on standard output. It is
pending until the registry's operator accredits it. With --domain, that needs a text file at
https://DOMAIN` + WellKnownOrganisation + ` that has the identifier on a line.`,
		Example: `  dcann org create --rotation vault.pem --sign-key vault-sign.pem --name "Vault One" \
      --role provider --endpoint https://vault.example/
  dcann org create --rotation shop.pem --name Shop --role recipient \
      --use ServicePersonalisation:PurchasesAndSpendingHabit,life=P90D,frequency=4/P30D`,
		Args: cli.Exactly(),
	}
	f := c.Flags()
	f.StringSliceVar(&rotate, "rotation", nil, signing.RotationHelp)
	f.StringVar(&keyFile, "key", "", "rotation key to sign with (default: the first key file of --rotation)")
	org.add(f)
	c.RunE = func(c *cobra.Command, _ []string) error {
		record := &registry.Record{Kind: registry.Organisation}
		if err := org.apply(record, f); err != nil {
			return err
		}
		if err := signing.AddKeys(s, record, registry.UseSign, org.signKeys); err != nil {
			return err
		}
		result, err := signing.Create(c.Context(), s, record, rotate, keyFile, "", nil)
		if err != nil {
			return err
		}
		s.Say("registered, and pending until the registry's operator accredits it")
		sayHowToConfirm(s, result.ID, record.Domain)
		return signing.ShowResult(s, result, string(result.ID))
	}
	cli.Required(c, "rotation", "name", "role")
	return c
}

func newOrgUpdateCommand(s *cli.Session) *cobra.Command {
	change := signing.NewChange(s)
	var rotate []string
	var ends orgKeyFlags
	var org orgFlags
	c := &cobra.Command{
		Use:   "update --key FILE … DID",
		Short: "change an organisation's record",
		Long: `Changes what is named and keeps the rest. A new endpoint moves every strand that was placed
with the provider, at once. A change of name, LEI, jurisdiction, roles or domain makes the
organisation pending until it is accredited again. --use replaces all uses. A new or changed
use waits for accreditation, and those that stay as they are remain accredited.

--replace changes a sign key and loses nothing: the old key is retired, and what it has
signed stays valid. When the list is full, the oldest retired key leaves it, with the same
effect. For a gate, first list the new key with --sign-key and restart the gate with it.
After --stolen, or --remove of a key that is not retired, its strands must be accepted again.`,
		Example: `  dcann org update --key vault.pem --endpoint https://new.vault.example/ did:dcann:xz:b…
  dcann org update --key vault.pem --replace next.pem did:dcann:xz:b…
  dcann org update --key vault.pem --stolen sign-1=2030-01-31T12:00:00Z --sign-key next.pem did:dcann:xz:b…`,
	}
	f := c.Flags()
	f.StringSliceVar(&rotate, "rotation", nil, "new "+signing.RotationHelp)
	ends.add(f)
	org.add(f)
	return recordcmd.BindChange(c, &change, recordcmd.Form{Unsigned: true}, func(ctx context.Context) error {
		changes := []string{"rotation", "replace", "retire", "stolen", "remove",
			"name", "jurisdiction", "role", "domain", "lei", "endpoint", "use", "sign-key"}
		if !slices.ContainsFunc(changes, f.Changed) {
			return cli.Usagef("nothing to change: expected one of --%s", strings.Join(changes, ", --"))
		}
		keys, _, err := s.Keyring().Rotation(rotate)
		if err != nil {
			return err
		}
		var id registry.ID
		var domain string // if it changes
		edit := func(at signing.Context, history *registry.Replay, r *registry.Record) error {
			if keys != nil {
				r.Rotation = keys
			}
			if err := org.apply(r, f); err != nil {
				return fmt.Errorf("organisation: %w", err)
			}
			if was := history.InForce(); was != nil && was.Domain != r.Domain {
				id, domain = history.Lineage().ID, r.Domain
			}
			return signKeys{s, r, history.Keyring(), at.IssuedAt}.change(ends, org.signKeys)
		}
		if err = change.Update(ctx, registry.Organisation, edit); err == nil && change.Unsigned == "" {
			sayHowToConfirm(s, id, domain)
		}
		return err
	})
}

package orgcmd

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wallet"
)

func NewOrgCommand(s *program.Session) *cobra.Command {
	deactivate := recordcmd.ConfigureDeactivateOrEraseCommand(s, &cobra.Command{
		Use: "deactivate --key FILE DID", Short: "deactivate an organisation",
		Long: `Deactivates an organisation, so that it no longer resolves. A stronger rotation key can undo this
for 72 hours, with dcann passport recover. After that, the deactivation is permanent.`,
		Example:     `  dcann org deactivate --key vault.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, false, wallet.Deactivate)
	group := cli.NewGroupCommand("org", "register, look up and accredit companies and providers",
		`An organisation registers itself with dcann org create. It is pending until the registry operator
verifies its identity and accredits it, with dcann org accredit or dcann org desk.`,
		newShowCommand(s), newListCommand(s), recordcmd.NewHistoryCommand(s, "org"), recordcmd.NewCheckCommand(s, "org"),
		newQueueCommand(s), newDeskCommand(s), newRecheckCommand(s), newSignedByCommand(s))
	group.AddCommand(cli.AddSafeToRerunHelp(newCreateCommand(s), newUpdateCommand(s), newAccreditCommand(s), newStatusCommand(s), deactivate,
		recordcmd.NewRepairCommand(s, "org"))...)
	return group
}

// orgFlags are the flags that describe an organisation. The apply method copies the given flags, except for keys, into a record.
type orgFlags struct {
	flags                            *pflag.FlagSet
	name, lei, jurisdiction, domain  string
	roles, endpoints, uses, signKeys []string
}

func (o *orgFlags) add(f *pflag.FlagSet) {
	o.flags = f
	f.StringVar(&o.name, "name", "", "legal name")
	f.StringVar(&o.jurisdiction, "jurisdiction", "", "two-letter code of the country whose law applies")
	f.StringSliceVar(&o.roles, "role", nil, "provider, recipient (or company), attestor")
	f.StringVar(&o.domain, "domain", "", "host name, which the operator verifies; in a test country also localhost:PORT")
	f.StringVar(&o.lei, "lei", "", "legal entity identifier, 20 characters (ISO 17442)")
	f.StringSliceVar(&o.endpoints, "endpoint", nil, "for a provider: [PROTOCOL=]https://host/path/ (protocol: a URI, default "+
		registry.ProtocolHTTP+"); in a test country also http://localhost:PORT/")
	f.StringArrayVar(&o.uses, "use", nil, "for a company: PURPOSE[+PURPOSE…]:CLASS[+CLASS…], which data it needs and why; "+
		"then optional limits ,life=P397D ,frequency=4/P30D ,retention=P90D")
	f.StringSliceVar(&o.signKeys, "sign-key", nil, "signing keys: [ID=]FILE or [ID=]MULTIKEY")
}

func (o *orgFlags) apply(r *registry.Record) error {
	f := o.flags
	if f.Changed("name") {
		r.Name = names.Normalize(o.name)
		if err := names.CheckNotDeceptive(r.Name); err != nil {
			return errtag.Usagef("--name %q: %v", o.name, err)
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
			role, err := input.ParseChoice(canonicalRole(typed), roles...)
			if err != nil {
				return errtag.Usagef("--role %q: %v", typed, err)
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

// canonicalRole maps "company", the manual's term, to the role name "recipient".
func canonicalRole(typed string) string {
	if strings.EqualFold(input.TrimSpaceAndQuotes(typed), "company") {
		return string(registry.RoleRecipient)
	}
	return typed
}

// parseEndpoint reads [PROTOCOL=]URL. It splits at the last "=https://" or "=http://", because a protocol is a
// URI and may itself contain "=".
func parseEndpoint(s string) registry.Endpoint {
	e := registry.Endpoint{Protocol: registry.ProtocolHTTP, URL: strings.TrimSpace(s)}
	if at := max(strings.LastIndex(e.URL, "=https://"), strings.LastIndex(e.URL, "=http://")); at > 0 {
		e.Protocol = e.URL[:at]
		e.URL = e.URL[at+1:]
	}
	if !strings.HasSuffix(e.URL, "/") { // an endpoint is always a folder
		e.URL += "/"
	}
	return e
}

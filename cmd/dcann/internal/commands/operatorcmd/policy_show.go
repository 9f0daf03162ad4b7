package operatorcmd

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

func newPolicyShowCommand(a *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "show FILE",
		Short: "show the contents of a signed policy",
		Long: `Prints a policy and its signing key, and verifies the signature. A first policy must be signed by
one of its own accreditation keys. A later policy must be signed by a key from the previous policy,
which the file alone cannot show. Only the registry can decide whether it may follow the current
policy.`,
		Example:     `  dcann policy show fr.jwt`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(_ *cobra.Command, args []string) error {
			text, err := program.ReadStatementFile(args[0])
			if err != nil {
				return err
			}
			p, signer, err := parsePolicy(text)
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}

			if !slices.Contains(p.Accreditation, signer) {
				a.Say("WARNING: the signer %s is not among the accreditation keys that the policy lists. "+
					"The registry will accept the policy only if that key is listed in the previous version, policy %d",
					signer, p.Version-1)
			}
			return a.Show(shownPolicy{p, signer}, func(w io.Writer) { writePolicy(w, p, signer) })
		},
	}
}

// shownPolicy is a policy together with the key that signed it, as one JSON object.
type shownPolicy struct {
	*registry.Policy
	Signer jws.Multikey `json:"signer"`
}

// parsePolicy parses a policy of any version, and verifies its signature with the key named in its header. Only for the first
// policy does that prove that the key was authorised. A later policy's signer is authorised by the previous policy.
func parsePolicy(text []byte) (*registry.Policy, jws.Multikey, error) {
	msg, err := jws.Parse(text, registry.MaxStatement)
	if err != nil {
		return nil, "", err
	}
	signer := jws.Multikey(msg.Header().Kid)
	var said registry.Policy
	if err := jws.DecodeJSON(msg.Payload(), &said); err != nil {
		return nil, "", err
	}

	var before *registry.Policy
	// ParsePolicy needs the previous policy, so make up one that lists the signer.
	if said.Version > 1 {
		before = &registry.Policy{Version: said.Version - 1, Country: said.Country, Accreditation: []jws.Multikey{signer}}
	}
	p, err := registry.ParsePolicy(text, before)
	return p, signer, err
}

func writePolicy(w io.Writer, p *registry.Policy, signer jws.Multikey) {
	line := func(name, format string, args ...any) {
		_ = program.PrintLine(w, "%-16s %s", name, fmt.Sprintf(format, args...))
	}

	line("country", "%s", p.Country)
	line("version", "%d", p.Version)
	line("recovery window", "%v", p.Window())
	line("clock skew", "%v", time.Duration(p.MaxClockSkew)*time.Second)
	line("quotas", "%d an hour, %d a day, %d deactivations a day", p.PerHour, p.PerDay, p.Deactivations)
	for i, k := range p.Accreditation {
		note := ""
		if p.Restricts(k) {
			note = " (restricted)"
		}
		line(program.LabelIfFirstLine(i, "accreditation"), "%s%s", k, note)
	}
	for i, k := range p.Service {
		line(program.LabelIfFirstLine(i, "service"), "%s", k)
	}
	for i, k := range p.Checkpoint {
		line(program.LabelIfFirstLine(i, "checkpoint"), "%s", k)
	}
	line("signed by", "%s", signer)
}

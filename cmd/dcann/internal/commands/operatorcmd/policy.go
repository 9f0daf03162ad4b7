package operatorcmd

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

func NewPolicyCommand(a *program.Session) *cobra.Command {
	return cli.NewGroupCommand("policy", "create and sign a registry's policy",
		`A policy sets a registry's country, its accreditation keys, and the limits that all nodes enforce.
It is signed with an accreditation key, and passed to the first node at its first start: dcann serve
--policy FILE.`,
		newPolicyNewCommand(a), newPolicyNextCommand(a), newPolicySubmitCommand(a), newPolicyShowCommand(a))
}

// policyFlags holds the policy fields that flags can set. Its apply method copies the values of the given flags into a policy.
type policyFlags struct {
	accreditation, service []string
	checkpoint             []string
	window, skew           time.Duration
	perHour, perDay, ends  int
}

func (o *policyFlags) add(f *pflag.FlagSet) {
	f.StringSliceVar(&o.accreditation, "accreditation", nil, "accreditation keys in addition to --key: key files or Multikeys")
	f.StringSliceVar(&o.service, "service", nil, "all accreditation keys restricted to approving and suspending: key files or Multikeys")
	f.StringSliceVar(&o.checkpoint, "checkpoint", nil, "all keys allowed to sign the log, or their lines from dcann trust; required to change the key")
	f.DurationVar(&o.window, "recovery-window", registry.DefaultRecoveryWindow, "how long a stronger key can undo an operation; under 72h only in test countries")
	f.DurationVar(&o.skew, "clock-skew", registry.DefaultClockSkew, "maximum allowed error of a signer's clock")
	f.IntVar(&o.perHour, "per-hour", registry.DefaultPerHour, "maximum operations per record per hour")
	f.IntVar(&o.perDay, "per-day", registry.DefaultPerDay, "maximum operations per record per day")
	f.IntVar(&o.ends, "deactivations-per-day", registry.DefaultDeactivations, "maximum deactivations per record per day")
}

// The method names returns the names of the policy flags.
func (o *policyFlags) names() (list []string) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	new(policyFlags).add(f)
	f.VisitAll(func(f *pflag.Flag) { list = append(list, f.Name) })
	return list
}

// keyOfLogLine extracts KEY from a trust file line of the form "[log] KEY [URL]". It returns any other text unchanged.
func keyOfLogLine(line string) string {
	words := strings.Fields(line)
	if len(words) > 1 && words[0] == "log" {
		words = words[1:]
	}
	if len(words) == 1 || len(words) == 2 && strings.Contains(words[1], "://") {
		return words[0]
	}
	return line
}

func (o *policyFlags) apply(a *program.Session, p *registry.Policy, f *pflag.FlagSet) error {
	if f.Changed("checkpoint") {
		p.Checkpoint = []string{}
	}
	for _, line := range o.checkpoint {
		key := keyOfLogLine(line)
		p.Checkpoint = append(p.Checkpoint, key)
		if _, err := proof.TrustOnly(key); err != nil {
			return errtag.Usagef("--checkpoint %.80q: expected a log's public key, as in the 'log' line that dcann trust prints",
				key)
		}
	}

	if f.Changed("service") {
		keys, _, err := a.Keyring().ResolveRotationKeys(o.service)
		if err != nil {
			return err
		}
		p.Service = keys
	}

	for name, d := range map[string]time.Duration{"recovery-window": o.window, "clock-skew": o.skew} {
		if d%time.Second != 0 {
			return errtag.Usagef("--%s is %v: expected whole seconds", name, d)
		}
	}
	if f.Changed("recovery-window") {
		p.RecoveryWindow = int64(o.window / time.Second)
	}
	if f.Changed("clock-skew") {
		p.MaxClockSkew = int64(o.skew / time.Second)
	}

	if f.Changed("per-hour") {
		p.PerHour = o.perHour
	}
	if f.Changed("per-day") {
		p.PerDay = o.perDay
	}
	if f.Changed("deactivations-per-day") {
		p.Deactivations = o.ends
	}
	return nil
}

// signPolicy signs p with the given key, and writes the signed policy to a new file.
func signPolicy(a *program.Session, p registry.Policy, key jws.PrivateKey, out string) error {
	p.Iat = a.NowUnix()
	signed, err := p.Sign(key)
	if err != nil {
		return errtag.Usage(err)
	}
	if err := a.Write(out, []byte(signed.Compact()+"\n"), 0o644); err != nil {
		return err
	}
	a.Say("wrote policy %d of country %s to %s, signed by %s", p.Version, p.Country, out, key.Public())
	return nil
}

func newPolicyNewCommand(a *program.Session) *cobra.Command {
	var country, keyFile, out string
	var parts policyFlags
	c := &cobra.Command{
		Use:   "new --country CC --key FILE --out FILE",
		Short: "create and sign a registry's first policy",
		Long: `Creates a registry's first policy, and signs it with the accreditation key. Keep that key off the
nodes: whoever has it decides which organisations are trusted.`,
		Example: `  dcann key new --out accreditation.pem
  dcann policy new --country fr --key accreditation.pem --out fr.jwt
  dcann serve --data /var/lib/dcann --policy fr.jwt`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	f := c.Flags()
	f.StringVar(&country, "country", "", "two-letter lower-case code; for tests, a user-assigned code such as xz")
	f.StringVar(&keyFile, "key", "", "accreditation key file to sign with")
	f.StringVar(&out, "out", "", "file to write the signed policy to")
	program.NewOrStdout.MarkFlagAsOutput(f, "out")
	parts.add(f)

	c.RunE = func(*cobra.Command, []string) error {
		key, err := a.Keyring().LoadSigner(keyFile)
		if err != nil {
			return err
		}
		more, _, err := a.Keyring().ResolveRotationKeys(parts.accreditation)
		if err != nil {
			return err
		}

		p := registry.DefaultPolicy(registry.Country(country))
		p.Accreditation = append([]jws.Multikey{key.Public().Multikey()}, more...)
		if err := parts.apply(a, &p, f); err != nil {
			return err
		}
		sayKeyChanges(a, new(registry.Policy), &p)
		return signPolicy(a, p, key.PrivateKey, out)
	}
	cli.RequireFlags(c, "country", "key", "out")
	return c
}

func newPolicyNextCommand(a *program.Session) *cobra.Command {
	var keyFile, out string
	var parts policyFlags
	var named namedKeys
	c := &cobra.Command{
		Use:   "next --key FILE --out FILE",
		Short: "create and sign the next version of the policy",
		Long: `Fetches the current policy from the registry, applies the flags that you pass, and signs the result
with a current accreditation key. --accreditation and --service are whole lists. If a list would
remove or promote a key, the command fails unless --withdraw or --promote names that key.

An accreditation key that is also in --service is restricted. It can approve and suspend, but cannot
revoke, raise an organisation's epoch or sign a policy.`,
		Example: `  dcann policy next --key accreditation.pem --accreditation accreditation.pem,new.pem --out fr-2.jwt
  dcann policy next --key new.pem --accreditation new.pem --withdraw accreditation.pem --out fr-3.jwt
  dcann policy submit --admin unix:/var/lib/dcann/admin.sock fr-2.jwt`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	f := c.Flags()
	f.StringVar(&keyFile, "key", "", "current accreditation key file to sign with")
	successor := f.Bool("successor", false,
		"take over a registry that the root zone has assigned to you: --key replaces the current accreditation keys")
	f.StringVar(&out, "out", "", "file to write the signed policy to")
	program.NewOrStdout.MarkFlagAsOutput(f, "out")
	parts.add(f)
	named.add(f)
	f.Lookup("accreditation").Usage = "the complete new list of accreditation keys: key files or Multikeys"

	c.RunE = func(c *cobra.Command, _ []string) error {
		key, err := a.Keyring().LoadSigner(keyFile)
		if err != nil {
			return err
		}
		who, err := a.Network().FetchRegistryInfo(c.Context())
		if err != nil {
			return err
		}

		p := who.Policy
		mine := key.Public().Multikey()
		if *successor {
			p.Accreditation = []jws.Multikey{mine}
			p.Checkpoint = nil
		} else if !slices.Contains(p.Accreditation, mine) {
			return errtag.Usagef("--key %s is the key %s: expected one of the accreditation keys in force, %v", keyFile, mine, p.Accreditation)
		} else if p.Restricts(mine) {
			return errtag.Usagef("--key %s is a restricted key, and cannot sign a policy: use an unrestricted one", keyFile)
		}

		// named.apply compares the new policy with this copy, to find dropped or promoted keys. The copy is made after
		// --successor has removed the old keys, so that the operator need not list them in --withdraw.
		kept := p
		p.Version++
		if f.Changed("accreditation") {
			if p.Accreditation, _, err = a.Keyring().ResolveRotationKeys(parts.accreditation); err != nil {
				return err
			}
		}
		if err := parts.apply(a, &p, f); err != nil {
			return err
		}
		if err := named.apply(a, f, &kept, &p); err != nil {
			return err
		}
		sayKeyChanges(a, &who.Policy, &p)
		return signPolicy(a, p, key.PrivateKey, out)
	}
	cli.RequireFlags(c, "key", "out")
	return c
}

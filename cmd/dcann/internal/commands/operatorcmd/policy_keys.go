package operatorcmd

// This file stops "dcann policy next" from dropping or promoting an accreditation key that the operator merely forgot to list.

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// namedKeys holds --withdraw and --promote, which name the keys that the next policy drops or promotes.
type namedKeys struct{ withdraw, promote []string }

func (n *namedKeys) add(f *pflag.FlagSet) {
	f.StringSliceVar(&n.withdraw, "withdraw", nil, "accreditation keys to remove: key files or Multikeys")
	f.StringSliceVar(&n.promote, "promote", nil, "restricted keys to give all rights: key files or Multikeys")
}

// apply edits the next policy according to --withdraw and --promote, except for a key list that --accreditation or --service has
// replaced. It then requires the two flags to name exactly the keys that the next policy drops or promotes.
func (n *namedKeys) apply(a *program.Session, f *pflag.FlagSet, current, next *registry.Policy) error {
	withdraw, _, err := a.Keyring().ResolveRotationKeys(n.withdraw)
	if err != nil {
		return err
	}
	promote, _, err := a.Keyring().ResolveRotationKeys(n.promote)
	if err != nil {
		return err
	}
	if !f.Changed("accreditation") {
		next.Accreditation = without(next.Accreditation, withdraw)
	}
	if !f.Changed("service") {
		next.Service = without(next.Service, promote)
	}

	dropped := without(current.Accreditation, next.Accreditation)
	promoted := without(without(restrictedKeys(current), dropped), restrictedKeys(next))
	if wrong := without(withdraw, dropped); len(wrong) > 0 {
		return errtag.Usagef("--withdraw %s: expected one of the accreditation keys in force, %v, and none that --accreditation lists",
			wrong[0], current.Accreditation)
	}
	if wrong := without(promote, promoted); len(wrong) > 0 {
		return errtag.Usagef("--promote %s: expected one of the restricted keys in force, %v, and none that --service lists",
			wrong[0], restrictedKeys(current))
	}
	return refuseUnnamed(a, without(dropped, withdraw), without(promoted, promote), without(restrictedKeys(current), next.Service))
}

// refuseUnnamed returns an error if the policy drops or promotes keys that --withdraw or --promote does not name. It prints two
// command lines: one that keeps the keys, and one that confirms the change. The argument "unlisted" holds the currently
// restricted keys that the next policy omits from Service.
func refuseUnnamed(a *program.Session, dropped, promoted, unlisted []jws.Multikey) error {
	if len(dropped)+len(promoted) == 0 {
		return nil
	}

	for _, key := range dropped {
		a.Say("this policy would remove the accreditation key %s", key)
	}
	for _, key := range promoted {
		a.Say("this policy would promote the restricted key %s: it could then revoke, raise epochs and sign policies", key)
	}

	inDoubt := slices.Concat(dropped, promoted)
	unlisted = slices.DeleteFunc(unlisted, func(key jws.Multikey) bool { return !slices.Contains(inDoubt, key) })
	if keep := slices.Concat(listFlag("--accreditation", dropped), listFlag("--service", unlisted)); keep != nil {
		a.Say("to keep these keys as they are: %s", cli.FormatCommandLine(slices.Concat(a.Args, keep)))
	}
	a.Say("if you mean it: %s", cli.FormatCommandLine(slices.Concat(a.Args, listFlag("--withdraw", dropped), listFlag("--promote", promoted))))
	return errtag.Usagef("nothing was signed: --accreditation and --service are whole lists, and a key is removed or promoted only " +
		"if --withdraw or --promote names it")
}

// sayKeyChanges prints each key that the next policy removes, each key whose restriction begins or ends, and each service key
// that has no effect.
func sayKeyChanges(a *program.Session, current, next *registry.Policy) {
	for _, loss := range keyLosses(current, next) {
		a.Say("%s", loss)
	}
	for _, key := range without(current.Checkpoint, next.Checkpoint) {
		a.Say("this policy removes the checkpoint key %s", key)
	}

	for _, key := range next.Accreditation {
		switch {
		case next.Restricts(key) && !current.Restricts(key):
			a.Say("this policy restricts the key %s: it can only approve and suspend", key)
		case len(next.Service) > 0 && !next.Restricts(key) && !slices.Contains(current.Accreditation, key):
			a.Say("this policy adds the key %s without a restriction", key)
		}
	}

	for _, key := range next.Service {
		if !next.Restricts(key) && !slices.Contains(current.Service, key) {
			a.Say("WARNING: --service does not restrict the key %s: also list it in --accreditation, beside an unrestricted key", key)
		}
	}
}

func restrictedKeys(p *registry.Policy) []jws.Multikey {
	return slices.DeleteFunc(slices.Clone(p.Accreditation), func(key jws.Multikey) bool { return !p.Restricts(key) })
}

// listFlag returns the given flag, followed by the comma-separated keys. It returns nil if there are no keys.
func listFlag(flag string, keys []jws.Multikey) []string {
	if len(keys) == 0 {
		return nil
	}
	return []string{flag, render.JoinStrings(keys, ",")}
}

// The function without returns the elements of slice a that are not in slice b.
func without[T comparable](a, b []T) []T {
	return slices.DeleteFunc(slices.Clone(a), func(v T) bool { return slices.Contains(b, v) })
}

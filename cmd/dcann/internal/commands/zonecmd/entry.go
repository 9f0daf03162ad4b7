package zonecmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/client"
)

func newEntryCommand(s *program.Session, read board.ReadNodeConfigFunc) *cobra.Command {
	var options entryOptions
	c := &cobra.Command{
		Use:   "entry --cluster DIR [--operator NAME --contact ADDRESS]",
		Short: "print a country's entry, to join the zone or to change it",
		Long: `Prints a country's root zone entry, from the dcann cluster init directory. It contains only public
keys. The board passes it to dcann zone init or propose, with --country.

The board merges the entry into the published one, so the operator, contact, cosigner and keys stay
unless you change them. A first admission and a takeover need --operator and --contact. The endpoints
are always replaced. A key ends only if your signed policy has dropped it, a new log replaces it, or
you name it with --drop-key. Add a key to the zone before you add it to the policy.

Start the nodes first. The command probes each endpoint, and warns if this registry does not respond
there. Correcting a wrong endpoint later requires another board decision.

After a restore or recovery, the entry names the new log, whose number comes from the endpoints.
With --offline, it names the registry's first log. To take over a country, restore its backup, start
the nodes, and pass --successor and --registry.

The accreditation keys come from the newest policy whose signatures chain back to the first policy
in DIR or, after a takeover, to a key file in DIR. A key added later causes a warning, unless DIR
has its private or public key file. If that policy cannot be verified, as just after a restore, the
list is empty, and the country keeps the keys that the root zone has. With --offline, the keys come
from the first policy and may have been withdrawn since, so check the output.

If the registry has no leader within --retry, the entry names the nodes' last log, with a warning.
The command fails if a restored node has not started its new log.`,
		Example: `  dcann zone entry --cluster D --operator "Registry of France" --contact ops@registry.example \
      --endpoint https://registry.example > fr.json
  dcann zone entry --cluster D --endpoint https://registry.example \
      --add-checkpoint-key next-key.pem > fr.json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(c *cobra.Command, _ []string) error { return options.run(c.Context(), s, read) },
	}

	options.add(c.Flags())
	cli.RequireFlags(c, "cluster")
	return c
}

// entryOptions are the flags of "dcann zone entry".
type entryOptions struct {
	entry                    board.CountryChangeRequest
	keys                     keyFlags
	dir, cosigner, successor string
	witnessedBy              []string
	offline                  bool
}

func (o *entryOptions) add(f *pflag.FlagSet) {
	f.StringVar(&o.dir, "cluster", "", "directory created by dcann cluster init")
	f.StringVar(&o.entry.Operator, "operator", "", "name of the registry's operator")
	f.StringVar(&o.entry.Contact, "contact", "", "the operator's contact address")
	f.StringSliceVar(&o.entry.Endpoints, "endpoint", nil,
		"base `URL`s of the nodes (default: from their addresses and certificates)")
	f.StringVar(&o.cosigner, "cosigner", "",
		"the witness that this country runs for the others: `KEY@URL`, with the key from dcann witness key")
	f.StringVar(&o.successor, "successor", "",
		"your accreditation `key`, if you are taking over the country: a key file or a Multikey")
	f.BoolVar(&o.entry.DropCosigner, "drop-cosigner", false, "remove this country's witness from the zone")
	f.StringSliceVar(&o.witnessedBy, "witnessed-by", nil,
		"`codes` of the only countries whose cosignatures count for this one, or all")
	o.keys.add(f)
	f.BoolVar(&o.offline, "offline", false, "do not probe the endpoints")
}

// parse validates the flags, and fills in the parts of the entry that do not require reading a file.
func (o *entryOptions) parse() error {
	entry := &o.entry
	entry.Cosigner.Key, entry.Cosigner.URL, _ = strings.Cut(o.cosigner, "@")
	switch {
	case o.cosigner != "" && entry.Cosigner.URL == "":
		return errtag.Usagef("--cosigner %q: expected KEY@URL", o.cosigner)
	case o.cosigner != "" && entry.DropCosigner:
		return errtag.Usagef("give --cosigner or --drop-cosigner, but not both")
	case o.successor != "" && (entry.Operator == "" || entry.Contact == ""):
		return errtag.Usagef("--successor needs --operator and --contact, because a new operator inherits nothing")
	}
	return setWitnessedBy(entry, o.witnessedBy)
}

func (o *entryOptions) run(ctx context.Context, s *program.Session, read board.ReadNodeConfigFunc) error {
	if err := o.parse(); err != nil {
		return err
	}
	entry := &o.entry
	entry.Created = s.Now().UTC().Truncate(time.Second)

	cluster, err := board.NewCountryRequestBuilder(entryEnv(s), &entry.Country, o.dir, read)
	if err != nil {
		return errtag.Usagef("--cluster %s: %w", o.dir, err)
	}

	if !o.offline {
		if _, err := s.Network().TLSConfig(); err != nil {
			return err
		}
		if err := cluster.QueryEndpoints(ctx, entry.Endpoints); err != nil {
			return err
		}
	}
	if err := cluster.AddKeys(ctx, entry, o.successor); err != nil {
		return program.ClassifyConfigError(err)
	}
	if err := o.keys.apply(s, entry); err != nil {
		return err
	}

	cluster.ReportEndpointProblems(ctx, entry.Country)
	return program.WriteJSON(s.Stdout, entry)
}

func entryEnv(s *program.Session) board.CountryRequestDependencies {
	connect := func(url string, o client.Options) (*client.Client, error) {
		return s.Network().ClientForURL(url, "--endpoint", o)
	}
	return board.CountryRequestDependencies{Say: s.Say, Retry: s.Retry, Keys: s.Keyring(), Client: connect, Describe: s.Network().FetchRegistryInfo}
}

// setWitnessedBy reads the values of --witnessed-by.
func setWitnessedBy(entry *board.CountryChangeRequest, codes []string) error {
	if slices.Equal(codes, []string{"all"}) {
		entry.WitnessedByAll = true
		return nil
	}

	for _, typed := range codes {
		code, err := input.ParseCountry(typed)
		if err != nil {
			return errtag.Usagef("--witnessed-by: %w", err)
		}
		entry.WitnessedBy = append(entry.WitnessedBy, code)
	}
	return nil
}

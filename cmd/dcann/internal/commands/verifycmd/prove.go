package verifycmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

type proveOptions struct {
	session     *program.Session
	id, version string
}

func NewProveCommand(s *program.Session) *cobra.Command {
	opts := &proveOptions{session: s}
	c := &cobra.Command{
		Use:   "prove DID",
		Short: "fetch the proof of a record, for dcann verify",
		Long: `Prints a bundle that proves a record's current state, or that the record does not exist. The bundle
covers all writes acknowledged before the request. A long history is printed as several pages, one
per line. The bundle is verified only if you type --trust. The command then queries the URL in that
file, unless you name a registry, and prints nothing that fails the check.

To archive a proof, save today's trust file with it; with a root zone, dcann zone trust prints that
file. A later trust file rejects the proof once a checkpoint key or witness key is retired.`,
		Example: `  dcann prove did:dcann:xz:b… > bundle.json
  dcann prove --trust trust.txt did:dcann:xz:b… > bundle.json
  dcann prove --version bciq… did:dcann:xz:b… | dcann verify -`,
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	c.Flags().StringVar(&opts.version, "version", "", "prove the record as of this operation")
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.id = args[0]
		return runProve(c.Context(), opts)
	}
	return c
}

func runProve(ctx context.Context, opts *proveOptions) error {
	s := opts.session
	id, err := program.ParseID(opts.id)
	if err != nil {
		return err
	}
	var q proof.Query
	if opts.version != "" {
		if q.Version, err = registry.ParseOpID(opts.version); err != nil {
			return errtag.Usagef("--version: %w", err)
		}
	}

	verifies := s.IsFlagOnCommandLine("trust") // DCANN_TRUST is ignored: see proving.VerifyRegistryCheckpoint
	if verifies {
		if err := useTrustedURLs(s, id.Country()); err != nil {
			return err
		}
	}

	reg, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return err
	}
	defer reg.Close()
	bundle, pages, err := reg.Bundle(ctx, id, q, true)
	if err != nil {
		return err
	}
	if verifies {
		if _, err := verifyBundle(s, bundle, nil, false); err != nil {
			return err
		}
	}
	if _, err := s.Stdout.Write(pages); err != nil {
		return err
	}

	s.Say("if you save this proof, keep today's trust file beside it: a later one may lack the keys that signed it")
	return nil
}

// useTrustedURLs points the command to the nodes that the trust file lists for a country, unless the user has named a registry.
func useTrustedURLs(s *program.Session, country registry.Country) error {
	trust, err := proving.LoadTrustFile(s.TrustFile)
	if err != nil || s.Command.Flags().Changed("registry") {
		return err
	}

	var urls []string
	for _, log := range trust.Logs() {
		if log.Country == country {
			urls = append(urls, log.URLs...)
		}
	}
	if len(urls) > 0 {
		s.Registry = strings.Join(urls, ",")
	}
	return nil
}

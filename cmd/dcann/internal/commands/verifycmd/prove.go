package verifycmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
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

// NewProveCommand returns dcann prove.
func NewProveCommand(s *program.Session) *cobra.Command {
	opts := &proveOptions{session: s}
	c := &cobra.Command{
		Use:   "prove DID",
		Short: "fetch the proof of a record, for dcann verify",
		Long: `Prints a bundle that proves a record's current state, or that the record does not exist. The bundle
covers all writes acknowledged before the request. A long history is printed as several pages, one
per line. This command verifies nothing: use dcann verify.

To archive a proof, save today's trust file with it; with a root zone, dcann zone trust prints that
file. A later trust file rejects the proof once a checkpoint key or witness key is retired.`,
		Example: `  dcann prove did:dcann:xz:b… > bundle.json
  dcann prove --version bciq… did:dcann:xz:b… | dcann verify -`,
		Args:        cli.Exactly("DID"),
		Annotations: map[string]string{cli.Effect: cli.Reads},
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

	reg, err := s.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return err
	}
	defer reg.Close()
	_, pages, err := reg.Bundle(ctx, id, q, true)
	if err != nil {
		return err
	}
	if _, err := s.Stdout.Write(pages); err != nil {
		return err
	}

	s.Say("if you save this proof, keep today's trust file beside it: a later one may lack the keys that signed it")
	return nil
}

// Package cosignercmd implements the commands that monitor a registry's log: "dcann witness", "dcann audit" and "dcann evidence".
package cosignercmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation/cosigner"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry/proof"
)

// WitnessKind describes the server that "dcann witness" runs.
var WitnessKind = settings.Kind{Name: "witness", DefaultAddress: "127.0.0.1:7410", FewConnections: true, IdentifyingSettings: []string{"key"},
	HasShortEnvName: settings.IsClientSetting, LogFormatFromOutput: true, StorePattern: logDirs, New: func() settings.HTTPServerRole { return new(witnessRole) }}

type witnessRole struct{ cosigning }

func (r *witnessRole) Check(s *settings.Settings) error { return s.RequireNonEmpty("key", "name") }

func (r *witnessRole) Load(s *settings.Settings) (err error) {
	if err = r.loadZone(s); errors.Is(err, program.ErrNoZone) {
		err = r.loadTrust(s.Session, proof.ParseLogs)
	}
	if err != nil {
		return err
	}
	return r.loadOwnKey(s)
}

func (r *witnessRole) Open(ctx context.Context, env *settings.ServerEnv) (*server.Parts, error) {
	return cosigner.OpenWitness(ctx, r.cosignerEnv(env))
}

func NewWitnessCommand(s *program.Session) *cobra.Command {
	c := serving.ConfigureServerCommand(WitnessKind, s, &cobra.Command{
		Use:   "witness --data DIR --key KEY --name NAME",
		Short: "run a witness that cosigns append-only logs",
		Long: `Runs a witness (C2SP tlog-witness) for the logs in the trust file (--trust), which need not be
registries. A witness cosigns a checkpoint only if it extends the previous one, stored under --data.
A log therefore cannot show two histories to clients that require this cosignature. To check a log's
contents, use dcann audit. A log's key may be Ed25519 or ML-DSA-44.

Send the log's operator your URL and the output of dcann witness key. The operator adds the line
"witness NAME KEY URL" to the trust file for dcann serve --witnesses.

With --zone and --zone-root, it runs as a country's cosigner and needs no trust file. It follows the
root zone, and cosigns the other countries' logs.

If a log forks, the witness logs an error and saves a file for dcann evidence. GET / and /metrics
report forks and what was cosigned. /readyz returns 503 while checkpoints cannot be stored. Never
restore an older copy of --data: start over with a new key instead.`,
		Example: `  dcann key new --out witness.pem
  dcann witness key --key witness.pem --name example.org/witness
  dcann witness --trust trust.txt --data ./w --key witness.pem --name example.org/witness`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	})
	c.AddCommand(newKeyCommand(s))
	return c
}

func newKeyCommand(s *program.Session) *cobra.Command {
	var p cosigning
	c := &cobra.Command{
		Use:   "key --key KEY --name NAME",
		Short: "print the public key of a witness or an auditor, for trust files",
		Long: `Prints the public key in the format for a trust file's "witness" line, which auditors also use.
Never use one key for both roles: its witness cosignatures could be passed off as audits.`,
		Example:     `  echo "witness one $(dcann witness key --key w.pem --name example.org/w) https://w.example.org"`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	c.Flags().StringVar(&p.key, "key", "", "the key file")
	c.Flags().StringVar(&p.name, "name", "", "name of the key, as for dcann witness")
	c.RunE = func(*cobra.Command, []string) error {
		if err := p.loadKey(s); err != nil {
			return err
		}
		return s.Show(map[string]string{"key": p.cosigner.Key()}, func(w io.Writer) { fmt.Fprintln(w, p.cosigner.Key()) })
	}
	cli.RequireFlags(c, "key", "name")
	return c
}

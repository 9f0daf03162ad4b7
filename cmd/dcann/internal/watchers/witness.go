// Package watchers has the commands of those who watch a registry: dcann witness, dcann audit and dcann
// evidence.
package watchers

import (
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry/proof"
)

// ReadTrust returns the text and the path of the trust file that the shared flags name.
type ReadTrust func() (text []byte, path string, err error)

func (read ReadTrust) parse(parse func([]byte) (*proof.Trust, error)) (*proof.Trust, error) {
	text, path, err := read()
	if err != nil {
		return nil, err
	}
	trust, err := parse(text)
	if err != nil {
		return nil, cli.Usagef("%s: %w", path, err)
	}
	return trust, nil
}

// post is what a witness and an auditor both are: a directory, a key with its name, and an address.
type post struct {
	*cli.Session
	service   service.Config
	key, name string
	log       *slog.Logger // set by open
	readiness readiness
}

func (p *post) addFlags(f *pflag.FlagSet, address string) {
	f.StringVar(&p.service.Data, "data", "", "directory for what must not be lost; one process at a time")
	f.StringVar(&p.key, "key", "", "Ed25519 key that cosigns, and does nothing else (dcann key new)")
	f.StringVar(&p.name, "name", "", "name of the key: your host name and perhaps a path, such as example.org/witness")
	f.StringVar(&p.service.HTTP, "http", address, "address at which logs ask for cosignatures, host:port; port 0 picks a free one")
	f.StringVar(&p.service.TLSCert, "tls-cert", "", "PEM certificate: serve HTTPS; reloaded when it changes")
	f.StringVar(&p.service.TLSKey, "tls-key", "", "PEM key of --tls-cert")
}

func (p *post) cosigner() (*witness.Cosigner, error) {
	key, err := p.Keyring().Key(p.key)
	if err != nil {
		return nil, err
	}
	c, err := witness.NewCosigner(p.name, key)
	return c, cli.ConfigError(err)
}

// open locks the directory and, with a key, opens the witness. c needs only Trust and Approve.
func (p *post) open(c witness.Config) (s *service.Service, w *witness.Witness, err error) {
	p.log = process.Logger(p.Session)
	c.Data, c.Now, c.Log = p.service.Data, p.Now, p.log
	if p.key == "" {
		p.service.HTTP = ""
	} else if p.service.HTTP == "" {
		return nil, nil, cli.Usagef("--http is empty: expected host:port")
	} else if c.Cosigner, err = p.cosigner(); err != nil {
		return nil, nil, err
	}
	if s, err = service.Open(p.service, c.Log); err != nil || p.key == "" {
		return s, nil, cli.ConfigError(err)
	}
	if w, err = witness.Open(c); err != nil {
		return nil, nil, errors.Join(cli.ConfigError(err), s.Close())
	}
	p.readiness.setLogs(c.Trust)
	c.Log.Info("ready", "http", s.URL(), "key", c.Cosigner.Key())
	return s, w, nil
}

// NewWitnessCommand returns dcann witness.
func NewWitnessCommand(s *cli.Session, read ReadTrust) *cobra.Command {
	p := post{Session: s}
	c := &cobra.Command{
		Use:   "witness --data DIR --key KEY --name NAME",
		Short: "cosign that the logs of others only grow",
		Long: `Runs a witness (C2SP tlog-witness) for the logs in the trust file (--trust), until it is
interrupted. They need not be registries. A witness cosigns a checkpoint only if it extends
the last one, which it keeps under --data. So a log cannot show two histories to clients
that demand its cosignature. It does not look into the log: dcann audit does.

Give the log's operator the output of dcann witness key and your address. They become a line
of the trust file, "witness NAME KEY URL", which the nodes get with dcann serve --witnesses.

With --zone and --zone-root it is the cosigner of a country, and needs no trust file: it
follows the root zone, and cosigns the logs of the other countries.

If a log forks, the witness logs an error, and keeps a file for dcann evidence. GET / and /metrics
say so, and what it has cosigned. /readyz is 503 while it cannot store a checkpoint. Never put
back an older copy of --data: begin again with a new key.`,
		Example: `  dcann key new --out witness.pem
  dcann witness key --key witness.pem --name example.org/witness
  dcann witness --trust trust.txt --data ./w --key witness.pem --name example.org/witness`,
		Args: cli.Exactly(),
	}
	p.addFlags(c.Flags(), "127.0.0.1:7410")
	var zone cli.ZoneFlags
	zone.Add(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		switch config, err := zone.Config(s); {
		case err == nil:
			return p.witnessCountries(c.Context(), config)
		case !errors.Is(err, cli.ErrNoZone):
			return err
		}
		trust, err := read.parse(proof.ParseLogs)
		if err != nil {
			return err
		}
		service, w, err := p.open(witness.Config{Trust: trust})
		if err != nil {
			return err
		}
		return errors.Join(service.Serve(c.Context(), p.handler(service, w, nil)), service.Close())
	}
	cli.Required(c, "data", "key", "name")
	c.AddCommand(newKeyCommand(s))
	return c
}

func newKeyCommand(s *cli.Session) *cobra.Command {
	p := post{Session: s}
	c := &cobra.Command{
		Use:   "key --key KEY --name NAME",
		Short: "print the public key of a witness or an auditor, for trust files",
		Long: `Prints the key as a line "witness" of a trust file needs it. An auditor has such a line too.
Never use one key for both: what it cosigns as a witness could be passed off as audited.`,
		Example: `  echo "witness one $(dcann witness key --key w.pem --name example.org/w) https://w.example.org"`,
		Args:    cli.Exactly(),
	}
	c.Flags().StringVar(&p.key, "key", "", "the key file")
	c.Flags().StringVar(&p.name, "name", "", "name of the key, as for dcann witness")
	c.RunE = func(*cobra.Command, []string) error {
		cosigner, err := p.cosigner()
		if err != nil {
			return err
		}
		return s.Show(map[string]string{"key": cosigner.Key()}, func(w io.Writer) { fmt.Fprintln(w, cosigner.Key()) })
	}
	cli.Required(c, "key", "name")
	return c
}

package zone

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

func newEntryCommand(s *cli.Session) *cobra.Command {
	var entry federation.Country
	c := &cobra.Command{
		Use:   "entry --cluster DIR --operator NAME --contact ADDRESS",
		Short: "print the entry with which a country asks the board for admission",
		Long: `Prints a country's entry for the root zone, from the directory that dcann cluster init wrote. It
has only public keys. The board gives it to dcann zone init or propose, with --country.

After a restore or a change of keys, edit the file: dcann trust prints the key of the new log.`,
		Example: `  dcann zone entry --cluster D --operator "Registry of France" --contact ops@registry.example \
      --endpoint https://registry.example > fr.json`,
		Args: cli.Exactly(),
	}
	f := c.Flags()
	dir := f.String("cluster", "", "the directory of dcann cluster init")
	f.StringVar(&entry.Operator, "operator", "", "who runs the registry")
	f.StringVar(&entry.Contact, "contact", "", "how the operator is reached")
	f.StringSliceVar(&entry.Endpoints, "endpoint", nil, "base `URL`s of the nodes (default: their http settings, for trials)")
	cosigner := f.String("cosigner", "", "the witness that the country runs for the others: `KEY@URL`, with the output of dcann witness key")
	c.RunE = func(*cobra.Command, []string) error {
		if entry.Cosigner.Key, entry.Cosigner.URL, _ = strings.Cut(*cosigner, "@"); *cosigner != "" && entry.Cosigner.URL == "" {
			return cli.Usagef("--cosigner %q: expected KEY@URL", *cosigner)
		}
		if err := fillEntry(s, &entry, *dir); err != nil {
			return cli.Usagef("--cluster %s: %w", *dir, err)
		}
		return cli.WriteJSON(s.Stdout, entry)
	}
	cli.Required(c, "cluster", "operator", "contact")
	return c
}

func fillEntry(s *cli.Session, entry *federation.Country, dir string) error {
	files, _ := fs.Glob(os.DirFS(dir), "*/node.yaml")
	var voter node.Config
	named := len(entry.Endpoints) > 0
	for _, file := range files {
		config, err := serve.ReadConfig(filepath.Join(dir, file))
		if err != nil {
			return err
		}
		if config.CheckpointKey != "" && config.Policy != "" {
			voter = config
		}
		if !named {
			entry.Endpoints = append(entry.Endpoints, "http://"+config.HTTP)
		}
	}
	if voter.Policy == "" {
		return errors.New("expected a node in it with a policy and a checkpoint key")
	}
	text, err := cli.ReadAtMost(voter.Policy, registry.MaxStatement+2)
	policy, wrong := registry.ParsePolicy(bytes.TrimSpace(text), nil)
	key, unread := s.Key(voter.CheckpointKey)
	if err = cmp.Or(err, wrong, unread); err != nil {
		return err
	}
	log, err := notary.VerifierKey(proof.Origin(voter.LogHost, policy.Country, 0), key.Public())
	entry.Code, entry.Accreditation, entry.Logs = policy.Country, policy.Accreditation, []federation.Log{{Key: log}}
	return err
}

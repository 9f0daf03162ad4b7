package operatorcmd

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/provision"
	"github.com/dcann/dcann/registry"
)

// NewCountryCommand returns the command "dcann country". It uses nodeKind to validate the nodes' configuration files.
func NewCountryCommand(s *program.Session, nodeKind settings.Kind) *cobra.Command {
	return cli.NewGroupCommand("country", "set up the first country of a network, with all its servers",
		`Sets up a registry's servers with a new root zone, auditors, resolvers, a witness, a gate and a
wallet host, for the packaged systemd units. See guides/first-day.md in the manual for all steps. To
join an existing zone, use dcann cluster init.`,
		newCountryInitCommand(s), newCountryPackCommand(s, nodeKind))
}

// countryInit holds the flags of "dcann country init".
type countryInit struct {
	dir, code, domain, operator, contact string
	checkpointKey                        string
	members, nodes                       []string
	manualFounding                       bool

	servers []provision.Server // parsed from the "nodes" field
}

func newCountryInitCommand(s *program.Session) *cobra.Command {
	var i countryInit
	c := &cobra.Command{
		Use:   "init --dir DIR --country CC --domain DOMAIN --operator NAME --contact ADDRESS --member NAME=KEY…",
		Short: "generate all servers' keys and configuration, and the zone's first proposal",
		Long: `Writes the same directory as dcann cluster init, and adds:

  DIR/NAME/etc/          the server's other settings and keys, including Caddy's and Prometheus's
  DIR/proposal.json      creates the root zone with this country; the board signs it
  DIR/provider-key.pem   controls the vault provider's record; for dcann org create
  DIR/backup-key.txt     the age key that decrypts the backups; the servers have its public key

Pass --node three times, so that the registry survives the loss of any one server. Each server runs
a node, an auditor and a resolver, and the zone directs clients to https://NAME.DOMAIN. The first
server also serves the zone, witness, vault and wallet subdomains. Nodes reach each other at ADDRESS
(default NAME.DOMAIN:7500), and Caddy reaches its node at HTTP (default 127.0.0.1:7400).

In a real country, run dcann cluster found once, when all nodes are up. The nodes do not bootstrap
automatically, because rebuilt servers would bootstrap again and sign a second log.

Board decisions need a majority. A proof needs a majority of the auditors, or one auditor if there
are fewer than three servers. Once there is a second country, it also needs one witness.

Without --node, you get a single trial server. Its settings are in DIR/n1 and DIR/etc, and its node
and auditor are at registry.DOMAIN and auditor.DOMAIN. A test country such as xa creates a test
zone. The command works offline.`,
		Example: `  dcann country init --dir D --country fr --domain fr.example --operator "Registre national" \
      --node n1 --node n2 --node n3 \
      --contact ops@fr.example --member anna=z6Mk… --member ben=z6Mk… --member cleo=z6Mk…`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE:        func(*cobra.Command, []string) error { return i.run(s) },
	}

	f := c.Flags()
	f.StringVar(&i.dir, "dir", "", "output directory; must be new or empty")
	program.EditedFile.MarkFlagAsOutput(f, "dir")
	f.StringVar(&i.code, "country", "", "two-letter lower-case code")
	f.StringVar(&i.domain, "domain", "", "parent domain of the servers' names; permanent")
	f.StringVar(&i.operator, "operator", "", "name of the registry's operator")
	f.StringVar(&i.contact, "contact", "", "the operator's contact address, published by the zone and the nodes")
	f.StringArrayVar(&i.members, "member", nil, "a board member, `NAME=KEY`, with the key from dcann zone key; at least three")
	f.StringArrayVar(&i.nodes, "node", nil, "a server with a node, `NAME[=ADDRESS[,HTTP]]`; can be repeated")
	f.StringVar(&i.checkpointKey, "checkpoint-key", "", checkpointKeyHelp)
	f.BoolVar(&i.manualFounding, "manual-founding", false,
		"make empty nodes wait for dcann cluster found, or for a restore (a real country's always do)")
	cli.RequireFlags(c, "dir", "country", "domain", "operator", "contact", "member")
	return c
}

func (i *countryInit) run(s *program.Session) error {
	dir, err := filepath.Abs(i.dir)
	if err != nil {
		return errtag.Usage(err)
	}
	code, err := i.readFlags(s)
	if err != nil {
		return err
	}

	d, p, err := provision.GenerateCountry(provisionEnv(s), provision.CountryOptions{
		Dir:            dir,
		Code:           code,
		Domain:         i.domain,
		Operator:       i.operator,
		Contact:        i.contact,
		Members:        i.members,
		Servers:        i.servers,
		CheckpointKey:  i.checkpointKey,
		ManualFounding: i.manualFounding,
	})
	if err != nil {
		return err
	}

	if err := s.RejectUnusedPassphrase(cli.EncryptKeysAdvice); err != nil {
		return err
	}
	if err := d.Write(); err != nil {
		return err
	}

	proposal := filepath.Join(i.dir, provision.ProposalFile)
	return s.Show(map[string]any{"dir": dir, "country": code, "proposal": proposal}, func(w io.Writer) {
		fmt.Fprintf(w, "Wrote the files for country %s to %s.\n%d of the %d members must sign: dcann zone sign --key KEY %s\n",
			code, i.dir, p.Board.Threshold, len(p.Board.Members), proposal)
		fmt.Fprintf(w, "Then: dcann country pack --dir %s\n", i.dir)
		if d.RequiresManualBootstrap() {
			fmt.Fprintln(w, "Once all nodes run, on one of their servers: dcann cluster found --config /etc/dcann/node.yaml")
		}
	})
}

// readFlags validates and normalises the flags, and returns the country.
func (i *countryInit) readFlags(s *program.Session) (registry.Country, error) {
	code, err := input.ParseCountry(i.code)
	if err != nil {
		return "", errtag.Usagef("--country: %w", err)
	}
	if doubt := input.SuspiciousCountryWarning(code); doubt != "" {
		s.Say("WARNING: %s", doubt)
	}

	i.domain = strings.TrimSuffix(strings.ToLower(input.CleanToken(i.domain)), ".")
	if logsigner.CheckOriginHost(i.domain) != nil || !strings.Contains(i.domain, ".") {
		return "", errtag.Usagef("--domain %q: expected a domain name alone, such as fr.example", i.domain)
	}
	if i.servers, err = provision.ParseServers(i.nodes, i.domain); err != nil {
		return "", err
	}
	if len(i.servers) < 3 {
		s.Say("one failed server would stop this country's registry: for production, give --node three times")
	}
	if s.Command.Flags().Changed("manual-founding") && !i.manualFounding && !code.UserAssigned() {
		return "", provision.ErrManualBootstrapRequired
	}
	return code, nil
}

package operatorcmd

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

const clusterInitLong = `Generates the configuration, certificates and keys for a cluster, in a new directory:

  DIR/NAME/              everything that node NAME needs; copy it to the node's machine
  DIR/NAME/node.yaml     commented configuration for dcann serve --config
  DIR/trust.txt          the log's public key; publish it
  DIR/accreditation.pem  signs policies and accredits organisations
  DIR/ca-key.pem         issues certificates for new nodes
  DIR/backup-key.txt     decrypts the backups; only for a real country

Keep the last three off the nodes, where only the operator can read them.

A real country needs --log-host. Its nodes wait for dcann cluster found, and
encrypt their backups. To use your own backup key, as you must with --policy, give --set
backup-recipients=age1….

Give each node as NAME=ADDRESS,HTTP: its permanent name, its HOST:PORT for other nodes, and its
public HOST:PORT. Nodes on different hosts can all use 0.0.0.0:443 for HTTP. If ADDRESS has a DNS
name, the node listens on that port on all interfaces.

Three voters tolerate one failure, and five tolerate two. A read replica serves reads and never
votes; join it once the voters are running. It has all the data, so protect it like a voter.

The --tls-cert, --tls-key, --zone-root and --witnesses files are copied into each node's directory.
--set writes any other setting. For a certificate that is renewed on each machine, use --set
tls-cert=PATH --set tls-key=PATH.

--add and --add-replica add a node to an existing DIR, ready to join the running cluster. It
inherits all settings of the voters in the node setting, except those of one machine: its addresses,
data, admin, ready-file, and a certificate that the voters do not share.

If you run your own CA, you can skip this command and write an equivalent node.yaml.`

// clusterInit holds the flags of dcann cluster init.
type clusterInit struct {
	dir, country, policyFile string
	logHost, checkpointKey   string
	nodes, replicas          []string
	add, addReplicas         []string
	parts                    policyFlags
	extra                    extraFlags
}

func newClusterInitCommand(a *program.Session) *cobra.Command {
	var i clusterInit
	c := &cobra.Command{
		Use:   "init --dir DIR --country CC --node NAME=ADDRESS,HTTP …",
		Short: "generate the configuration, certificates and keys of all nodes",
		Long:  clusterInitLong,
		Example: `  dcann cluster init --dir D --country xa \
      --node n1=127.0.0.1:7501,127.0.0.1:7401 \
      --node n2=127.0.0.1:7502,127.0.0.1:7402 \
      --node n3=127.0.0.1:7503,127.0.0.1:7403
  dcann cluster init --dir D --country fr --log-host registry.example \
      --node n1=10.0.0.1:7500,0.0.0.0:443 --node n2=10.0.0.2:7500,0.0.0.0:443 --node n3=10.0.0.3:7500,0.0.0.0:443 \
      --tls-cert cert.pem --tls-key key.pem --zone https://zone.example --zone-root 1.root.json
  dcann cluster init --dir D --add n4=127.0.0.1:7504,127.0.0.1:7404`,
		Args:        cli.Exactly(),
		Annotations: map[string]string{cli.Effect: cli.Adds},
	}

	i.flags(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		var err error
		if i.dir, err = filepath.Abs(i.dir); err != nil {
			return errtag.Usage(err)
		}
		if err := i.check(c.Flags()); err != nil {
			return err
		}

		if i.adds() {
			plan, err := parsePlan(i.add, i.addReplicas)
			if err != nil {
				return err
			}
			return addNodes(a, i.dir, plan, i.extra)
		}

		plan, err := parsePlan(i.nodes, i.replicas)
		if err != nil {
			return err
		}
		if len(i.nodes) == 0 {
			return errtag.Usagef("%s needs --node, once for each founding member: see %s --help", c.CommandPath(), c.CommandPath())
		}
		return i.foundDir(a, c.Flags(), plan)
	}

	cli.Required(c, "dir")
	return c
}

func (i *clusterInit) flags(f *pflag.FlagSet) {
	f.StringVar(&i.dir, "dir", "", "output directory; must be new or empty, except when adding a node")
	program.Edited.Declare(f, "dir")
	f.StringVar(&i.country, "country", "", "two-letter lower-case code; for tests, a user-assigned code such as xa")
	f.StringArrayVar(&i.nodes, "node", nil, "a founding member, NAME=ADDRESS,HTTP; can be repeated")
	f.StringArrayVar(&i.replicas, "replica", nil, "a read replica, NAME=ADDRESS,HTTP; can be repeated")
	f.StringArrayVar(&i.add, "add", nil, "add a voter to an existing DIR, NAME=ADDRESS,HTTP")
	f.StringArrayVar(&i.addReplicas, "add-replica", nil, "add a read replica to an existing DIR, NAME=ADDRESS,HTTP")
	f.StringVar(&i.policyFile, "policy", "", "signed first policy (dcann policy new) to use, instead of generating a policy and an accreditation key")
	f.StringVar(&i.logHost, "log-host", node.TrialLogHost,
		"the operator's host name, which starts the log's name; required for a real country")
	f.StringVar(&i.checkpointKey, "checkpoint-key", "", checkpointKeyHelp)
	i.parts.add(f)
	i.extra.add(f)
}

func (i *clusterInit) adds() bool { return len(i.add)+len(i.addReplicas) > 0 }

// check refuses flags that contradict or repeat each other.
func (i *clusterInit) check(f *pflag.FlagSet) error {
	for _, name := range append([]string{"node", "replica", "country", "policy", "log-host", "checkpoint-key"}, i.parts.names()...) {
		if i.adds() && f.Changed(name) {
			return errtag.Usagef("--%s cannot be used with --add or --add-replica, since the registry already exists", name)
		}
	}
	for _, name := range append([]string{"country"}, i.parts.names()...) {
		if i.policyFile != "" && f.Changed(name) {
			return errtag.Usagef("--%s cannot be used with --policy, since the signed policy sets that value", name)
		}
	}
	return nil
}

// foundDir writes the directory of a new registry.
func (i *clusterInit) foundDir(a *program.Session, f *pflag.FlagSet, plan []plannedNode) error {
	d := newClusterDir(layout{Dir: i.dir, Founders: founders(plan), LogHost: i.logHost})
	if err := logsigner.CheckHost(d.LogHost); err != nil {
		return errtag.Usage(err)
	}
	warnOfLoopback(a, plan)
	if n := len(d.Founders); n%2 == 0 {
		a.Say("a cluster of %d voters survives the loss of %d, and so does a cluster of only %d: an odd number of voters is better",
			n, n/2-1, n-1)
	}

	err := d.found(a, i.country, i.policyFile, i.checkpointKey, func(p *registry.Policy) error {
		more, _, err := a.Keyring().Rotation(i.parts.accreditation)
		if err != nil {
			return err
		}
		p.Accreditation = append(p.Accreditation, more...)
		return i.parts.apply(a, p, f)
	})
	if err != nil {
		return err
	}

	isReal := !d.Country.UserAssigned()
	if isReal && !f.Changed("log-host") { // clients pin the log's name for good, so it must not be the default
		return errtag.Usagef("country %s needs --log-host, under which the registry signs its log: give a host name that you "+
			"will keep, such as registry.example", d.Country)
	}

	if err := i.extra.read(&d); err != nil {
		return err
	}
	if isReal {
		if err := i.addProductionDefaults(&d); err != nil {
			return err
		}
	}
	if err := a.RefusePassphrase(cli.SealAfterwards); err != nil {
		return err
	}
	if err := d.write(plan, a.Now()); err != nil {
		return err
	}
	return showPlan(a, d, plan, d.path(d.Founders[0].Name, nodeFile))
}

var errAutomaticFounding = errtag.Usagef("manual-founding cannot be false in a real country: run dcann cluster found once")

// addProductionDefaults adds the settings that a real country needs, unless --set has given them.
func (i *clusterInit) addProductionDefaults(d *clusterDir) (err error) {
	settings := d.extras.settings
	if settings["manual-founding"] == "false" {
		return errAutomaticFounding
	}

	if _, set := settings["backup-recipients"]; set {
		return nil
	}
	if i.policyFile != "" { // the registry may exist already, and a second key would be in no safe
		return errtag.Usagef("--policy makes no backup key: add --set backup-recipients=age1… with the public key of yours, " +
			"which age-keygen -y backup-key.txt prints")
	}
	settings["backup-recipients"], err = addBackupKey(d)
	return err
}

func parsePlan(nodes, replicas []string) ([]plannedNode, error) {
	var plan []plannedNode
	for i, text := range append(nodes[:len(nodes):len(nodes)], replicas...) {
		n, err := parsePlannedNode(text, i >= len(nodes))
		if err != nil {
			return nil, err
		}
		plan = append(plan, n)
	}
	return plan, checkPlan(plan)
}

// founders returns the founding members of a plan. Replicas join later.
func founders(plan []plannedNode) []peerrpc.Peer {
	var list []peerrpc.Peer
	for _, n := range plan {
		if !n.Replica {
			list = append(list, peerrpc.Peer{Name: n.Name, Address: n.Address})
		}
	}
	return list
}

// found creates the keys and the first policy of a new cluster directory. The policy is that of
// policyFile if there is one. Otherwise change applies the flags to the default policy, and a new
// accreditation key signs it.
func (d *clusterDir) found(a *program.Session, country, policyFile, checkpointKey string, change func(*registry.Policy) error) (err error) {
	if policyFile != "" {
		err = d.readPolicy(policyFile)
	} else {
		err = d.newPolicy(a, country, change)
	}
	if err != nil {
		return err
	}
	d.policy = append(d.policy, '\n')

	if d.checkpointKey, err = firstCheckpointKey(a, checkpointKey); err != nil {
		return err
	}

	if d.authority, err = newAuthority(d.Country, a.Now()); err != nil {
		return err
	}
	d.trusted, _, err = d.authority.PEM()
	return err
}

const checkpointKeyHelp = "key `file` that all voters use to sign the log; may refer to an ssh-agent key (default: a new key)"

// firstCheckpointKey returns the content of the named key file or, if name is empty, of a new one.
func firstCheckpointKey(a *program.Session, name string) ([]byte, error) {
	if name == "" {
		key, err := jws.GenerateKey(jws.Ed25519)
		if err != nil {
			return nil, err
		}
		return key.PEM()
	}

	file, _ := a.Keyring().KeyPath(name)
	key, err := keyring.PeekKey(file)
	switch {
	case err != nil:
		return nil, errtag.Usagef("--checkpoint-key: %w", err)
	case key.Sealed:
		return nil, errtag.Usagef("--checkpoint-key: %s has a passphrase: give the key without one, and seal the voters' copies afterwards", file)
	case key.Private == nil:
		return nil, errtag.Usagef("--checkpoint-key: %s has only a public key: signing needs the private key, or a line with ssh-agent", file)
	case key.Public.Algorithm() != jws.Ed25519:
		return nil, errtag.Usagef("--checkpoint-key: %s is a P-256 key: a log needs Ed25519", file)
	}
	return key.Saved, nil
}

// readPolicy takes the first policy and the country from a file.
func (d *clusterDir) readPolicy(path string) (err error) {
	if d.policy, err = program.ReadStatement(path); err != nil {
		return err
	}
	p, err := registry.ParsePolicy(d.policy, nil)
	if err != nil {
		return errtag.Usage(fmt.Errorf("%s: %w", path, err))
	}
	d.Country = p.Country
	return nil
}

// newPolicy makes an accreditation key, and signs the default policy with it after change has edited that.
func (d *clusterDir) newPolicy(a *program.Session, country string, change func(*registry.Policy) error) (err error) {
	if d.Country, err = registry.ParseCountry(country); err != nil {
		return errtag.Usage(fmt.Errorf("--country: %w", err))
	}
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}

	p := registry.DefaultPolicy(d.Country)
	p.Accreditation = []jws.Multikey{key.Public().Multikey()}
	p.Iat = a.Clock()
	if err := change(&p); err != nil {
		return err
	}

	signed, err := p.Sign(key)
	if err != nil {
		return errtag.Usage(err)
	}
	d.policy = []byte(signed.Compact())
	d.accreditation, err = key.PEM()
	return err
}

// showPlan prints what was written, and the commands to type next. These ask the member with the settings in asked.
func showPlan(a *program.Session, d clusterDir, plan []plannedNode, asked string) error {
	type written struct {
		Name    string `json:"name"`
		Config  string `json:"config"`
		Address string `json:"address"`
		HTTP    string `json:"http"`
		Replica bool   `json:"replica,omitempty"`
	}
	result := struct {
		Dir     string           `json:"dir"`
		Country registry.Country `json:"country"`
		Nodes   []written        `json:"nodes"`
	}{Dir: d.Dir, Country: d.Country}

	var names []string
	var starts, joins strings.Builder
	for _, n := range plan {
		names = append(names, n.Name)
		file := d.path(n.Name, nodeFile)
		result.Nodes = append(result.Nodes, written{n.Name, file, n.Address, n.HTTP, n.Replica})
		fmt.Fprintf(&starts, "  dcann serve --config %s\n", file)
		switch {
		case n.Replica:
			fmt.Fprintf(&joins, "  dcann cluster join --config %s --replica %s=%s\n", asked, n.Name, n.Address)
		case !d.founder(n.Name):
			fmt.Fprintf(&joins, "  dcann cluster join --config %s %s=%s\n", asked, n.Name, n.Address)
		}
	}

	return a.Show(result, func(w io.Writer) {
		fmt.Fprintf(w, "Wrote the configuration and keys for country %s to %s. Nodes: %s.\nStart the nodes in any order, and use the same commands to restart them:\n\n%s",
			d.Country, d.Dir, strings.Join(names, ", "), &starts)
		if d.waitsForFounding() && d.founder(plan[0].Name) {
			fmt.Fprintf(w, "\nIf the registry is new, bootstrap it once all voters run. "+
				"Otherwise run dcann restore before you start them:\n\n"+
				"  dcann cluster found --config %s\n", asked)
		}
		if joins.Len() > 0 {
			fmt.Fprintf(w, "\nOnce the registry runs, join the new nodes. --config can name any member that runs:\n\n%s", &joins)
		}
		fmt.Fprintf(w, "\nThen look: dcann cluster status --config %s\n", asked)
		fmt.Fprintf(w, "Every node's directory is all that its machine needs; keep %s away from them all.\n", d.secrets())
		if d.more[backupKey] != nil {
			fmt.Fprintf(w, "Keep copies of %s in two safes: if you lose it, you lose the backups.\n", filepath.Join(d.Dir, backupKey))
		}
	})
}

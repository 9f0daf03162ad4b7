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
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/provision"
	"github.com/dcann/dcann/registry"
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

// clusterInit holds the flags of "dcann cluster init".
type clusterInit struct {
	dir, country, policyFile string
	logHost, checkpointKey   string
	nodes, replicas          []string
	add, addReplicas         []string
	parts                    policyFlags
	extra                    provision.NodeOptions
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
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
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
			plan, err := provision.ParseNodes(i.add, i.addReplicas)
			if err != nil {
				return err
			}
			return i.addNodes(a, plan)
		}

		plan, err := provision.ParseNodes(i.nodes, i.replicas)
		if err != nil {
			return err
		}
		if len(i.nodes) == 0 {
			return errtag.Usagef("%s needs --node, once for each founding member: see %s --help", c.CommandPath(), c.CommandPath())
		}
		return i.writeNewCluster(a, c.Flags(), plan)
	}

	cli.RequireFlags(c, "dir")
	return c
}

const checkpointKeyHelp = "key `file` that all voters use to sign the log; may refer to an ssh-agent key (default: a new key)"

func (i *clusterInit) flags(f *pflag.FlagSet) {
	f.StringVar(&i.dir, "dir", "", "output directory; must be new or empty, except when adding a node")
	program.EditedFile.MarkFlagAsOutput(f, "dir")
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
	addNodeOptions(f, &i.extra)
}

func addNodeOptions(f *pflag.FlagSet, o *provision.NodeOptions) {
	f.StringVar(&o.TLSCert, "tls-cert", "", "PEM certificate for HTTPS, to copy; {node} in the path expands to each node's name")
	f.StringVar(&o.TLSKey, "tls-key", "", "PEM private key for --tls-cert, to copy")
	f.StringSliceVar(&o.Zone, "zone", nil, "`URL`s or directories of the root zone that the nodes follow")
	f.StringVar(&o.ZoneRoot, "zone-root", "", "with --zone: trusted root file of the zone, to copy")
	f.StringVar(&o.Witnesses, "witnesses", "", "trust file with the witnesses and their quorum, to copy; the new log's line is added")
	f.StringArrayVar(&o.Settings, "set", nil, "`NAME=VALUE`: any other dcann serve setting, written verbatim; {node} expands to each node's name")
}

func (i *clusterInit) adds() bool { return len(i.add)+len(i.addReplicas) > 0 }

// The method check rejects conflicting flags.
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

// writeNewCluster writes the configuration directory for a new registry.
func (i *clusterInit) writeNewCluster(a *program.Session, f *pflag.FlagSet, plan []provision.Node) error {
	changePolicy := func(p *registry.Policy) error {
		more, _, err := a.Keyring().ResolveRotationKeys(i.parts.accreditation)
		if err != nil {
			return err
		}
		p.Accreditation = append(p.Accreditation, more...)
		return i.parts.apply(a, p, f)
	}
	d, err := provision.NewClusterDir(provisionEnv(a), provision.ClusterOptions{
		NodeOptions:   i.extra,
		Dir:           i.dir,
		Plan:          plan,
		PolicyFile:    i.policyFile,
		Country:       i.country,
		ChangePolicy:  changePolicy,
		CheckpointKey: i.checkpointKey,
		LogHost:       i.logHost,
		LogHostChosen: f.Changed("log-host"),
	})
	if err != nil {
		return err
	}

	if err := a.RejectUnusedPassphrase(cli.EncryptKeysAdvice); err != nil {
		return err
	}
	if err := d.Write(); err != nil {
		return err
	}
	return showPlan(a, d, plan, d.ConfigFile(plan[0].Name)) // voters come first in a plan
}

// addNodes adds directories for more nodes.
func (i *clusterInit) addNodes(a *program.Session, plan []provision.Node) error {
	addition, err := provision.PlanAddNodes(provisionEnv(a), i.dir, plan, i.extra)
	if err != nil {
		return err
	}

	if err := a.RejectUnusedPassphrase(cli.EncryptKeysAdvice); err != nil {
		return err
	}
	if err := addition.Write(); err != nil {
		return err
	}
	return showPlan(a, addition.Cluster, plan, addition.ExistingVoterConfigFile())
}

// showPlan prints what was written, and the commands to run next. Those commands pass the file "asked" as --config.
func showPlan(a *program.Session, d *provision.ClusterDir, plan []provision.Node, asked string) error {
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
		file := d.ConfigFile(n.Name)
		result.Nodes = append(result.Nodes, written{n.Name, file, n.Address, n.HTTP, n.Replica})
		fmt.Fprintf(&starts, "  dcann serve --config %s\n", file)
		switch {
		case n.Replica:
			fmt.Fprintf(&joins, "  dcann cluster join --config %s --replica %s=%s\n", asked, n.Name, n.Address)
		case !d.IsFounder(n.Name):
			fmt.Fprintf(&joins, "  dcann cluster join --config %s %s=%s\n", asked, n.Name, n.Address)
		}
	}

	return a.Show(result, func(w io.Writer) {
		fmt.Fprintf(w, "Wrote the configuration and keys for country %s to %s. Nodes: %s.\nStart the nodes in any order, and use the same commands to restart them:\n\n%s",
			d.Country, d.Dir, strings.Join(names, ", "), &starts)
		if d.RequiresManualBootstrap() && d.IsFounder(plan[0].Name) {
			fmt.Fprintf(w, "\nIf the registry is new, bootstrap it once all voters run. "+
				"Otherwise run dcann restore before you start them:\n\n"+
				"  dcann cluster found --config %s\n", asked)
		}
		if joins.Len() > 0 {
			fmt.Fprintf(w, "\nOnce the registry runs, join the new nodes. --config can name any member that runs:\n\n%s", &joins)
		}
		fmt.Fprintf(w, "\nThen look: dcann cluster status --config %s\n", asked)
		fmt.Fprintf(w, "Every node's directory is all that its machine needs; keep %s away from them all.\n", d.DescribeSecretFiles())
		if file := d.BackupKeyFile(); file != "" {
			fmt.Fprintf(w, "Keep copies of %s in two safes: if you lose it, you lose the backups.\n", file)
		}
	})
}

package provision

import (
	"bytes"
	"net"
	"path/filepath"
	"text/template"

	"github.com/dcann/dcann/node"
)

// path returns the absolute path of a node's file.
func (d *ClusterDir) path(name, file string) string { return filepath.Join(d.Dir, name, file) }

// The method signs reports whether a node gets the checkpoint key. A replica never leads, so it does not need the key.
func (d *ClusterDir) signs(n Node) bool { return d.logHost != "" && !n.Replica }

// isTrial reports whether a node is for local trials: it belongs to a test country, and has only loopback addresses.
func (d *ClusterDir) isTrial(n Node) bool {
	for _, address := range []string{n.Address, n.HTTP} {
		host, _, _ := net.SplitHostPort(address)
		if host != "localhost" && !net.ParseIP(host).IsLoopback() {
			return false
		}
	}
	return d.Country.UserAssigned()
}

// nodeYAML is the template of a node's settings file. Operators who use their own CA write the same file by hand. Strings are
// quoted, because YAML 1.1 would read Norway's country code, "no", as false. The output of Go's %q is also a valid YAML string.
var nodeYAML = template.Must(template.New(nodeFile).Parse(`# Node {{.Node.Name}} of the registry of country {{.Country}}. Start it, every time, with
#   dcann serve --config {{.File}}
# Every flag of dcann serve can stand here under its name. Relative paths are from the directory of this file,
# which can be moved as a whole, such as to the machine of the node.

# The name of this node, for ever: its certificate says it, and the others know it by it.
name: {{printf "%q" .Node.Name}}

# The country of the registry; it must be that of the policy.
country: {{printf "%q" .Country}}

# All that this node must not lose. Best on a disk of its own; nobody else writes there.
data: {{printf "%q" .Data}}

# The public address, for wallets and companies.
http: {{printf "%q" .Node.HTTP}}
{{- if not .Trial}}

# At a stop, the node fails /readyz and serves on for so long, so that a load balancer can take it out first.
shutdown-delay: "5s"
{{- end}}

# The signed first policy, the same file for all nodes. It is used when the registry is founded.
policy: {{printf "%q" .Policy}}
{{- if .Signs}}

# The key that signs the log (mode 0600), and the operator's host name, with which the name of the log begins.
# Both are the same on all voters. Clients pin them: dcann trust.
checkpoint-key: {{printf "%q" .CheckpointKey}}
log-host: {{printf "%q" .LogHost}}
{{- end}}

# Where this node listens for the other nodes, with mutual TLS. If they reach it by another address than it
# listens on, such as behind 0.0.0.0, say that in node-address: HOST:PORT.
node-listen: {{printf "%q" (or .Node.Listen .Node.Address)}}
{{- if and .Node.Listen (not .Founder)}}
node-address: {{printf "%q" .Node.Address}}
{{- end}}

# The nodes that found the registry: the same list on each of them. Later, dcann cluster join and dcann cluster
# remove change the members. Then dcann cluster update-config lists the present voters here.
node:
{{- range .Founders}}
  - {{printf "%q" (printf "%s=%s" .Name .Address)}}
{{- end}}
{{- if not .Founder}}
# A node that is not listed waits until dcann cluster join makes it a member.
{{- end}}

# Who this node is to the others: a certificate whose DNS name (subjectAltName) is the node's name, its key
# (mode 0600), and the authority that issued the certificates of all nodes. Files that change are taken up
# without a restart.
node-cert: {{printf "%q" .Cert}}
node-key: {{printf "%q" .Key}}
node-ca: {{printf "%q" .CA}}
{{- if .Node.Replica}}

# A read replica: it has everything and answers reads, and never votes.
replica: true
{{- end}}
`))

// yaml returns the node.yaml of n.
func (d *ClusterDir) yaml(n Node) ([]byte, error) {
	var text bytes.Buffer
	err := nodeYAML.Execute(&text, map[string]any{
		"Node": n, "Country": d.Country, "Founders": d.founders, "Founder": d.IsFounder(n.Name), "Trial": d.isTrial(n),
		"Signs": d.signs(n), "CheckpointKey": node.CheckpointKeyFile, "LogHost": d.logHost,
		"File": nodeFile, "Data": nodeDataDir, "Policy": nodePolicyFile, "Cert": nodeCertFile, "Key": nodeKeyFile, "CA": nodeCAFile,
	})
	return text.Bytes(), err
}

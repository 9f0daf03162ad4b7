package provision

import (
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/errtag"
)

// AddNodesPlan is a validated plan to add nodes to a cluster directory.
type AddNodesPlan struct {
	Cluster *ClusterDir

	added  []Node
	voters []member // the new nodes inherit these voters' settings
}

// PlanAddNodes reads a cluster directory, and checks that the given nodes can be added to it. It writes nothing. clusterDir must be
// absolute.
func PlanAddNodes(deps Dependencies, clusterDir string, newNodes []Node, options NodeOptions) (*AddNodesPlan, error) {
	d, err := OpenClusterDir(deps, clusterDir)
	if err != nil {
		return nil, err
	}
	if err := d.checkMembersAgree(); err != nil {
		return nil, err
	}
	voters := d.listedVoters()
	if err := d.takeCheckpointKey(voters); err != nil {
		return nil, err
	}
	d.extras.inherit(deps, voters)
	if err := d.apply(options); err != nil {
		return nil, err
	}
	if err := checkInheritedKeys(deps, voters, d.members, d.inheritedKeys(newNodes, options)); err != nil {
		return nil, err
	}

	for _, m := range d.members {
		d.plan = append(d.plan, m.Node)
	}
	d.plan = append(d.plan, newNodes...)
	if err := checkPlan(d.plan); err != nil {
		return nil, err
	}
	return &AddNodesPlan{Cluster: d, added: newNodes, voters: voters}, nil
}

// ExistingVoterConfigFile returns the path of an existing voter's settings file. The operator can use that voter to add the new
// nodes to the cluster.
func (a *AddNodesPlan) ExistingVoterConfigFile() string { return a.voters[0].file }

// Write creates the directories of the new nodes.
func (a *AddNodesPlan) Write() (err error) {
	d := a.Cluster
	warnOfLoopback(d.env, d.plan)

	all := map[string]map[string][]byte{}
	for _, n := range a.added {
		if _, err := os.Lstat(filepath.Join(d.Dir, n.Name)); err == nil {
			return errtag.Usagef("%s exists: choose another name", filepath.Join(d.Dir, n.Name))
		}
		if all[n.Name], err = d.filesOf(n, d.env.Now()); err != nil {
			return err
		}
	}

	for name, files := range all {
		if err := writeTree(filepath.Join(d.Dir, name), files); err != nil {
			return err
		}
	}

	_, set := d.extras.settings["tls-cert"]
	hasCertificate := set || d.extras.cert[0] != "" || d.extras.files["tls-cert"] != nil
	if a.voters[0].config.TLSCert != "" && !hasCertificate {
		d.env.Notify("WARNING: the members use HTTPS, but the new node has no certificate: set tls-cert and tls-key in its node.yaml")
	}
	return nil
}

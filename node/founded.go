package node

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/registry/wire"
)

// foundingMarks are the paths of files that say that a node's registry exists. They are outside its data directory, so
// the node can tell a lost disk or a wrong path from its first start. A second founding would fork the log.
type foundingMarks []string

// foundingMarks returns one path beside the node's key, and one in Parts.MarkDir. The file's name stands for the registry,
// so another key or origin begins freely. A node that cannot found a registry has none, nor has one without any key.
func (n *Node) foundingMarks() (marks foundingMarks) {
	c := n.config
	identity, policy, err := readPolicy(c.Policy)
	keyless := n.notary == nil && !c.clustered()
	if err != nil || keyless {
		return nil
	}
	if n.notary != nil {
		identity = fmt.Appendf(nil, "%s/%s %s", n.notary.Host, policy.Country, n.notary.Key.Public().Multikey())
	}
	name := fmt.Sprintf("founded-%s-%.4x", policy.Country, sha256.Sum256(identity))
	if key := cmp.Or(c.CheckpointKey, c.NodeKey); key != "" {
		marks = append(marks, filepath.Join(filepath.Dir(key), name))
	}
	if c.MarkDir != "" {
		marks = append(marks, filepath.Join(c.MarkDir, name))
	}
	return marks
}

// existing returns the marks that were written.
func (m foundingMarks) existing() foundingMarks {
	return slices.DeleteFunc(slices.Clone(m), func(path string) bool {
		_, err := os.Lstat(path)
		return err != nil
	})
}

// write makes sure that one mark exists. The directory of the key is often read-only.
func (m foundingMarks) write() (err error) {
	if len(m.existing()) > 0 {
		return nil
	}
	const text = "This node's registry was founded. While this file exists, the node founds no second one on an empty data directory.\n"
	for _, path := range m {
		err = files.Replace(path, []byte(text), 0o644)
		if err == nil {
			break
		}
	}
	return err
}

// advice says what to do for a node that has these marks and no data.
func (m foundingMarks) advice() string {
	return "check the setting data, and that its disk is mounted. If all copies of the data are lost, run dcann restore on an empty " +
		"directory. To found a new registry, whose log clients will report as a fork, delete " + strings.Join(m, " and ") + " and start again"
}

// outgrown warns if the settings list a single founder of a registry that has other voters. A machine that is rebuilt from
// these settings has no mark, and no other node to ask.
func (c Config) outgrown(o wire.Overview) []string {
	if len(c.Nodes) != 1 {
		return nil
	}
	otherVoter := func(n wire.NodeStatus) bool { return n.Voter && n.Name != c.Nodes[0].Name }
	if !slices.ContainsFunc(o.Nodes, otherVoter) {
		return nil
	}

	return []string{fmt.Sprintf("the setting node lists only %s, which could found a second registry on a new machine: "+
		"list all voters there, in every copy of the settings", c.Nodes[0].Name)}
}

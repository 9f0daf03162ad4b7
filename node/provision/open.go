package provision

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/registry/wallet"
)

// member is a node of a cluster directory, as its node.yaml describes it.
type member struct {
	Node
	file   string
	config node.Config
}

// OpenClusterDir reads a cluster directory and the nodes in it. dir must be absolute. It reads the country and the founding
// members from the first node's file, and does not check that the other files agree.
func OpenClusterDir(deps Dependencies, dir string) (*ClusterDir, error) {
	d := newCluster(deps, dir)
	var err error
	if d.trusted, err = pemfile.Read(filepath.Join(dir, authorityCertFile)); err != nil {
		return nil, errtag.Usagef("%v: expected a directory that dcann cluster init made", err)
	}

	key, err := wallet.ReadSecret(filepath.Join(dir, authorityKeyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errtag.Usagef("%v: certificates cannot be issued without the certificate authority's key; "+
			"put the key back temporarily", err)
	}
	if err != nil {
		return nil, err
	}
	if _, err := keyfile.Parse(key); errors.Is(err, keyfile.ErrEncrypted) {
		if key, err = deps.Keys.DecryptWithPassphrase(authorityKeyFile, key); err != nil {
			return nil, errtag.Usagef("%s: %w", filepath.Join(dir, authorityKeyFile), err)
		}
	}
	if d.authority, err = peer.LoadCertificateAuthority(d.trusted, key); err != nil {
		return nil, errtag.Usage(fmt.Errorf("%s: %w", dir, err))
	}

	found, err := filepath.Glob(filepath.Join(dir, "*", nodeFile))
	if err != nil {
		return nil, err
	}
	var members []member
	for _, file := range found {
		c, err := deps.ReadConfig(file)
		if err != nil {
			return nil, err
		}
		planned := Node{Name: c.Name, Address: c.AdvertisedAddress(), HTTP: c.HTTP, Replica: c.Replica}
		members = append(members, member{Node: planned, file: file, config: c})
	}
	if len(members) == 0 || len(members[0].config.Nodes) == 0 {
		return nil, errtag.Usagef("%s holds no %s that lists founding members: expected a directory that dcann cluster init made",
			dir, filepath.Join("NAME", nodeFile))
	}

	d.members = members
	d.Country = members[0].config.Country
	d.founders = members[0].config.Nodes
	return d, nil
}

// checkMembersAgree returns an error if the members' files differ in the country, the founding members or the first policy. A new
// node inherits all three. checkMembersAgree also loads the policy into d.
func (d *ClusterDir) checkMembersAgree() error {
	first := d.members[0]
	policy := ""
	for _, m := range d.members {
		for _, said := range []struct{ name, first, here string }{
			{"country", string(first.config.Country), string(m.config.Country)},
			{"node", FormatPeersCommaSeparated(first.config.Nodes), FormatPeersCommaSeparated(m.config.Nodes)},
		} {
			if said.first != said.here {
				return errtag.Usagef("the setting '%s' is %q in %s and %q in %s: it must be the same in all nodes' files",
					said.name, said.first, first.file, said.here, m.file)
			}
		}

		if m.config.Policy == "" {
			continue // the node is already bootstrapped, and needs no first policy
		}
		text, err := input.ReadSignedStatement(m.config.Policy)
		text = append(text, '\n')
		switch {
		case err != nil:
			return errtag.Usage(fmt.Errorf("%s: policy: %w", m.file, err))
		case policy == "":
			policy = m.config.Policy
			d.policy = text
		case !bytes.Equal(d.policy, text):
			return errtag.Usagef("the nodes' settings name the policy files %s and %s, and they differ: "+
				"all nodes must have the same initial policy",
				policy, m.config.Policy)
		}
	}

	if policy == "" {
		return errtag.Usagef("the setting 'policy' is missing from every %s in %s: in one of these files, "+
			"set it to the path of the registry's signed first policy", nodeFile, d.Dir)
	}
	return nil
}

// takeCheckpointKey loads the checkpoint key and log host from the first member that has a checkpoint key.
func (d *ClusterDir) takeCheckpointKey(members []member) error {
	i := slices.IndexFunc(members, func(m member) bool { return m.config.CheckpointKey != "" })
	if i < 0 {
		return nil
	}
	d.logHost = members[i].config.LogHost
	key, err := keyring.ReadWithoutDecrypting(members[i].config.CheckpointKey)
	if err != nil {
		return errtag.Usagef("%s: checkpoint-key: %w", members[i].file, err)
	}
	d.checkpointKey = key.Saved
	return nil
}

// nodeFilesIn returns the path of each node's settings file in a cluster directory.
func nodeFilesIn(dir string) ([]string, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*", nodeFile))
	if err != nil || len(paths) == 0 {
		return nil, errtag.Usagef("%s holds no NAME/%s that this user can read: expected a directory that dcann cluster init made",
			dir, nodeFile)
	}
	return paths, nil
}

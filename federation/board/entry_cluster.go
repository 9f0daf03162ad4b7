package board

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// This file makes a country's entry from its operator's files, and from what its running nodes say.

// Env is what making an entry needs from its caller.
type Env struct {
	Say   func(format string, args ...any) // reports a warning or progress
	Retry time.Duration                    // how long to wait for a leader
	Keys  *keyring.Keyring

	Client   func(url string, o client.Options) (*client.Client, error) // of an endpoint
	Describe func(context.Context) (wire.Registry, error)               // asks the registry that a successor has restored
}

// Node has the settings of a node that an entry is made from.
type Node struct {
	Name, HTTP, Address, TLSCert, Policy, CheckpointKey, LogHost string

	Country registry.Country // may be empty

	Listed  bool // its own list of voters includes it, which may be outdated
	Replica bool
}

// ReadNode reads the configuration file of a node.
type ReadNode func(path string) (Node, error)

// Cluster is the source of a country's entry: the directory of its nodes' settings, and the answers of its endpoints.
type Cluster struct {
	env     Env
	dir     string
	voter   Node             // a node that signs
	answers []endpointAnswer // nil until Ask
}

// ReadCluster reads the settings of the nodes in dir. It adds their endpoints to an entry that has none.
func ReadCluster(env Env, entry *federation.Country, dir string, read ReadNode) (*Cluster, error) {
	files, _ := fs.Glob(os.DirFS(dir), "*/node.yaml")
	var voter Node
	var nodes []Node
	for _, file := range files {
		config, err := read(filepath.Join(dir, file))
		if err != nil {
			return nil, err
		}
		if config.CheckpointKey != "" && (config.Listed || !voter.Listed) {
			voter = config
		}
		nodes = append(nodes, config)
	}

	if voter.CheckpointKey == "" {
		return nil, errors.New("no node in the directory has a checkpoint key")
	}
	warnOfOtherCheckpointKeys(env, voter, nodes)

	if len(entry.Endpoints) == 0 {
		entry.Endpoints = defaultEndpoints(env, nodes)
	}
	return &Cluster{env: env, dir: dir, voter: voter}, nil
}

// warnOfOtherCheckpointKeys warns if listed voters have different keys. A removed node's stale file still lists that node.
func warnOfOtherCheckpointKeys(env Env, voter Node, nodes []Node) {
	for _, n := range nodes {
		if !n.Listed || n.CheckpointKey == voter.CheckpointKey {
			continue
		}

		chosen, chosenErr := keyring.PeekKey(voter.CheckpointKey)
		other, otherErr := keyring.PeekKey(n.CheckpointKey)
		if chosenErr == nil && otherErr == nil && chosen.Public.Multikey() != other.Public.Multikey() {
			env.Say("WARNING: the entry has the checkpoint key of %s, but %s has another, so one may be retired: "+
				"correct the outdated copy, or delete its directory if that node was removed", voter.Name, n.Name)
		}
	}
}

// defaultEndpoints returns the URLs of listed voters and read replicas. If no node is listed, all nodes count.
func defaultEndpoints(env Env, nodes []Node) (urls []string) {
	anyListed := slices.ContainsFunc(nodes, func(n Node) bool { return n.Listed })
	for _, n := range nodes {
		if anyListed && !n.Listed && !n.Replica {
			env.Say("the entry omits the endpoint of %s, which the setting node does not list. "+
				"If it is a voter, run dcann cluster update-config, or use --endpoint", n.Name)
			continue
		}
		if url := n.endpoint(); !slices.Contains(urls, url) {
			urls = append(urls, url)
		}
	}
	return urls
}

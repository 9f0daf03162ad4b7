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

// This file builds a CountryChangeRequest from the operator's configuration files and the responses of the running nodes.

// CountryRequestDependencies holds the dependencies that the caller supplies for building a CountryChangeRequest.
type CountryRequestDependencies struct {
	Say   func(format string, args ...any) // reports a warning or progress
	Retry time.Duration                    // how long to wait for a leader
	Keys  *keyring.Keyring

	Client   func(url string, o client.Options) (*client.Client, error) // creates a client for one endpoint
	Describe func(context.Context) (wire.Registry, error)               // queries the registry that a new operator has restored
}

// NodeConfig holds the settings of a registry node that are needed to build a CountryChangeRequest.
type NodeConfig struct {
	Name, HTTP, Address, TLSCert, Policy, CheckpointKey, LogHost string

	Country registry.Country // may be empty

	ListedAsVoter bool // true if the node's own list of voters includes it; that list may be outdated
	Replica       bool
}

// ReadNodeConfigFunc reads the configuration file of a node.
type ReadNodeConfigFunc func(configFile string) (NodeConfig, error)

// CountryRequestBuilder builds a CountryChangeRequest from the configuration files of a country's nodes and the responses
// of its endpoints.
type CountryRequestBuilder struct {
	env     CountryRequestDependencies
	dir     string
	voter   NodeConfig       // a node that has the checkpoint key
	answers []endpointAnswer // nil until QueryEndpoints
}

// NewCountryRequestBuilder reads the node configuration files in nodeConfigDir. If the entry has no endpoints, they are filled in
// from those files.
func NewCountryRequestBuilder(env CountryRequestDependencies, entry *federation.Country, nodeConfigDir string,
	readNode ReadNodeConfigFunc) (*CountryRequestBuilder, error) {
	files, _ := fs.Glob(os.DirFS(nodeConfigDir), "*/node.yaml")
	var voter NodeConfig
	var nodes []NodeConfig
	for _, file := range files {
		config, err := readNode(filepath.Join(nodeConfigDir, file))
		if err != nil {
			return nil, err
		}
		if config.CheckpointKey != "" && (config.ListedAsVoter || !voter.ListedAsVoter) {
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
	return &CountryRequestBuilder{env: env, dir: nodeConfigDir, voter: voter}, nil
}

// warnOfOtherCheckpointKeys warns if the listed voters have different checkpoint keys. That can happen if a removed node's
// outdated configuration still lists the node as a voter.
func warnOfOtherCheckpointKeys(env CountryRequestDependencies, voter NodeConfig, nodes []NodeConfig) {
	for _, n := range nodes {
		if !n.ListedAsVoter || n.CheckpointKey == voter.CheckpointKey {
			continue
		}

		chosen, chosenErr := keyring.ReadWithoutDecrypting(voter.CheckpointKey)
		other, otherErr := keyring.ReadWithoutDecrypting(n.CheckpointKey)
		if chosenErr == nil && otherErr == nil && chosen.Public.Multikey() != other.Public.Multikey() {
			env.Say("WARNING: the entry has the checkpoint key of %s, but %s has another, so one may be retired: "+
				"correct the outdated copy, or delete its directory if that node was removed", voter.Name, n.Name)
		}
	}
}

// defaultEndpoints returns the URLs of the listed voters and the read replicas. If no node is a listed voter, it returns the URLs
// of all nodes.
func defaultEndpoints(env CountryRequestDependencies, nodes []NodeConfig) (urls []string) {
	anyListed := slices.ContainsFunc(nodes, func(n NodeConfig) bool { return n.ListedAsVoter })
	for _, n := range nodes {
		if anyListed && !n.ListedAsVoter && !n.Replica {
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

package node

import (
	"os"

	"github.com/dcann/dcann/node/peer"
)

// CheckFiles reads the files that c names, as Open would, and returns one error for each bad file. It skips the
// public listener's certificate. c must have passed Validate. CheckFiles writes nothing and uses no network, so
// it is safe while the node runs.
func (c Config) CheckFiles() (problems []error) {
	c = c.withDefaults()
	note := func(_ any, err error) { // takes the results of a function that opens a file
		if err != nil {
			problems = append(problems, err)
		}
	}

	entries, _ := os.ReadDir(c.Data)
	n := Node{config: c}
	willFound := len(entries) == 0 && n.isFounder()
	if !c.Dev && (c.Policy != "" || willFound) {
		note(firstPolicy(c))
	}
	if c.CheckpointKey != "" {
		note(openNotary(c))
	}
	if c.Witnesses != "" {
		note(readWitnesses(c))
	}
	if c.ZoneRoot != "" {
		note(newFollower(c, nil))
	}
	if c.clustered() {
		note(nil, peer.Config{Name: c.Name, Cert: c.NodeCert, Key: c.NodeKey, CA: c.NodeCA}.CheckFiles())
	}
	note(c.clientTLS())
	return problems
}

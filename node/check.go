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
	collect := func(_ any, err error) { // takes a loader's two results, and keeps only the error
		if err != nil {
			problems = append(problems, err)
		}
	}

	// A founding member with an empty data directory will bootstrap the registry, and so needs the first policy file. With
	// Config.Dev, the node generates that policy itself.
	entries, _ := os.ReadDir(c.Data)
	n := Node{config: c}
	willFound := len(entries) == 0 && n.isFounder()
	if !c.Dev && (c.Policy != "" || willFound) {
		collect(firstPolicy(c))
	}
	if c.CheckpointKey != "" {
		collect(openLogSigner(c))
	}
	if c.Witnesses != "" {
		collect(readWitnesses(c))
	}
	if c.ZoneRoot != "" {
		collect(newFollower(c, nil))
	}
	if c.clustered() {
		collect(nil, peer.Config{Name: c.Name, Cert: c.NodeCert, Key: c.NodeKey, CA: c.NodeCA}.CheckCertificateFiles())
	}
	collect(c.clientTLS())
	return problems
}

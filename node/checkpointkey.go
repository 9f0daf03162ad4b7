package node

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// This file loads the checkpoint key. The registry keeps a transparency log of all changes, and signs the log's current
// size and root hash (a checkpoint) with this key. Witnesses are outside servers that cosign the checkpoints.

const (
	// CheckpointKeyFile is the name of the checkpoint key that Config.Dev creates under Config.Data.
	CheckpointKeyFile = "checkpoint-key.pem"

	// TrialLogHost is the value of Config.LogHost in a test registry.
	TrialLogHost = "localhost"

	// guardFile is the name of the file, beside the Raft log, that records the last checkpoint this node signed (see
	// logsigner.Signer.GuardPath).
	guardFile = "last-signed"
)

// The method signs reports whether the node has a checkpoint key.
func (c Config) signs() bool { return c.CheckpointKey != "" || c.CheckpointSigner != nil || c.Dev }

// logHost returns Config.LogHost, or its default under Config.Dev.
func (c Config) logHost() string {
	if c.Dev && c.LogHost == "" {
		return TrialLogHost
	}
	return c.LogHost
}

// validateLog checks the settings for signing the transparency log.
func (c Config) validateLog() error {
	if c.signs() {
		return logsigner.CheckOriginHost(c.logHost())
	}

	if c.Witnesses != "" {
		return invalid("the setting 'witnesses' is %q without checkpoint-key: "+
			"set checkpoint-key to the key file that signs the log (dcann key new)", c.Witnesses)
	}
	if c.LogHost != "" {
		return invalid("the setting 'log-host' is %q, but 'checkpoint-key' is missing: "+
			"set checkpoint-key to the key file that signs the log (dcann key new)",
			c.LogHost)
	}
	return nil
}

// openLogSigner loads the checkpoint key and returns a signer for it. Under Config.Dev it creates a
// missing key. The error's kind is Invalid.
func openLogSigner(c Config) (*logsigner.Signer, error) {
	n := &logsigner.Signer{Host: c.logHost(), Key: c.CheckpointSigner, GuardPath: filepath.Join(c.Data, raftDir, guardFile)}
	var err error
	switch {
	case n.Key != nil: // Parts.CheckpointSigner replaces the key file
	case c.CheckpointKey != "":
		n.Key, err = wallet.ReadKey(c.CheckpointKey)
	default: // Config.Dev without a key file
		path := filepath.Join(c.Data, CheckpointKeyFile)
		n.Key, err = wallet.ReadKey(path)
		if errors.Is(err, fs.ErrNotExist) {
			n.Key, err = createKey(path)
		}
	}

	if err == nil {
		// This call only checks that the host and the key are usable.
		_, err = proof.VerifierKey(n.Host, n.Key.Public())
	}
	if err != nil {
		return nil, invalid("checkpoint-key: %v", err)
	}

	return n, nil
}

// createKey generates an Ed25519 key and writes it to path atomically.
func createKey(path string) (jws.PrivateKey, error) {
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return key, err
	}

	text, err := key.PEM()
	if err != nil {
		return key, err
	}
	return key, vfsutil.ReplaceFile(path, text, 0o600)
}

// nextCheckpointKey returns the log's verifier key if the log belongs to a new timeline, and no checkpoint has been published on
// that timeline yet. Otherwise it returns "".
func (n *Node) nextCheckpointKey(log state.Log) string {
	if n.logSigner == nil || log.CurrentPublication() != nil || len(log.EarlierTimelineCheckpoints()) == 0 {
		return ""
	}
	first, due := log.UnpublishedCheckpoint(n.logSigner.Host)
	if !due {
		return ""
	}
	key, _ := proof.VerifierKey(first.Origin, n.logSigner.Key.Public()) // ignore an invalid origin: the publisher reports it
	return key
}

package provision

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// ClusterDir is the directory that "dcann cluster init" writes.
type ClusterDir struct {
	Dir     string // absolute path
	Country registry.Country

	env      Dependencies
	founders []peerrpc.Peer
	logHost  string   // empty if the nodes have no checkpoint key
	plan     []Node   // all nodes that the directory will hold
	members  []member // the existing nodes that OpenClusterDir found

	policy        []byte // the signed policy, ending in a newline
	accreditation []byte // the accreditation key as PEM, or nil if the policy was signed elsewhere
	checkpointKey []byte // contents of the checkpoint key file
	authority     *peer.CertificateAuthority
	trusted       []byte // PEM certificates of all CAs that the nodes trust
	extras        extras
	more          map[string][]byte // additional files, keyed by path in the directory
}

func newCluster(env Dependencies, dir string) *ClusterDir {
	return &ClusterDir{Dir: dir, env: env, extras: extras{settings: map[string]string{}, files: map[string][]byte{}},
		more: map[string][]byte{}}
}

// ConfigFile returns the absolute path of a node's settings file.
func (d *ClusterDir) ConfigFile(nodeName string) string { return d.path(nodeName, nodeFile) }

// logKey returns the verifier key of the registry's first log, in the format of trust files.
func (d *ClusterDir) logKey() (string, error) {
	if d.logHost == "" {
		return "", errors.New("the registry signs no log, so it cannot prove its answers: set --log-host to your host name")
	}
	key, err := keyfile.Parse(d.checkpointKey)
	if err != nil {
		return "", err
	}
	return proof.VerifierKey(proof.Origin(d.logHost, d.Country, 0), key.Public)
}

// publishedTrust returns the trust file that the operator publishes, or nil if the registry signs no log.
func (d *ClusterDir) publishedTrust() []byte {
	if policy, set := d.extras.settings["policy"]; set && policy == "" {
		return nil // the registry will be restored from a backup, so its log's origin is not known yet
	}
	key, err := d.logKey()
	if text := d.extras.files["witnesses"]; err != nil || text != nil {
		return outbound.StripCredentials(text)
	}
	text, _ := proof.TrustOnly(key) // TrustOnly cannot fail, because the key is well formed
	return text
}

// IsFounder reports whether the named node is a founding member, listed in the 'node' setting. Any other node has to join.
func (d *ClusterDir) IsFounder(nodeName string) bool {
	return slices.ContainsFunc(d.founders, func(p peerrpc.Peer) bool { return p.Name == nodeName })
}

// DescribeSecretFiles returns the names of the files that must never be copied to a node, as an English list for messages.
func (d *ClusterDir) DescribeSecretFiles() string {
	names := authorityKeyFile
	if d.accreditation != nil {
		names = node.AccreditationKeyFile + " and " + names
	}
	if d.more[backupKey] != nil {
		names = backupKey + ", " + names
	}
	return names
}

// BackupKeyFile returns the path of the key that decrypts the backups, or "" if no such key was made.
func (d *ClusterDir) BackupKeyFile() string {
	if d.more[backupKey] == nil {
		return ""
	}
	return filepath.Join(d.Dir, backupKey)
}

// RequiresManualBootstrap reports whether empty nodes wait for "dcann cluster found" before they bootstrap the registry.
func (d *ClusterDir) RequiresManualBootstrap() bool {
	return !d.Country.UserAssigned() || d.extras.settings["manual-founding"] == "true"
}

// Write atomically creates the directory that NewClusterDir or GenerateCountry has planned.
func (d *ClusterDir) Write() error {
	switch held, err := os.ReadDir(d.Dir); {
	case err == nil && len(held) > 0:
		return errtag.Usagef("the directory %s holds %s: expected a new or empty directory. To add a node to an existing registry, "+
			"use --add", d.Dir, held[0].Name())
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return errtag.Usage(err)
	}

	_, key, err := d.authority.PEM()
	if err != nil {
		return err
	}
	files := map[string][]byte{authorityCertFile: d.trusted, authorityKeyFile: key}
	maps.Copy(files, d.more)
	if d.accreditation != nil {
		files[node.AccreditationKeyFile] = d.accreditation
	}
	if text := d.publishedTrust(); text != nil {
		files[trustFile] = text
	}

	now := d.env.Now()
	for _, n := range d.plan {
		of, err := d.filesOf(n, now)
		if err != nil {
			return err
		}
		for name, content := range of {
			files[filepath.Join(n.Name, name)] = content
		}
	}
	return writeTree(d.Dir, files)
}

// filesOf returns the files of one node's directory.
func (d *ClusterDir) filesOf(n Node, now time.Time) (map[string][]byte, error) {
	text, err := d.yaml(n)
	if err != nil {
		return nil, err
	}
	settings, all, err := d.extras.forNode(n, d.signs(n))
	if err != nil {
		return nil, err
	}
	text = withSettings(text, settings)
	if err := d.checkYAML(n, text); err != nil {
		return nil, err
	}

	// The certificate names the node but no address, so it stays valid when the node moves.
	cert, key, err := d.authority.IssueCertificate(n.Name, nil, now, peer.AuthorityValidity)
	if err != nil {
		return nil, err
	}

	maps.Copy(all, map[string][]byte{nodeFile: text, nodeCertFile: cert, nodeKeyFile: key, nodeCAFile: d.trusted, nodePolicyFile: d.policy})
	if d.signs(n) {
		all[node.CheckpointKeyFile] = d.checkpointKey
	}
	return all, nil
}

// checkYAML parses a node's settings in the same way as "dcann serve", so that mistakes are reported early.
func (d *ClusterDir) checkYAML(n Node, text []byte) error {
	if _, err := d.env.ParseConfig(bytes.NewReader(text), d.path(n.Name, nodeFile)); err != nil {
		return fmt.Errorf("node %s: %w", n.Name, err)
	}
	return nil
}

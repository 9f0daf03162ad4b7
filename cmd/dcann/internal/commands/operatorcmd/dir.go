package operatorcmd

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/owner"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// clusterDir is the directory that dcann cluster init writes.
type clusterDir struct {
	layout
	policy        []byte // signed, ends with a line feed
	accreditation []byte // PEM; nil if the policy was signed elsewhere
	checkpointKey []byte // the content of its key file
	authority     *peer.Authority
	trusted       []byte // PEM: the certificates of all authorities that the nodes trust
	extras        extras
	more          map[string][]byte // further files, by their paths in the directory
}

func newClusterDir(l layout) clusterDir {
	return clusterDir{layout: l, extras: extras{settings: map[string]string{}, files: map[string][]byte{}},
		more: map[string][]byte{}}
}

// logKey returns the key of the registry's first log, as trust files write it.
func (d clusterDir) logKey() (string, error) {
	if d.LogHost == "" {
		return "", errors.New("the registry signs no log, so it cannot prove its answers: set --log-host to your host name")
	}
	key, err := keyfile.Parse(d.checkpointKey)
	if err != nil {
		return "", err
	}
	return proof.VerifierKey(proof.Origin(d.LogHost, d.Country, 0), key.Public)
}

// publishedTrust returns the trust file that the operator publishes, or nil if the registry signs no log.
func (d clusterDir) publishedTrust() []byte {
	if policy, set := d.extras.settings["policy"]; set && policy == "" {
		return nil // it will be restored from a backup, and so its origin is not known yet
	}
	key, err := d.logKey()
	if text := d.extras.files["witnesses"]; err != nil || text != nil {
		return outbound.Strip(text)
	}
	text, _ := proof.TrustOnly(key) // the key is well formed
	return text
}

func (l layout) founder(name string) bool {
	return slices.ContainsFunc(l.Founders, func(p peerrpc.Peer) bool { return p.Name == name })
}

// secrets names the files that must never be copied to a node.
func (d clusterDir) secrets() string {
	names := authorityKeyFile
	if d.accreditation != nil {
		names = node.AccreditationFile + " and " + names
	}
	if d.more[backupKey] != nil {
		names = backupKey + ", " + names
	}
	return names
}

func (d clusterDir) waitsForFounding() bool {
	return !d.Country.UserAssigned() || d.extras.settings["manual-founding"] == "true"
}

// write creates the whole directory, or nothing.
func (d clusterDir) write(plan []plannedNode, now time.Time) error {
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
		files[node.AccreditationFile] = d.accreditation
	}
	if text := d.publishedTrust(); text != nil {
		files[trustFile] = text
	}

	for _, n := range plan {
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
func (d clusterDir) filesOf(n plannedNode, now time.Time) (map[string][]byte, error) {
	text, err := d.yaml(n)
	if err != nil {
		return nil, err
	}
	settings, all, err := d.extras.of(n, d.signs(n))
	if err != nil {
		return nil, err
	}
	text = withSettings(text, settings)
	if err := d.checkYAML(n, text); err != nil {
		return nil, err
	}

	// The certificate names the node but no address, so it stays valid when the node moves.
	cert, key, err := d.authority.Issue(n.Name, nil, now, peer.AuthorityValidity)
	if err != nil {
		return nil, err
	}

	maps.Copy(all, map[string][]byte{nodeFile: text, nodeCertFile: cert, nodeKeyFile: key, nodeCAFile: d.trusted, nodePolicyFile: d.policy})
	if d.signs(n) {
		all[node.CheckpointKeyFile] = d.checkpointKey
	}
	return all, nil
}

// checkYAML reads a configuration as dcann serve will, to report its mistakes now.
func (d clusterDir) checkYAML(n plannedNode, text []byte) error {
	if _, err := nodeconfig.ParseConfig(bytes.NewReader(text), d.path(n.Name, nodeFile)); err != nil {
		return fmt.Errorf("node %s: %w", n.Name, err)
	}
	return nil
}

// member is a node of a cluster directory, as its node.yaml describes it.
type member struct {
	plannedNode
	file   string
	config node.Config
}

// openClusterDir reads a directory of dcann cluster init, and the nodes in it. It takes the country and the
// founders from the first node's file. agree checks that the other files say the same.
func openClusterDir(a *program.Session, dir string) (clusterDir, []member, error) {
	d := newClusterDir(layout{Dir: dir})
	var err error
	if d.trusted, err = pemfile.Read(filepath.Join(dir, authorityCertFile)); err != nil {
		return d, nil, errtag.Usagef("%v: expected a directory that dcann cluster init made", err)
	}

	key, err := wallet.ReadSecret(filepath.Join(dir, authorityKeyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil, errtag.Usagef("%v: certificates cannot be issued without the certificate authority's key; "+
			"put the key back temporarily", err)
	}
	if err != nil {
		return d, nil, err
	}
	if _, err := keyfile.Parse(key); errors.Is(err, keyfile.ErrSealed) {
		if key, err = a.Keyring().Unseal(authorityKeyFile, key); err != nil {
			return d, nil, errtag.Usagef("%s: %w", filepath.Join(dir, authorityKeyFile), err)
		}
	}
	if d.authority, err = peer.LoadAuthority(d.trusted, key); err != nil {
		return d, nil, errtag.Usage(fmt.Errorf("%s: %w", dir, err))
	}

	found, err := filepath.Glob(filepath.Join(dir, "*", nodeFile))
	if err != nil {
		return d, nil, err
	}
	var members []member
	for _, file := range found {
		c, err := nodeconfig.ReadConfig(file)
		if err != nil {
			return d, nil, err
		}
		planned := plannedNode{Name: c.Name, Address: c.OwnAddress(), HTTP: c.HTTP, Replica: c.Replica}
		members = append(members, member{plannedNode: planned, file: file, config: c})
	}
	if len(members) == 0 || len(members[0].config.Nodes) == 0 {
		return d, nil, errtag.Usagef("%s holds no %s that lists founding members: expected a directory that dcann cluster init made",
			dir, filepath.Join("NAME", nodeFile))
	}

	d.Country = members[0].config.Country
	d.Founders = members[0].config.Nodes
	return d, members, nil
}

// agree refuses members whose files differ in the country, the founding members or the first policy. A new
// node must be told these. It also reads the policy.
func (d *clusterDir) agree(members []member) error {
	first := members[0]
	policy := ""
	for _, m := range members {
		for _, said := range []struct{ name, first, here string }{
			{"country", string(first.config.Country), string(m.config.Country)},
			{"node", peerList(first.config.Nodes), peerList(m.config.Nodes)},
		} {
			if said.first != said.here {
				return errtag.Usagef("the setting '%s' is %q in %s and %q in %s: it must be the same in all nodes' files",
					said.name, said.first, first.file, said.here, m.file)
			}
		}

		if m.config.Policy == "" {
			continue // it has begun, and needs no first policy
		}
		text, err := input.Statement(m.config.Policy)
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

// takeCheckpointKey reads the checkpoint key and the log's host of the first member that has them.
func (d *clusterDir) takeCheckpointKey(members []member) error {
	i := slices.IndexFunc(members, func(m member) bool { return m.config.CheckpointKey != "" })
	if i < 0 {
		return nil
	}
	d.LogHost = members[i].config.LogHost
	key, err := keyring.PeekKey(members[i].config.CheckpointKey)
	if err != nil {
		return errtag.Usagef("%s: checkpoint-key: %w", members[i].file, err)
	}
	d.checkpointKey = key.Saved
	return nil
}

// peerTexts returns each node as NAME=HOST:PORT, sorted.
func peerTexts(nodes []peerrpc.Peer) (texts []string) {
	for _, p := range nodes {
		texts = append(texts, p.Name+"="+p.Address)
	}
	slices.Sort(texts)
	return texts
}

func peerList(nodes []peerrpc.Peer) string { return strings.Join(peerTexts(nodes), ",") }

// addNodes adds directories for more nodes.
func addNodes(a *program.Session, dir string, more []plannedNode, flags extraFlags) error {
	d, members, err := openClusterDir(a, dir)
	if err != nil {
		return err
	}
	if err := d.agree(members); err != nil {
		return err
	}
	voters := d.listedVoters(members)
	if err := d.takeCheckpointKey(voters); err != nil {
		return err
	}
	d.extras.inherit(a, voters)
	if err := flags.read(&d); err != nil {
		return err
	}
	if err := checkInheritedKeys(a, voters, members, d.inheritedKeys(more, flags)); err != nil {
		return err
	}

	var plan []plannedNode
	for _, m := range members {
		plan = append(plan, m.plannedNode)
	}
	plan = append(plan, more...)
	if err := checkPlan(plan); err != nil {
		return err
	}
	if err := a.RefusePassphrase(cli.SealAfterwards); err != nil {
		return err
	}
	warnOfLoopback(a, plan)

	all := map[string]map[string][]byte{}
	for _, n := range more {
		if _, err := os.Lstat(filepath.Join(dir, n.Name)); err == nil {
			return errtag.Usagef("%s exists: choose another name", filepath.Join(dir, n.Name))
		}
		if all[n.Name], err = d.filesOf(n, a.Now()); err != nil {
			return err
		}
	}

	for name, files := range all {
		if err := writeTree(filepath.Join(dir, name), files); err != nil {
			return err
		}
	}

	_, set := d.extras.settings["tls-cert"]
	hasCertificate := set || flags.cert[0] != "" || d.extras.files["tls-cert"] != nil
	if voters[0].config.TLSCert != "" && !hasCertificate {
		a.Say("WARNING: the members use HTTPS, but the new node has no certificate: set tls-cert and tls-key in its node.yaml")
	}
	return showPlan(a, d, more, voters[0].file)
}

// writeTree creates a directory with these files, named by their paths in it. Secret files get mode 0600, the
// others what the umask allows. The tree is written beside dir and renamed when it is on disk. After a crash
// it is complete or absent.
func writeTree(dir string, tree map[string][]byte) (err error) {
	parent := filepath.Dir(dir)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return errtag.Usage(err)
	}
	tmp, err := os.MkdirTemp(parent, "."+filepath.Base(dir)+".new-*")
	if err != nil {
		return errtag.Usage(err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()

	for name, content := range tree {
		path := filepath.Join(tmp, name)
		if err := vfsutil.MakeDir(vfs.Default, filepath.Dir(path)); err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if strings.HasSuffix(name, "key.pem") || name == node.AccreditationFile || name == backupKey {
			mode = 0o600
		}
		if err := writeNew(path, content, mode); err != nil {
			return err
		}
	}

	if err := os.Remove(dir); err != nil && !errors.Is(err, fs.ErrNotExist) { // dir may exist if it is empty
		return err
	}
	return durable.Rename(tmp, dir)
}

// replaceFile writes a file, completely or not at all. If it replaces one, the new file gets that file's owner and group,
// and stays readable by the group if that was so: root renews the files that a node's user reads.
func replaceFile(path string, content []byte, mode fs.FileMode) (err error) {
	tmp, err := os.MkdirTemp(filepath.Dir(path), "."+filepath.Base(path)+".new-*")
	if err != nil {
		return errtag.Usage(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()

	written := filepath.Join(tmp, filepath.Base(path))
	if err := writeNew(written, content, mode); err != nil {
		return err
	}
	if old, err := os.Stat(path); err == nil {
		if err := keepAccess(written, old, mode); err != nil {
			return fmt.Errorf("cannot give the new %s to the owner of the old one: %w: run this as that user, or as root", path, err)
		}
	}
	return durable.Rename(written, path)
}

// keepAccess lets the readers of the file old read path. Other users get no more than mode gives them.
func keepAccess(path string, old fs.FileInfo, mode fs.FileMode) error {
	const groupRead = 0o040
	if err := os.Chmod(path, old.Mode().Perm()&(mode|groupRead)); err != nil {
		return err
	}
	return owner.Copy(path, old)
}

// writeNew writes a new file. It refuses to replace an existing one.
func writeNew(path string, content []byte, mode fs.FileMode) error {
	err := durable.Create(path, content, mode)
	if errors.Is(err, fs.ErrExist) {
		return errtag.Usagef("%s exists: choose a new file name", path)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return errtag.Usage(err)
	}
	return err
}

package provision

import (
	"fmt"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// ClusterOptions describe a new registry. Error messages name each option by its "dcann cluster init" flag.
type ClusterOptions struct {
	NodeOptions

	Dir  string // absolute path
	Plan []Node // from ParseNodes

	// PolicyFile is the path of the signed first policy. If it is empty, ChangePolicy edits the default policy for Country, and a
	// new accreditation key signs the result.
	PolicyFile   string
	Country      string
	ChangePolicy func(*registry.Policy) error

	CheckpointKey string // names a key in the keyring (if empty, a key is generated)
	LogHost       string
	LogHostChosen bool // LogHost was set explicitly; a real country requires that
}

// NewClusterDir generates the keys and settings of a new registry. It writes nothing.
func NewClusterDir(deps Dependencies, o ClusterOptions) (*ClusterDir, error) {
	if err := logsigner.CheckOriginHost(o.LogHost); err != nil {
		return nil, errtag.Usage(err)
	}
	d := planCluster(deps, o.Dir, o.Plan, o.LogHost)
	if n := len(d.founders); n%2 == 0 {
		deps.Notify("a cluster of %d voters survives the loss of %d, and so does a cluster of only %d: an odd number of voters is better",
			n, n/2-1, n-1)
	}

	if err := d.found(o.Country, o.PolicyFile, o.CheckpointKey, o.ChangePolicy); err != nil {
		return nil, err
	}

	isReal := !d.Country.UserAssigned()
	if isReal && !o.LogHostChosen { // clients pin the log's origin permanently, so it must not be the default
		return nil, errtag.Usagef("country %s needs --log-host, under which the registry signs its log: give a host name that you "+
			"will keep, such as registry.example", d.Country)
	}

	if err := d.apply(o.NodeOptions); err != nil {
		return nil, err
	}
	if isReal {
		if err := d.addProductionDefaults(o.PolicyFile != ""); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// planCluster returns a ClusterDir for the given nodes, without any keys yet. It warns if some nodes cannot reach each other.
func planCluster(env Dependencies, dir string, plan []Node, logHost string) *ClusterDir {
	warnOfLoopback(env, plan)

	d := newCluster(env, dir)
	d.plan = plan
	d.founders = founders(plan)
	d.logHost = logHost
	return d
}

// ErrManualBootstrapRequired is returned if manual-founding is false in a non-test country, where empty nodes must not bootstrap a
// registry by themselves.
var ErrManualBootstrapRequired = errtag.Usagef("manual-founding cannot be false in a real country: run dcann cluster found once")

// addProductionDefaults adds the settings that a non-test country needs, unless --set already provides them.
func (d *ClusterDir) addProductionDefaults(signedElsewhere bool) (err error) {
	settings := d.extras.settings
	if settings["manual-founding"] == "false" {
		return ErrManualBootstrapRequired
	}

	if _, set := settings["backup-recipients"]; set {
		return nil
	}
	if signedElsewhere { // the registry may already have a backup key, and the operator might lose a second one
		return errtag.Usagef("--policy makes no backup key: add --set backup-recipients=age1… with the public key of yours, " +
			"which age-keygen -y backup-key.txt prints")
	}
	settings["backup-recipients"], err = d.addBackupKey()
	return err
}

// The method "found" creates the keys and the first policy of a new cluster directory. If policyFile is set, the policy is read
// from that file. If not, the "change" callback edits the default policy, and a new accreditation key signs the result.
func (d *ClusterDir) found(country, policyFile, checkpointKey string, change func(*registry.Policy) error) (err error) {
	if policyFile != "" {
		err = d.readPolicy(policyFile)
	} else {
		err = d.newPolicy(country, change)
	}
	if err != nil {
		return err
	}
	d.policy = append(d.policy, '\n')

	if d.checkpointKey, err = firstCheckpointKey(d.env, checkpointKey); err != nil {
		return err
	}

	if d.authority, err = newAuthority(d.Country, d.env.Now()); err != nil {
		return err
	}
	d.trusted, _, err = d.authority.PEM()
	return err
}

// firstCheckpointKey returns the contents of the named key file, or a new key as PEM if name is empty.
func firstCheckpointKey(env Dependencies, name string) ([]byte, error) {
	if name == "" {
		key, err := jws.GenerateKey(jws.Ed25519)
		if err != nil {
			return nil, err
		}
		return key.PEM()
	}

	file, _ := env.Keys.ResolveKeyPath(name)
	key, err := keyring.ReadWithoutDecrypting(file)
	switch {
	case err != nil:
		return nil, errtag.Usagef("--checkpoint-key: %w", err)
	case key.Encrypted:
		return nil, errtag.Usagef("--checkpoint-key: %s has a passphrase: give the key without one, "+
			"and encrypt the voters' copies afterwards", file)
	case key.Private == nil:
		return nil, errtag.Usagef("--checkpoint-key: %s has only a public key: signing needs the private key, or a line with ssh-agent", file)
	case key.Public.Algorithm() != jws.Ed25519:
		return nil, errtag.Usagef("--checkpoint-key: %s is a P-256 key: a log needs Ed25519", file)
	}
	return key.Saved, nil
}

// readPolicy loads the first policy from a file, and sets the country from it.
func (d *ClusterDir) readPolicy(path string) (err error) {
	if d.policy, err = input.ReadSignedStatement(path); err != nil {
		return errtag.Usage(err)
	}
	p, err := registry.ParsePolicy(d.policy, nil)
	if err != nil {
		return errtag.Usage(fmt.Errorf("%s: %w", path, err))
	}
	d.Country = p.Country
	return nil
}

// newPolicy generates an accreditation key, lets the callback edit the default policy, and signs the result.
func (d *ClusterDir) newPolicy(country string, change func(*registry.Policy) error) (err error) {
	if d.Country, err = registry.ParseCountry(country); err != nil {
		return errtag.Usage(fmt.Errorf("--country: %w", err))
	}
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}

	p := registry.DefaultPolicy(d.Country)
	p.Accreditation = []jws.Multikey{key.Public().Multikey()}
	p.Iat = d.env.Now().Unix()
	if err := change(&p); err != nil {
		return err
	}

	signed, err := p.Sign(key)
	if err != nil {
		return errtag.Usage(err)
	}
	d.policy = []byte(signed.Compact())
	d.accreditation, err = key.PEM()
	return err
}

// addBackupKey generates an age identity, adds it to d's files, and returns its public key.
func (d *ClusterDir) addBackupKey() (recipient string, err error) {
	d.more[backupKey], recipient, err = backups.GenerateAgeKey()
	return recipient, err
}

package provision

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// ProposalFile is the name of the file in a country's directory that holds the root zone's first proposal.
const ProposalFile = "proposal.json"

// These key files are at the top of a country's directory. "dcann cluster init" can also create backupKey.
const (
	providerKey = "provider-key.pem"
	backupKey   = "backup-key.txt"
)

// CountryOptions describe the first country of a network. Error messages name each option by its "dcann country init" flag.
type CountryOptions struct {
	Dir               string // absolute path
	Code              registry.Country
	Domain            string // parent domain of the servers' host names
	Operator, Contact string
	Members           []string // the root zone's board members, each as NAME=KEY
	Servers           []Server // from ParseServers
	CheckpointKey     string   // names a key in the keyring (if empty, a key is generated)
	ManualFounding    bool     // require "dcann cluster found" even for a test country
}

// GenerateCountry generates the keys and settings of all of a country's servers, and the root zone's first proposal. It writes
// nothing.
func GenerateCountry(deps Dependencies, o CountryOptions) (*ClusterDir, *board.Proposal, error) {
	d := planCluster(deps, o.Dir, nodesOf(o.Servers), "registry."+o.Domain)
	entry := federation.Country{Code: o.Code, Operator: o.Operator, Contact: o.Contact}
	err := d.found(string(o.Code), "", o.CheckpointKey, func(p *registry.Policy) error {
		entry.Accreditation = p.Accreditation
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	log, err := d.logKey()
	if err != nil {
		return nil, nil, err
	}
	entry.Logs = []federation.Log{{Key: log}}

	recipient, err := d.addBackupKey()
	if err != nil {
		return nil, nil, err
	}
	keys, err := o.addServers(d, recipient)
	if err != nil {
		return nil, nil, err
	}

	p, err := o.propose(deps, entry, keys)
	if err != nil {
		return nil, nil, errtag.Usage(err)
	}
	if d.more[ProposalFile], err = p.JSON(); err != nil {
		return nil, nil, err
	}
	return d, p, nil
}

// addServers adds the settings and keys of all servers to d, and returns the keys by their paths.
func (o CountryOptions) addServers(d *ClusterDir, backupRecipient string) (map[string]jws.PrivateKey, error) {
	d.extras.settings = map[string]string{
		"contact":           o.Contact,
		"data":              "/var/lib/dcann",
		"trusted-proxies":   "127.0.0.1",
		"zone":              o.Servers[0].Zone(),
		"zone-root":         extraFiles["zone-root"],
		"shutdown-delay":    "5s",
		"backup-dir":        "/var/backups/dcann",
		"backup-recipients": backupRecipient,
	}
	if o.ManualFounding {
		d.extras.settings["manual-founding"] = "true"
	}

	paths := []string{providerKey}
	keys := map[string]jws.PrivateKey{}
	for _, server := range o.Servers {
		server.BackupRecipient = backupRecipient
		files, err := server.settings()
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			d.more[server.path(f.Name)] = f.Data
		}
		for _, service := range server.keyUsers() {
			paths = append(paths, server.path(keyOf(service)))
		}
	}

	for _, path := range paths {
		key, err := jws.GenerateKey(jws.Ed25519)
		if err != nil {
			return nil, err
		}
		keys[path] = key
		if d.more[path], err = key.PEM(); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// propose returns the first proposal for a root zone that lists this country, its witness and its auditors.
func (o CountryOptions) propose(env Dependencies, entry federation.Country, keys map[string]jws.PrivateKey) (_ *board.Proposal, err error) {
	p := board.NewProposal(nil, env.Now())
	first := o.Servers[0]

	p.Board = &board.Board{Members: map[string]jws.Multikey{}, Threshold: len(o.Members)/2 + 1,
		Online: keys[first.path(keyOf("zone"))].Public().Multikey()}
	for _, member := range o.Members {
		name, key, _ := strings.Cut(member, "=")
		if p.Board.Members[name], _, err = env.Keys.ResolvePublicKey(key); err != nil {
			return nil, fmt.Errorf("--member %q: expected NAME=KEY: %w", member, err)
		}
	}
	if len(p.Board.Members) < max(3, len(o.Members)) {
		return nil, fmt.Errorf("--member names %d different members: expected at least three, with no name repeated, "+
			"so that the board can still sign if one key is lost", len(p.Board.Members))
	}

	for _, server := range o.Servers {
		auditor, err := cosigner(server.Auditor(), server.auditorURL(), keys[server.path(keyOf("audit"))])
		if err != nil {
			return nil, err
		}
		p.Countries.Auditors = append(p.Countries.Auditors, auditor)
		entry.Endpoints = append(entry.Endpoints, "https://"+server.Host())
	}
	if entry.Cosigner, err = cosigner("witness."+o.Domain, "https://witness."+o.Domain, keys[first.path(keyOf("witness"))]); err != nil {
		return nil, err
	}

	p.Countries.Test = entry.Code.UserAssigned()
	p.Countries.Quorum = federation.Quorum{Witnesses: 1, Auditors: max(1, board.RecommendedAuditorQuorum(len(o.Servers)))}
	p.SetCountry(entry, federation.Period{Since: env.Now().UTC().Truncate(time.Second), Decision: "founding", Reason: "the first country"})
	return p, p.Validate(nil, env.Now())
}

func cosigner(name, url string, key jws.PrivateKey) (federation.Cosigner, error) {
	c, err := witness.NewCosigner(name, key)
	if err != nil {
		return federation.Cosigner{}, err
	}
	return federation.Cosigner{Key: c.Key(), URL: url}, nil
}

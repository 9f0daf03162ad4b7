package provision

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/registry"
)

// RenewalResult is the result of changing a cluster directory's certificates or CAs.
type RenewalResult struct {
	Files   map[string][]string // paths of the files to copy to each node, keyed by node name
	Expires time.Time           // expiry of the newest certificate in Files
}

func newAuthority(country registry.Country, now time.Time) (*peer.CertificateAuthority, error) {
	return peer.NewCertificateAuthority("dcann registry of country "+string(country), now)
}

// RenewCertificates issues new certificates for the named nodes, or for all nodes if none are named. The certificates are valid
// for the given duration, but expire no later than the CA certificate.
func (d *ClusterDir) RenewCertificates(nodeNames []string, validity time.Duration) (RenewalResult, error) {
	for _, name := range nodeNames {
		if !slices.ContainsFunc(d.members, func(n member) bool { return n.Name == name }) {
			return RenewalResult{}, errtag.Usagef("%s: there is no such node in %s", name, d.Dir)
		}
	}

	until := d.env.Now().Add(validity)
	if end := d.authority.ExpiresAt(); end.Before(until) {
		until = end
	}

	var renewed []member
	for _, n := range d.members {
		if len(nodeNames) > 0 && !slices.Contains(nodeNames, n.Name) {
			continue
		}
		cert, key, err := d.authority.IssueCertificate(n.Name, nil, d.env.Now(), validity)
		if err != nil {
			return RenewalResult{}, errtag.Usage(err)
		}
		if err := replaceFile(d.path(n.Name, nodeKeyFile), key, 0o600); err != nil {
			return RenewalResult{}, err
		}
		if err := replaceFile(d.path(n.Name, nodeCertFile), cert, 0o644); err != nil {
			return RenewalResult{}, err
		}
		d.env.Notify("%s and %s were renewed, and are valid until %s",
			d.path(n.Name, nodeCertFile), nodeKeyFile, until.UTC().Format(time.DateOnly))
		renewed = append(renewed, n)
	}
	return d.renewal(renewed, until, nodeCertFile, nodeKeyFile), nil
}

// The method renewal returns a RenewalResult that lists the named files for each of the given nodes.
func (d *ClusterDir) renewal(nodes []member, expires time.Time, names ...string) RenewalResult {
	files := map[string][]string{}
	for _, m := range nodes {
		for _, name := range names {
			files[m.Name] = append(files[m.Name], d.path(m.Name, name))
		}
	}
	return RenewalResult{Files: files, Expires: expires}
}

// AddCertificateAuthority creates a new CA, which issues all later certificates. It writes the CA certificates before the key, so
// that after an interruption the key still matches one of them.
func (d *ClusterDir) AddCertificateAuthority() (RenewalResult, error) {
	next, err := newAuthority(d.Country, d.env.Now())
	if err != nil {
		return RenewalResult{}, err
	}
	cert, key, err := next.PEM()
	if err != nil {
		return RenewalResult{}, err
	}

	if err := d.trust(append(cert, d.trusted...)); err != nil {
		return RenewalResult{}, err
	}
	if err := replaceFile(filepath.Join(d.Dir, authorityKeyFile), key, 0o600); err != nil {
		return RenewalResult{}, err
	}
	d.env.Notify("all nodes in %s trust an additional certificate authority, which expires on %s: "+
		"copy every node's %s to its machine, then renew the certificates",
		d.Dir, next.ExpiresAt().UTC().Format(time.DateOnly), nodeCAFile)
	return d.renewal(d.members, next.ExpiresAt(), nodeCAFile), nil
}

// DropOldCertificateAuthorities removes all CAs but the newest. It fails if any node's certificate was issued by an older CA,
// because the other nodes would reject that node.
func (d *ClusterDir) DropOldCertificateAuthorities() (RenewalResult, error) {
	for _, n := range d.members {
		path := d.path(n.Name, nodeCertFile)
		cert, err := os.ReadFile(path)
		if err != nil {
			return RenewalResult{}, errtag.Usage(err)
		}
		issued, err := d.authority.HasIssued(cert)
		if err != nil {
			return RenewalResult{}, errtag.Usagef("%s: %v", path, err)
		}
		if !issued {
			return RenewalResult{}, errtag.Usagef("the certificate %s was issued by an older authority, "+
				"so the other nodes would reject node %s: renew it first with dcann cluster renew --dir %s", path, n.Name, d.Dir)
		}
	}

	cert, _, err := d.authority.PEM()
	if err != nil {
		return RenewalResult{}, err
	}
	if err := d.trust(cert); err != nil {
		return RenewalResult{}, err
	}
	d.env.Notify("all nodes in %s trust only the newest authority: copy every node's %s to its machine", d.Dir, nodeCAFile)
	return d.renewal(d.members, d.authority.ExpiresAt(), nodeCAFile), nil
}

// The method trust writes the given certificates as the trusted CA bundle of the cluster directory and of every node.
func (d *ClusterDir) trust(certs []byte) error {
	if err := replaceFile(filepath.Join(d.Dir, authorityCertFile), certs, 0o644); err != nil {
		return err
	}
	for _, n := range d.members {
		if err := replaceFile(d.path(n.Name, nodeCAFile), certs, 0o644); err != nil {
			return err
		}
	}
	return nil
}

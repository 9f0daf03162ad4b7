package operatorcmd

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/registry"
)

// maxCertificateDays is the validity of an authority in days. It is the most that --days accepts.
const maxCertificateDays = int(peer.AuthorityValidity / (24 * time.Hour))

const clusterRenewLong = `Issues new certificates and keys for the named nodes, or for all nodes in DIR. Copy
DIR/NAME/cert.pem and DIR/NAME/key.pem to each node's machine. A running node reloads them within 2
seconds. dcann cluster status and the metric dcann_certificate_expiry_timestamp_seconds show what is
in use.

Replace the CA before it expires, or if its key or a node's key has leaked: either key lets an
attacker act as a node. Deploy each step to all machines before the next:

  1. --add-authority     creates a new CA; all nodes trust both (DIR/NAME/ca.pem)
  2. neither flag        issues new certificates from the newest CA
  3. --drop-authorities  all nodes trust only the newest CA (DIR/NAME/ca.pem)`

func newClusterRenewCommand(a *program.Session) *cobra.Command {
	var dir string
	var days int
	var add, drop bool
	c := &cobra.Command{
		Use:   "renew --dir DIR [NAME …]",
		Short: "renew the certificates of a registry's nodes",
		Long:  clusterRenewLong,
		Example: `  dcann cluster renew --dir D --days 365 n1
  dcann cluster renew --dir D --add-authority`,
		Annotations: map[string]string{cli.Effect: cli.Adds},
	}

	c.Flags().StringVar(&dir, "dir", "", "directory created by dcann cluster init")
	c.Flags().IntVar(&days, "days", maxCertificateDays, "certificate validity in days, capped by the CA's")
	c.Flags().BoolVar(&add, "add-authority", false, "create a new CA that all nodes also trust; issues no certificates")
	c.Flags().BoolVar(&drop, "drop-authorities", false, "make all nodes trust only the newest CA; issues no certificates")

	c.RunE = func(c *cobra.Command, names []string) error {
		if add && drop {
			return errtag.Usagef("--add-authority cannot be used with --drop-authorities, " +
				"since you must add the new certificate authority and renew the nodes' certificates " +
				"before you drop the old authorities")
		}
		if (add || drop) && len(names) > 0 {
			return errtag.Usagef("a node name (%s) cannot be used with --add-authority or --drop-authorities: omit the node name, "+
				"since these flags apply to all nodes", names[0])
		}
		if (add || drop) && c.Flags().Changed("days") {
			return errtag.Usagef("--days cannot be used with --add-authority or --drop-authorities, " +
				"which issue no node certificates")
		}
		if days < 1 || days > maxCertificateDays {
			return errtag.Usagef("--days %d: expected 1 to %d", days, maxCertificateDays)
		}

		dir, err := filepath.Abs(dir)
		if err != nil {
			return errtag.Usage(err)
		}
		d, members, err := openClusterDir(a, dir)
		if err != nil {
			return err
		}

		if err := a.RefusePassphrase(cli.SealAfterwards); err != nil && !drop {
			return err
		}

		switch {
		case add:
			return addAuthority(a, d, members)
		case drop:
			return dropAuthorities(a, d, members)
		}
		return renew(a, d, members, names, time.Duration(days)*24*time.Hour)
	}
	cli.Required(c, "dir")
	return c
}

func newAuthority(country registry.Country, now time.Time) (*peer.Authority, error) {
	return peer.NewAuthority("dcann registry of country "+string(country), now)
}

// renew makes new certificates for the nodes in names, or for all nodes if names is empty. They expire after
// validity, but not later than the certificate of the authority.
func renew(a *program.Session, d clusterDir, members []member, names []string, validity time.Duration) error {
	for _, name := range names {
		if !slices.ContainsFunc(members, func(n member) bool { return n.Name == name }) {
			return errtag.Usagef("%s: there is no such node in %s", name, d.Dir)
		}
	}

	until := a.Now().Add(validity)
	if end := d.authority.Expires(); end.Before(until) {
		until = end
	}

	var renewed []member
	for _, n := range members {
		if len(names) > 0 && !slices.Contains(names, n.Name) {
			continue
		}
		cert, key, err := d.authority.Issue(n.Name, nil, a.Now(), validity)
		if err != nil {
			return errtag.Usage(err)
		}
		if err := replaceFile(d.path(n.Name, nodeKeyFile), key, 0o600); err != nil {
			return err
		}
		if err := replaceFile(d.path(n.Name, nodeCertFile), cert, 0o644); err != nil {
			return err
		}
		a.Say("%s and %s were renewed, and are valid until %s",
			d.path(n.Name, nodeCertFile), nodeKeyFile, until.UTC().Format(time.DateOnly))
		renewed = append(renewed, n)
	}
	return d.showRenewal(a, renewed, until, nodeCertFile, nodeKeyFile)
}

// showRenewal prints, with -o json, the files that each node's machine needs, and when the newest certificate in them expires.
func (d clusterDir) showRenewal(a *program.Session, members []member, expires time.Time, names ...string) error {
	files := map[string][]string{}
	for _, m := range members {
		for _, name := range names {
			files[m.Name] = append(files[m.Name], d.path(m.Name, name))
		}
	}
	return a.Show(map[string]any{"files": files, "expires": expires.UTC().Format(time.RFC3339)}, func(io.Writer) {})
}

// addAuthority makes a new authority, which issues all later certificates. It writes the certificates before
// the key: if it is interrupted, the key still belongs to one of the certificates.
func addAuthority(a *program.Session, d clusterDir, members []member) error {
	next, err := newAuthority(d.Country, a.Now())
	if err != nil {
		return err
	}
	cert, key, err := next.PEM()
	if err != nil {
		return err
	}

	if err := d.trust(members, append(cert, d.trusted...)); err != nil {
		return err
	}
	if err := replaceFile(filepath.Join(d.Dir, authorityKeyFile), key, 0o600); err != nil {
		return err
	}
	a.Say("all nodes in %s trust an additional certificate authority, which expires on %s: copy every node's %s to its machine, "+
		"then renew the certificates",
		d.Dir, next.Expires().UTC().Format(time.DateOnly), nodeCAFile)
	return d.showRenewal(a, members, next.Expires(), nodeCAFile)
}

// dropAuthorities removes all authorities but the newest. It refuses while a node's certificate comes from an
// older one, because the other nodes would reject that node.
func dropAuthorities(a *program.Session, d clusterDir, members []member) error {
	for _, n := range members {
		path := d.path(n.Name, nodeCertFile)
		cert, err := os.ReadFile(path)
		if err != nil {
			return errtag.Usage(err)
		}
		issued, err := d.authority.Issued(cert)
		if err != nil {
			return errtag.Usagef("%s: %v", path, err)
		}
		if !issued {
			return errtag.Usagef("the certificate %s was issued by an older authority, so the other nodes would reject node %s: "+
				"renew it first with dcann cluster renew --dir %s", path, n.Name, d.Dir)
		}
	}

	cert, _, err := d.authority.PEM()
	if err != nil {
		return err
	}
	if err := d.trust(members, cert); err != nil {
		return err
	}
	a.Say("all nodes in %s trust only the newest authority: copy every node's %s to its machine", d.Dir, nodeCAFile)
	return d.showRenewal(a, members, d.authority.Expires(), nodeCAFile)
}

// trust writes the certificates of the authorities that all nodes trust.
func (d clusterDir) trust(members []member, certs []byte) error {
	if err := replaceFile(filepath.Join(d.Dir, authorityCertFile), certs, 0o644); err != nil {
		return err
	}
	for _, n := range members {
		if err := replaceFile(d.path(n.Name, nodeCAFile), certs, 0o644); err != nil {
			return err
		}
	}
	return nil
}

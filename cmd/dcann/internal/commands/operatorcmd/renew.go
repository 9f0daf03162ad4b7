package operatorcmd

import (
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/provision"
)

// maxCertificateDays is a CA's validity in days, and the maximum for --days.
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
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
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
		d, err := provision.OpenClusterDir(provisionEnv(a), dir)
		if err != nil {
			return err
		}

		if err := a.RejectUnusedPassphrase(cli.EncryptKeysAdvice); err != nil && !drop {
			return err
		}

		var done provision.RenewalResult
		switch {
		case add:
			done, err = d.AddCertificateAuthority()
		case drop:
			done, err = d.DropOldCertificateAuthorities()
		default:
			done, err = d.RenewCertificates(names, time.Duration(days)*24*time.Hour)
		}
		if err != nil {
			return err
		}
		return a.Show(map[string]any{"files": done.Files, "expires": done.Expires.UTC().Format(time.RFC3339)}, func(io.Writer) {})
	}
	cli.RequireFlags(c, "dir")
	return c
}

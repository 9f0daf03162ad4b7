package operatorcmd

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/provision"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The type certificates maps node names to their certificates.
type certificates map[string]wire.NodeCertificate

func newClusterCertificatesCommand(a *program.Session) *cobra.Command {
	var node nodeFlags
	var dir string
	c := &cobra.Command{
		Use:   "certificates (--config FILE | --dir DIR)",
		Short: "show the certificate and the CAs that each node has loaded",
		Long: `Shows each member's certificate, its issuing CA, and the CAs that the member trusts, as shortened
SHA-256 fingerprints. The exit code is 3 if a member does not report them.

--dir prints the same table for the files written by dcann cluster renew. When the two tables match,
every node has loaded its new files, and you can take the next step.`,
		Example: `  dcann cluster certificates --config D/n1/node.yaml
  dcann cluster certificates --dir D`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	node.add(c)
	c.Flags().StringVar(&dir, "dir", "", "show the files in this dcann cluster init directory, without querying any node")

	c.RunE = func(c *cobra.Command, _ []string) error {
		if dir != "" && (node.file != "" || node.admin != "") {
			return errtag.Usagef("--dir asks no node: leave out --config and --admin, or --dir")
		}
		if dir != "" {
			return showStoredCertificates(a, dir)
		}

		op, err := node.client(a, c)
		if err != nil {
			return err
		}
		return showLoadedCertificates(c.Context(), op)
	}
	return c
}

func showStoredCertificates(a *program.Session, dir string) error {
	stored, err := provision.ReadNodeCertificates(provisionEnv(a), dir)
	if err != nil {
		return err
	}
	return a.Show(stored, certificates(stored).write)
}

func showLoadedCertificates(ctx context.Context, op *admin) error {
	o, err := op.overview(ctx)
	if err != nil {
		return err
	}

	// List an unresponsive member too. Users compare this list with the output of --dir, to find members whose certificate is
	// missing from that directory.
	loaded := certificates{}
	var silent []string
	for _, member := range o.Nodes {
		certificate, reported := o.Certificates[member.Name]
		loaded[member.Name] = certificate
		if !reported {
			silent = append(silent, member.Name)
		}
	}

	if err := op.app.Show(loaded, loaded.write); err != nil || len(silent) == 0 {
		return err
	}
	return registry.Errorf(registry.Unavailable, "no certificate is known of %s: such a node is unreachable, runs an earlier "+
		"release, or runs alone; see dcann cluster status", strings.Join(silent, ", "))
}

func (all certificates) write(w io.Writer) {
	rows := [][]string{{"NAME", "CERTIFICATE", "EXPIRES", "AUTHORITY", "TRUSTS"}}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		c := all[name]
		rows = append(rows, []string{name, abbreviate(c.Fingerprint), orDash(c.Expires), abbreviate(c.Authority), abbreviate(c.Trusted...)})
	}
	program.PrintTable(w, rows)
}

func abbreviate(fingerprints ...string) string {
	const digits = 12
	var short []string
	for _, fingerprint := range fingerprints {
		short = append(short, fingerprint[:min(digits, len(fingerprint))])
	}
	return orDash(strings.Join(short, ","))
}

package operatorcmd

import (
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/provision"
)

// secretName is the name of the Kubernetes Secret that docs/deploy/country/manifests.yaml mounts.
const secretName = "keys"

func newClusterSecretCommand(a *program.Session) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use:   "secret --dir DIR",
		Short: "print the nodes' settings and keys as a Kubernetes Secret",
		Long: `Prints the Kubernetes Secret "keys" for the manifests in the manual's guides/containers.md. Reapply
it after you add or remove a node, renew a certificate, or change a setting. The output contains
unencrypted private keys: keep it out of logs and version control.

The Secret has each node's settings, certificate and key as NAME.yaml, NAME.crt and NAME.key. It
also has the other files in DIR/NAME that the settings refer to, such as the checkpoint key. The
nodes share those files, so all copies must be identical. The CA key and the accreditation key are
neither needed nor printed.`,
		Example:     `  dcann cluster secret --dir country/D | kubectl -n dcann-country apply -f -`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE:        func(*cobra.Command, []string) error { return runSecret(a, dir) },
	}

	c.Flags().StringVar(&dir, "dir", "", "directory created by dcann cluster init")
	cli.RequireFlags(c, "dir")
	return c
}

func runSecret(a *program.Session, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return errtag.Usage(err)
	}
	files, err := provision.KubernetesSecretFiles(provisionEnv(a), dir)
	if err != nil {
		return err
	}

	object := map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": map[string]string{"name": secretName}, "data": files}
	return a.Show(object, func(w io.Writer) { writeSecret(w, files) })
}

func writeSecret(w io.Writer, files map[string][]byte) {
	fmt.Fprintf(w, "apiVersion: v1\nkind: Secret\nmetadata:\n  name: %s\ndata:\n", secretName)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(w, "  %q: %q\n", name, base64.StdEncoding.EncodeToString(files[name]))
	}
}

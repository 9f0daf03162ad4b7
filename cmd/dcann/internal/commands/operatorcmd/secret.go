package operatorcmd

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peer"
)

// secretName is the Secret that docs/deploy/country/manifests.yaml mounts.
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
		Args:        cli.Exactly(),
		Annotations: map[string]string{cli.Effect: cli.Adds},
		RunE:        func(*cobra.Command, []string) error { return runSecret(a, dir) },
	}

	c.Flags().StringVar(&dir, "dir", "", "directory created by dcann cluster init")
	cli.Required(c, "dir")
	return c
}

func runSecret(a *program.Session, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return errtag.Usage(err)
	}
	paths, err := nodeFilesIn(dir)
	if err != nil {
		return err
	}

	s := secret{data: map[string][]byte{}, sources: map[string]string{}}
	for _, path := range paths {
		if err := s.addNode(a, path); err != nil {
			return err
		}
	}

	object := map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": map[string]string{"name": secretName}, "data": s.data}
	return a.Show(object, s.writeYAML)
}

// secret has the content and the path of each file, by the name that the file has in a pod.
type secret struct {
	data    map[string][]byte
	sources map[string]string
}

// addNode adds a node's settings file, and the files that it names.
func (s secret) addNode(a *program.Session, settings string) error {
	c, err := nodeconfig.ReadConfig(settings)
	if err != nil {
		return err
	}
	named, err := nodeconfig.FilesOf(settings)
	if err != nil {
		return err
	}

	identity := peer.Config{Name: c.Name, Cert: c.NodeCert, Key: c.NodeKey, CA: c.NodeCA}
	if _, err := identity.Certificate(); err != nil {
		return errtag.Usagef("%s: %w", settings, err)
	}

	for _, path := range append(named, settings) {
		name := filepath.Base(path)
		switch {
		case path == settings:
			name = c.Name + ".yaml"
		case path == c.NodeCert:
			name = c.Name + ".crt"
		case path == c.NodeKey:
			name = c.Name + ".key"
		case filepath.Dir(path) != filepath.Dir(settings):
			a.Say("WARNING: %s is left out, because it is not beside %s: move it there, or mount it yourself", path, settings)
			continue
		}

		if err := s.add(name, path); err != nil {
			return err
		}
	}
	return nil
}

func (s secret) add(name, path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return errtag.Usagef("cannot read a file that the settings name: %w", err)
	}
	if earlier, found := s.data[name]; found && !bytes.Equal(earlier, content) {
		return errtag.Usagef("%s and %s differ, but the Secret has only one %s: make them equal, or use another name in the settings",
			s.sources[name], path, name)
	}

	s.data[name] = content
	s.sources[name] = path
	return nil
}

func (s secret) writeYAML(w io.Writer) {
	fmt.Fprintf(w, "apiVersion: v1\nkind: Secret\nmetadata:\n  name: %s\ndata:\n", secretName)
	for _, name := range slices.Sorted(maps.Keys(s.data)) {
		fmt.Fprintf(w, "  %q: %q\n", name, base64.StdEncoding.EncodeToString(s.data[name]))
	}
}

package provision

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peer"
)

// KubernetesSecretFiles returns the files of all nodes in a cluster directory, for one Kubernetes Secret. They are keyed by their
// file names in a pod. clusterDir must be absolute.
func KubernetesSecretFiles(deps Dependencies, clusterDir string) (map[string][]byte, error) {
	paths, err := nodeFilesIn(clusterDir)
	if err != nil {
		return nil, err
	}

	s := secret{data: map[string][]byte{}, sources: map[string]string{}}
	for _, path := range paths {
		if err := s.addNode(deps, path); err != nil {
			return nil, err
		}
	}
	return s.data, nil
}

// A secret holds the files of a Kubernetes Secret. It keeps each file's contents and source path under the name that the file has
// in a pod.
type secret struct {
	data    map[string][]byte
	sources map[string]string
}

// addNode adds a node's settings file, and the files that it refers to.
func (s secret) addNode(env Dependencies, settings string) error {
	c, err := env.ReadConfig(settings)
	if err != nil {
		return err
	}
	named, err := env.ReferencedFiles(settings)
	if err != nil {
		return err
	}

	identity := peer.Config{Name: c.Name, Cert: c.NodeCert, Key: c.NodeKey, CA: c.NodeCA}
	if _, err := identity.ReadCertificateSummary(); err != nil {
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
			env.Notify("WARNING: %s is left out, because it is not beside %s: move it there, or mount it yourself", path, settings)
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

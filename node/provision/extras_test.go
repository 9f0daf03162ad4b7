package provision

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/node"
)

func TestAddedNodeInheritsOnlySharedSettings(t *testing.T) {
	dir := t.TempDir()
	values := map[string]string{"min-free": "1GiB", "log-level": "debug", "ca": "ca.pem", "witnesses": "/etc/trust.txt"}
	values["zone"] = "zone,https://zone.example"
	for name := range strings.FieldsSeq(`name data admin http listen ready-file replica tls-cert tls-key dev recovery-window
		node-listen node-address node-cert node-key node-ca node country policy checkpoint-key log-host`) {
		values[name] = "own"
	}
	if err := os.WriteFile(filepath.Join(dir, "ca.pem"), []byte("authorities"), 0o600); err != nil {
		t.Fatal(err)
	}

	x := extras{settings: map[string]string{}, files: map[string][]byte{}}
	config := node.Config{CA: filepath.Join(dir, "ca.pem"), Witnesses: "/etc/trust.txt"}
	config.Zone = []string{filepath.Join(dir, "zone"), "https://zone.example"}
	x.inherit(Dependencies{RawSettings: func(string) (map[string]string, error) { return values, nil }},
		[]member{{file: filepath.Join(dir, nodeFile), config: config}})
	settings, files, err := x.forNode(Node{Name: "n4"}, true)

	want := map[string]string{"min-free": "1GiB", "log-level": "debug", "ca": "other-ca.pem", "witnesses": "/etc/trust.txt"}
	want["zone"] = strings.Join(config.Zone, ",")
	if err != nil || !maps.Equal(settings, want) || string(files["other-ca.pem"]) != "authorities" {
		t.Errorf("got %q and the files %q, %v: want %q and a copy of ca.pem", settings, files, err, want)
	}
}

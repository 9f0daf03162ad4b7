package operatorcmd

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node"
)

func TestAddedNodeInheritsAllButOwnSettings(t *testing.T) {
	dir := t.TempDir()
	text := "min-free: 1GiB\nlog-level: debug\nca: ca.pem\nwitnesses: /etc/trust.txt\n"
	for name := range strings.FieldsSeq(`name data admin http listen ready-file replica tls-cert tls-key dev recovery-window
		node-listen node-address node-cert node-key node-ca node country policy checkpoint-key log-host`) {
		text += name + ": own\n"
	}
	for name, content := range map[string]string{nodeFile: text, "ca.pem": "authorities"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	x := extras{settings: map[string]string{}, files: map[string][]byte{}}
	config := node.Config{CA: filepath.Join(dir, "ca.pem"), Witnesses: "/etc/trust.txt"}
	x.inherit(new(program.Session), []member{{file: filepath.Join(dir, nodeFile), config: config}})
	settings, files, err := x.of(plannedNode{Name: "n4"}, true)

	want := map[string]string{"min-free": "1GiB", "log-level": "debug", "ca": "other-ca.pem", "witnesses": "/etc/trust.txt"}
	if err != nil || !maps.Equal(settings, want) || string(files["other-ca.pem"]) != "authorities" {
		t.Errorf("got %q and the files %q, %v: want %q and a copy of ca.pem", settings, files, err, want)
	}
}

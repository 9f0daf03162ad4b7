package operator

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/cmd/dcann/internal/replay"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/state"
)

// The survivor is at index 50 of term 7, and was restored once.
func TestRecoveryIsComparedWithBackups(t *testing.T) {
	survivor := node.Survivor{Country: "xa", Index: 50, Term: 7,
		Incarnations: state.Incarnations{{Name: [16]byte{1}}, {Name: [16]byte{2}}}}
	lineage := replay.Lineage(survivor.Incarnations)
	names := strings.NewReplacer("PARENT", lineage[0], "OWN", lineage[1], "OTHER", "0123456789ab",
		"EARLIER", "20260101T000000Z", "LATER", "20260103T000000Z")

	for file, refused := range map[string]bool{
		"changes-registry-xa-n2-LATER-OWN-40-50-7.changes":      false,
		"changes-registry-xa-n2-LATER-OWN-40-51-7.changes":      true,
		"changes-registry-xa-n2-LATER-OWN-40-45-8.changes":      true,
		"changes-registry-xb-n2-LATER-OTHER-40-99-9.changes":    false,
		"changes-registry-xa-n2-EARLIER-PARENT-40-99-2.changes": false,
		"changes-registry-xa-n2-EARLIER-OTHER-40-99-9.changes":  false,
		"registry-xa-n2-LATER-OWN-51.backup":                    true,
		"registry-xa-n2-LATER-OTHER-30.backup":                  true,
		"registry-xa-n2-LATER-OWN.stale.backup":                 true,
		"registry-xa-n1-LATER-OWN.stale.backup":                 false,
		"registry-xa-n2-EARLIER-OWN.stale.backup":               false,
	} {
		dir := t.TempDir()
		for _, name := range []string{"registry-xa-n2-20260102T000000Z-OWN-40.backup", file} {
			if err := os.WriteFile(filepath.Join(dir, names.Replace(name)), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}

		err := compareWithBackups(t.Context(), new(cli.Session), process.BackupSettings{Dir: dir}, "n1", survivor)
		if (err != nil) != refused {
			t.Errorf("beside %s: got %v, want a refusal: %t", file, err, refused)
		}
	}
}

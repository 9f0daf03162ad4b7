package operatorcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/restore"
	"github.com/dcann/dcann/node/state"
)

// The surviving node is at Raft index 50, term 7, and was restored once. Each case maps a backup's file name to the advice that
// the error must give, or to "" if the recovery may proceed.
func TestRecoveryIsRefusedIfBackupsAreNewer(t *testing.T) {
	survivor := node.SurvivorInfo{Country: "xa", Index: 50, Term: 7,
		Timelines: state.Timelines{{Name: [16]byte{1}}, {Name: [16]byte{2}}}}
	lineage := restore.TimelineIDs(survivor.Timelines)
	names := strings.NewReplacer("PARENT", lineage[0], "OWN", lineage[1], "OTHER", "0123456789ab",
		"EARLIER", "20260101T000000Z", "LATER", "20260103T000000Z")

	const behind = "Recover a more up-to-date node, or run dcann cluster reset and dcann restore"
	const stale = "dcann restore --rehearse prints the index that the backups reach. If that is above 50, restore them"
	for file, advice := range map[string]string{
		"changes-registry-xa-n2-LATER-OWN-40-50-7.changes":      "",
		"changes-registry-xa-n2-LATER-OWN-40-51-7.changes":      behind,
		"changes-registry-xa-n2-LATER-OWN-40-45-8.changes":      behind,
		"changes-registry-xb-n2-LATER-OTHER-40-99-9.changes":    "",
		"changes-registry-xa-n2-EARLIER-PARENT-40-99-2.changes": "",
		"changes-registry-xa-n2-EARLIER-OTHER-40-99-9.changes":  "",
		"registry-xa-n2-LATER-OWN-51.backup":                    behind,
		"registry-xa-n2-LATER-OTHER-30.backup":                  behind,
		"registry-xa-n2-LATER-OWN.stale.backup":                 stale,
		"registry-xa-n1-LATER-OWN.stale.backup":                 "",
		"registry-xa-n2-EARLIER-OWN.stale.backup":               "",
	} {
		dir := t.TempDir()
		for _, name := range []string{"registry-xa-n2-20260102T000000Z-OWN-40.backup", file} {
			if err := os.WriteFile(filepath.Join(dir, names.Replace(name)), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}

		err := compareWithBackups(t.Context(), new(program.Session), settings.BackupSettings{Dir: dir}, node.Config{Name: "n1"}, survivor)
		if advice == "" && err != nil {
			t.Errorf("beside %s: got %v, want no refusal", file, err)
		}
		if !strings.Contains(fmt.Sprint(err), advice) {
			t.Errorf("beside %s: got %v, want a refusal with the advice %q", file, err, advice)
		}
	}
}

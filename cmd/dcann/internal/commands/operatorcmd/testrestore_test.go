package operatorcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/node/restore"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Anybody who can write to the backup files can append a recent unsigned entry, so --max-age must ignore entries after the last
// checkpoint.
func TestRecoveryPointIsLastCheckpoint(t *testing.T) {
	t.Parallel()
	signed := time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)
	done := restore.Result{RecoveryPoint: wire.Time(registry.MillisOf(signed)), LastWrite: wire.Time(registry.MillisOf(signed.Add(time.Hour)))}

	point := restoredState{KeyChecked: true}.findings(done, false).RecoveryPoints[0]
	if !point.Time.Equal(signed) || !strings.Contains(point.Advice, "without a signed checkpoint") {
		t.Errorf("got %+v: expected %s, and advice that blames no timer", point, signed)
	}
}

package damage

import (
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// However large the vault is, the integrity check's pauses add up to at most a quarter of the time between two checks.
func TestIntegrityCheckPausesAreBounded(t *testing.T) {
	const week = 7 * 24 * time.Hour
	for _, size := range []rows.Usage{{}, {Files: 1e6, Bytes: 1 << 40}, {Files: 1e8}, {Files: 1e9, Bytes: 1 << 50}} {
		pace := paceFor(size, week)

		// The variable "slowest" is the total pause time at the slowest pace, in seconds. paceFor shortens the pauses, and adds
		// workers.
		slowest := float64(size.Files)*checkPause.Seconds() + float64(size.Bytes)/checkRate
		pauses := slowest * pace.pauses / float64(pace.workers)
		if pace.pauses <= 0 || pauses > week.Seconds()/4+1 {
			t.Errorf("%+v: the pace %+v pauses for %.0f s, want up to a quarter of a week", size, pace, pauses)
		}
	}
}

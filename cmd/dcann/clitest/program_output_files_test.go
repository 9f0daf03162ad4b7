package clitest

import (
	"math/rand/v2"
	"testing"
)

// TestOutputFilesSurviveFailures runs each command that writes a file: over the file of an earlier run, and with faults of a
// proxy. Afterwards each old file is as it was, or a whole one has replaced it. This is a sample: the e2e tests have each
// fault at each request, and a full disk.
func TestOutputFilesSurviveFailures(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newWriterFixture(t, t.TempDir())
		random := rand.New(rand.NewPCG(1, 1))
		turn := 0
		for _, row := range writers {
			if row.slow {
				continue
			}
			tr := f.newTrial(row)

			// Each download is cut short once. One random request then meets the next fault of the list.
			for i, request := range tr.requests {
				if download.MatchString(request) {
					tr.withFault(shortened, i)
				}
			}
			if tr.requests != nil {
				tr.withFault(fileFaults[turn%len(fileFaults)], random.IntN(len(tr.requests)))
				turn++
			}
		}
	})
}

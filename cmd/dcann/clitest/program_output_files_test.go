package clitest

import (
	"math/rand/v2"
	"testing"
)

// TestOutputFilesSurviveFailures runs each command that writes a file. It injects proxy faults, and leaves an earlier run's file
// in place. Afterwards each file must be either unchanged or replaced by a complete one. This test only samples the faults. The
// e2e tests inject every fault at every request, and also fill the disk.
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

			// Truncate each download once. Then inject the next fault from fileFaults at one random request.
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

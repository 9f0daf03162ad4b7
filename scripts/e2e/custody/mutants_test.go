//go:build e2e && mutants && linux

package custody

import (
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

// TestSeededBugsAreCaught tests the harness: each mutant must make the run fail, with the expected reason.
func TestSeededBugsAreCaught(t *testing.T) {
	announceSeed(t)
	bucket := storagetest.StartS3(t)
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			r := newRun(t, build(t, overlay(t, m.patch())), bucket)
			switch failed := r.play(m.scenes); {
			case failed == nil:
				t.Fatal(r.report(&failure{"the run has not noticed the mutation", "expected: " + string(m.reason)}))
			case failed.reason != m.reason:
				t.Fatalf("%s\nexpected another failure: %s", r.report(failed), m.reason)
			default:
				t.Logf("the run fails as it must: %v", failed)
			}
		})
	}
}

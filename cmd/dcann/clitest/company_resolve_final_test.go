package clitest

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// Extending the recovery window also affects earlier changes, so a change that was already final can become reversible again.
func TestLongerRecoveryWindowAppliesToEarlierChanges(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		e.do("xa", "update --key ./phone --grant-key ./thief")
		org := e.runLine("org create --rotation ./safe,./phone --sign-key ./next --name Shop --role recipient")
		e.runLine("org update --key ./phone --name Store --yes %s", org)

		// A long-running resolver has cached the organisation's history, and fetches only newer entries. It must still apply the
		// new window.
		address := freeAddress(t)
		startCommand(t, e.env, e.words("resolver --data ./resolver --listen %s --min-free 1MiB", address)...)
		e.runLine("health --retry 1m http://%s", address)
		reader := rogue.Must(client.New("http://"+address, client.Options{}))
		defer reader.Close()

		expectUndoable := func(want bool) {
			t.Helper()
			time.Sleep(70 * time.Second) // virtual time: the node publishes a checkpoint, and cached responses expire
			for _, id := range []string{org, e.id} {
				e.writeFile("bundle", e.runLine("prove %s", id))
				proved := e.runLine("verify ./bundle")
				if strings.Contains(proved, "can undo a change") != want {
					t.Errorf("dcann verify says %s: want a change that can be undone: %t", proved, want)
				}

				record := rogue.Must(reader.Record(t.Context(), registry.ID(id)))
				if (record.FinalAt != 0) != want {
					t.Errorf("the resolver gives the %s the finalAt %d: want one: %t", record.Kind, record.FinalAt, want)
				}
			}
		}
		expectUndoable(false)

		e.runLine("policy next --key ./xa/accreditation.pem --recovery-window 1h --out ./longer.jwt")
		e.runLine("policy submit --config ./xa/n1/node.yaml ./longer.jwt")
		expectUndoable(true)
	})
}

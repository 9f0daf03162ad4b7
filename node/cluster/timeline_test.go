package cluster

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
)

// A timeline identifies one history of the registry's log. Two restores of the same backup put different entries at the same
// positions, so each restore begins a new timeline. A restart or a new leader does not.
func TestRestoreBeginsNewTimeline(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.createPassports("n1", 5)
		f.mustSeal() // seal now, so that no seal is appended between the backup and the call of NextLogPosition
		data := f.backup()
		original := f.waitSettled().st.Timelines()
		position := f.waitSettled().st.NextLogPosition()
		if len(original) != 1 {
			t.Fatalf("a new registry has the timelines %+v, want one", original)
		}

		f.createPassports("n1", 3)

		seen := original
		for range 2 {
			restoredFleet := newFleet(t, 3, newNet(), nil)
			for _, s := range restoredFleet.servers {
				s.onDisk()
				if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
					t.Fatal(err)
				}
				s.start()
			}

			restoredFleet.createPassports("n1", 1)
			restored := restoredFleet.waitSettled().st.Timelines()
			last := restored.Current()
			if len(restored) != 2 || restored[0] != original[0] || last.Position != position || last.Index >= last.StartIndex {
				t.Fatalf("after a restore at position %d: got the timelines %+v, want %+v and a new one at that position",
					position, restored, original)
			}
			if slices.ContainsFunc(seen, func(i state.Timeline) bool { return i.Number == last.Number || i.Name == last.Name }) {
				t.Errorf("got the timeline %+v, want a number and name that are not in %+v", last, seen)
			}

			seen = append(seen[:len(seen):len(seen)], last)

			// Changes of leader and restarts add no timeline.
			name := restoredFleet.leader().cfg.Name
			restoredFleet.server(name).halt()
			restoredFleet.leader(name)
			restoredFleet.server(name).start()
			restoredFleet.makeLeader(name)
			restoredFleet.server(name).halt() // the restore record survives a restart, but must not add another timeline
			restoredFleet.server(name).start()
			restoredFleet.makeLeader(name)
			if again := restoredFleet.waitSettled().st.Timelines(); !slices.Equal(again, restored) {
				t.Errorf("after restarts there are the timelines %+v, want %+v", again, restored)
			}
		}
	})
}

// n1 is recovered. Its last entry conflicts with the entry that the lost majority had at the same position. Readers may already
// have seen the majority's entry, so the recovery must begin a new timeline.
func TestRecoveryBeginsNewTimeline(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		f := startClusterOn(t, 3, network, inMemory, nil)
		f.createPassports("n1", 5)
		f.waitSettled()
		deposed := f.makeLeader("n1")
		f.mustSeal() // seal now, so that n1 appends no seal before it is isolated

		// All nodes' logs agree up to the position "shared". Then n1 is isolated, and appends an entry that only it has.
		f.waitSettled()
		shared := deposed.st.NextLogPosition()
		before := deposed.st.Timelines()
		network.isolate("n1")
		end := deposed.raft.LastIndex()
		_, op := newPassport()
		testkit.Eventually(t, "n1 has an entry of its own", func() bool {
			_ = f.tryWrite("n1", op, time.Second)
			return deposed.raft.LastIndex() > end
		})

		// The majority writes a different entry at that position.
		network.refuse("n1") // refuse connections, so that no node waits for n1
		f.leader("n1")
		f.createPassports("n2", 3)
		majorityEntries, err := f.leader("n1").st.LogEntries(shared, 1)
		if err != nil || len(majorityEntries) != 1 {
			t.Fatalf("the majority's journal: got %+v, %v, want one entry", majorityEntries, err)
		}

		// The majority is lost. n1 is recovered alone and restarted, which must add exactly one timeline.
		for _, s := range f.servers {
			s.halt()
		}
		network.setAdmits(nil)

		n1 := f.server("n1")
		n1.recover()
		f.leader()
		n1.halt()
		n1.start()
		recoveredState := f.leader().st
		all := recoveredState.Timelines()
		if len(all) != len(before)+1 {
			t.Fatalf("got %+v, want one more than %+v", all, before)
		}

		position, _, known := all.SharedHistoryEnd(before.Current().Number)
		if !known || position > shared || position == 0 {
			t.Errorf("histories part at position %d, want %d, or before if less was durable", position, shared)
		}

		recoveredEntries, err := recoveredState.LogEntries(shared, 1)
		if err != nil || len(recoveredEntries) != 1 || recoveredEntries[0].Commitment == majorityEntries[0].Commitment {
			t.Errorf("precondition not met: position %d is %+v, and was %+v", shared, recoveredEntries, majorityEntries)
		}
	})
}

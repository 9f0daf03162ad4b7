package cluster

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/state"
)

// Two restores of one backup put different entries at the same positions. So each restore begins an
// incarnation. A restart or another leader begins none.
func TestARestoreBeginsAnIncarnation(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.fill("n1", 5)
		f.mustSeal() // so that no seal comes between the backup and the look at the journal
		data := f.backup()
		original := f.settled().st.Incarnations()
		position := f.settled().st.NextPosition()
		if len(original) != 1 {
			t.Fatalf("a new registry has the incarnations %+v: expected one", original)
		}
		f.fill("n1", 3)

		seen := original
		for range 2 {
			g := newFleet(t, 3, newNet(), nil)
			for _, s := range g.servers {
				s.onDisk()
				if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
					t.Fatal(err)
				}
				s.start()
			}
			g.fill("n1", 1)
			restored := g.settled().st.Incarnations()
			last := restored.Present()
			if len(restored) != 2 || restored[0] != original[0] || last.Position != position || last.Index >= last.Began {
				t.Fatalf("restored at position %d: %+v, of %+v", position, restored, original)
			}
			if slices.ContainsFunc(seen, func(i state.Incarnation) bool { return i.Number == last.Number || i.Name == last.Name }) {
				t.Errorf("%+v: number and name are those of another incarnation, of %+v", last, seen)
			}
			seen = append(seen[:len(seen):len(seen)], last)

			name := g.leader().cfg.Name
			g.server(name).halt()
			g.leader(name)
			g.server(name).start()
			g.makeLeader(name)
			g.server(name).halt() // it leads again after a restart, and its log still says that it was restored
			g.server(name).start()
			g.makeLeader(name)
			if again := g.settled().st.Incarnations(); !slices.Equal(again, restored) {
				t.Errorf("after restarts there are the incarnations %+v: expected %+v", again, restored)
			}
		}
	})
}

// n1 is recovered, and its log ends with an entry that the lost majority had overruled. Readers were told the
// majority's entry at that position. So the recovery begins an incarnation.
func TestARecoveryBeginsAnIncarnation(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		f := startClusterOn(t, 3, network, inMemory, nil)
		f.fill("n1", 5)
		f.settled()
		deposed := f.makeLeader("n1")
		f.mustSeal() // so that n1 adds no seal before it is alone
		f.settled()
		shared := deposed.st.NextPosition()
		before := deposed.st.Incarnations()
		network.isolate("n1")
		end := deposed.raft.LastIndex()
		_, op := create()
		testkit.Eventually(t, "n1 has an entry of its own", func() bool {
			_ = f.tryWrite("n1", op, time.Second)
			return deposed.raft.LastIndex() > end
		})
		network.refuse("n1") // so that no node waits for n1
		f.leader("n1")
		f.fill("n2", 3)
		told, err := f.leader("n1").st.Journal(shared, 1)
		if err != nil || len(told) != 1 {
			t.Fatal(told, err)
		}
		for _, s := range f.servers {
			s.halt()
		}
		network.setAdmits(nil)

		n1 := f.server("n1")
		n1.recover()
		f.leader()
		n1.halt()
		n1.start()
		now := f.leader().st
		all := now.Incarnations()
		if len(all) != len(before)+1 {
			t.Fatalf("%+v: expected one more than %+v", all, before)
		}
		position, _, known := all.Shared(before.Present().Number)
		if !known || position > shared || position == 0 {
			t.Errorf("histories part at position %d: expected %d, or before if less was durable", position, shared)
		}
		mine, err := now.Journal(shared, 1)
		if err != nil || len(mine) != 1 || mine[0].Commitment == told[0].Commitment {
			t.Errorf("position %d is %+v, and was %+v: the test shows nothing", shared, mine, told)
		}
	})
}

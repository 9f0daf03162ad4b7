package wallet

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// A rotation key can undo the recent operations of weaker keys. From strongest to weakest, the keys are named "safe", "middle"
// and "daily".
func TestStrongerKeyCanUndoRecentOperations(t *testing.T) {
	t.Parallel()
	safe := testkit.Key()
	middle := testkit.Key()
	daily := testkit.Key()
	thief := testkit.Key()
	const historyStart = registry.Millis(1_795_000_000_000)

	// build returns the history of a passport with one update by each signer, and the names of those updates.
	build := func(signers ...jws.PrivateKey) (*registry.Replay, []registry.OpID) {
		history := registry.ReplayPast("xz", registry.DefaultPolicy("xz"))
		now := historyStart
		add := func(d *Draft, key jws.PrivateKey) registry.OpID {
			op, err := d.Sign(key, now.Time())
			if err == nil {
				_, err = history.Apply(op, now)
			}
			if err != nil {
				t.Fatal(err)
			}
			now++
			return op.Name
		}

		add(Create("xz", rogue.PassportWithKeys(safe, middle, daily)), safe)
		var ops []registry.OpID
		for _, s := range signers {
			d := Update(history)
			d.Record = rogue.PassportWithKeys(safe, middle, daily, thief)
			ops = append(ops, add(d, s))
		}
		return history, ops
	}

	soon := historyStart.Add(time.Hour)
	for _, tt := range []struct {
		name    string
		signers []jws.PrivateKey
		by      jws.PrivateKey
		now     registry.Millis
		last    int // how many of the latest operations can be undone
	}{
		{name: "the only one", signers: []jws.PrivateKey{daily}, by: safe, now: soon, last: 1},
		{name: "several", signers: []jws.PrivateKey{daily, daily}, by: safe, now: soon, last: 2},
		{name: "only what comes after one's own", signers: []jws.PrivateKey{middle, daily}, by: middle, now: soon, last: 1},
		{name: "too weak", signers: []jws.PrivateKey{middle}, by: daily, now: soon, last: 0},
		{name: "a stranger", signers: []jws.PrivateKey{daily}, by: testkit.Key(), now: soon, last: 0},
		// The recovery window is 72 hours.
		{name: "too late", signers: []jws.PrivateKey{daily}, by: safe, now: historyStart.Add(73 * time.Hour), last: 0},
		{name: "nothing happened", by: safe, now: soon, last: 0},
	} {
		history, ops := build(tt.signers...)
		undoable, err := Undoable(history, tt.by, tt.now.Time())
		if err != nil || len(undoable) != tt.last {
			t.Fatalf("%s: %v, %v: expected %d operations", tt.name, undoable, err, tt.last)
		}
		for i, want := range ops[len(ops)-tt.last:] {
			d := rogue.Must(Recover(history, undoable[i].Op))
			if d.Undo != want || d.Seq != uint64(len(ops)+1) || d.Prev != history.Lineage().Head {
				t.Errorf("%s: got undo %s, seq %d, prev %s: expected %s, %d, %s",
					tt.name, d.Undo, d.Seq, d.Prev, want, len(ops)+1, history.Lineage().Head)
			}
		}
	}
}

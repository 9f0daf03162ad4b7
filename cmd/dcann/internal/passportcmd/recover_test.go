package passportcmd

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder/inventory"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

func passportOf(keys ...jws.PrivateKey) *registry.Record {
	r := &registry.Record{Kind: registry.Passport, Strands: registry.PadStrands(nil)}
	for _, k := range keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}

func TestRecovery(t *testing.T) {
	t.Parallel()
	safe, middle, daily, thief := testkit.Key(), testkit.Key(), testkit.Key(), testkit.Key()
	const historyStart = registry.Millis(1_795_000_000_000)
	build := func(signers ...jws.PrivateKey) (*registry.Replay, []registry.OpID) {
		history := registry.ReplayPast("xz", registry.DefaultPolicy("xz"))
		now := historyStart
		add := func(d *wallet.Draft, key jws.PrivateKey) registry.OpID {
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
		add(wallet.Create("xz", passportOf(safe, middle, daily)), safe)
		var ops []registry.OpID
		for _, s := range signers {
			d := wallet.Update(history)
			d.Record = passportOf(safe, middle, daily, thief)
			ops = append(ops, add(d, s))
		}
		return history, ops
	}
	soon := historyStart.Add(time.Hour)
	for _, tt := range []struct {
		name    string
		signers []jws.PrivateKey
		by      jws.PrivateKey
		undo    int // index of the operation to name; -1: none
		now     registry.Millis
		want    int           // index of the undone operation
		kind    registry.Kind // of the refusal; "usage" if the user must choose
	}{
		{"the only one", []jws.PrivateKey{daily}, safe, -1, soon, 0, ""},
		{"one of several, chosen", []jws.PrivateKey{daily, daily}, safe, 1, soon, 1, ""},
		{"one of several, not chosen", []jws.PrivateKey{daily, daily}, safe, -1, soon, 0, "usage"},
		{"only what comes after one's own", []jws.PrivateKey{middle, daily}, middle, -1, soon, 1, ""},
		{"too weak", []jws.PrivateKey{middle}, daily, -1, soon, 0, registry.Forbidden},
		{"a stranger", []jws.PrivateKey{daily}, testkit.Key(), -1, soon, 0, registry.Forbidden},
		{"too late", []jws.PrivateKey{daily}, safe, -1, historyStart.Add(73 * time.Hour), 0, registry.Forbidden},
		{"nothing happened", nil, safe, -1, soon, 0, registry.Forbidden},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			history, ops := build(tt.signers...)
			var undo registry.OpID
			var err error
			if tt.undo >= 0 {
				undo = ops[tt.undo]
			} else {
				inv, _ := inventory.New(history, "")
				able, _ := wallet.Undoable(history, tt.by, tt.now.Time())
				undo, err = onlyUndoable(inv, able)
			}
			var d *wallet.Draft
			if err == nil {
				d, err = wallet.Recover(history, undo)
			}
			switch {
			case tt.kind == "usage":
				if cli.ExitCode(err) != cli.ExitUsage || !strings.Contains(err.Error(), string(ops[0])) || !strings.Contains(err.Error(), string(ops[1])) {
					t.Errorf("got %v: expected the choice to be listed", err)
				}
			case tt.kind != "":
				if !errors.Is(err, tt.kind) {
					t.Errorf("got %v: expected %s", err, tt.kind)
				}
			case err != nil:
				t.Fatal(err)
			case d.Undo != ops[tt.want] || d.Seq != uint64(len(ops)+1) || d.Prev != history.Lineage().Head:
				t.Errorf("got undo %s, seq %d, prev %s", d.Undo, d.Seq, d.Prev)
			}
		})
	}
}

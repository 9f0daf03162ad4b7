package rollback

import (
	"io"
	"testing"

	"github.com/dcann/dcann/registry/proof"
)

func TestAtLeastOneWitnessMustRespond(t *testing.T) {
	for name, c := range map[string]struct {
		sizes                [2]int64
		errs                 [2]error
		withQuorum, noQuorum bool
	}{
		"one checkpoint":              {[2]int64{5, 0}, [2]error{nil, io.EOF}, true, true},
		"all have none":               {[2]int64{}, [2]error{}, true, true},
		"one has none, and one fails": {[2]int64{}, [2]error{nil, io.EOF}, true, false},
		"all fail":                    {[2]int64{}, [2]error{io.EOF, io.EOF}, false, false},
	} {
		seen := []proof.Checkpoint{{Size: c.sizes[0]}, {Size: c.sizes[1]}}
		for needsCosignatures, want := range map[bool]bool{true: c.withQuorum, false: c.noQuorum} {
			if got := EnoughWitnessesResponded(seen, c.errs[:], needsCosignatures); got != want {
				t.Errorf("%s, cosignatures needed %t: got %t, want %t", name, needsCosignatures, got, want)
			}
		}
	}
}

func TestOlderLogCannotReplaceTrustedNewerLog(t *testing.T) {
	current := CurrentLog{"second", 2, "first"}
	for name, c := range map[string]struct {
		proved       proof.Checkpoint
		stillTrusted bool
		want         CurrentLog
		ok           bool
	}{
		"the same log":           {proof.Checkpoint{Origin: "second", Epoch: 2}, true, current, true},
		"a restore":              {proof.Checkpoint{Origin: "third", Epoch: 3}, true, CurrentLog{"third", 3, "second"}, true},
		"a replaced log":         {proof.Checkpoint{Origin: "first", Epoch: 1}, true, current, false},
		"an untrusted successor": {proof.Checkpoint{Origin: "first", Epoch: 1}, false, CurrentLog{"first", 1, "second"}, true},
	} {
		if got, ok := current.AdvanceToCheckpoint(c.proved, c.stillTrusted); got != c.want || ok != c.ok {
			t.Errorf("%s: got %+v, %t, want %+v, %t", name, got, ok, c.want, c.ok)
		}
	}
}

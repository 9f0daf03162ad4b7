package publish

import "testing"

// interruptingWriter lets a test change the state during PublishAndProposeSeal, at the point where the backfill checks disk
// space.
type interruptingWriter struct {
	CommandProposer
	interrupt func()
}

func (w interruptingWriter) CheckSpace() error {
	w.interrupt()
	return nil
}

func TestSealerDoesNotSleepWhenFirstSealIsDue(t *testing.T) {
	n := newEmptyNode(t)
	n.raiseClusterVersion()
	sealer := &Sealer{Life: n.Life, State: n.State, Writer: interruptingWriter{interrupt: func() { n.installPolicy() }}}

	pause, wakeOnGrowth := sealer.PublishAndProposeSeal(t.Context())
	if _, sealsEnabled := n.State.NextSealTime(); !sealsEnabled {
		t.Fatal("the first policy was not applied during the step")
	}
	if pause > 0 && !wakeOnGrowth {
		t.Errorf("the sealer sleeps for %v although the first seal is due", pause)
	}
}

// New log entries do not wake the backfill early. Each finished backfill flushes the state, which is too costly to do after every
// write.
func TestNewEntriesDoNotWakeMerkleTreeBackfill(t *testing.T) {
	n := newEmptyNode(t)
	n.installPolicy()
	n.createPassport()
	_, err := n.State.BackfillMerkleTrees()
	noError(t, err)
	sealer := &Sealer{Life: n.Life, State: n.State, Writer: interruptingWriter{interrupt: func() {}}}

	pause, wakeOnGrowth := sealer.PublishAndProposeSeal(t.Context())
	if pause != idleInterval || wakeOnGrowth {
		t.Errorf("Step = %v, %t, want %v, false", pause, wakeOnGrowth, idleInterval)
	}
}

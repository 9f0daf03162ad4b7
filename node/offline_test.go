package node

import (
	"errors"
	"testing"
)

func TestRecoveryChangesNothingIfPrecheckFails(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	status := n.current.Load().cluster.Status()
	n.stop()
	n.wait(t)
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	var seen SurvivorInfo
	refusal := errors.New("the backups reach further")
	refuse := func(s SurvivorInfo) error {
		seen = s
		return refusal
	}
	if _, err := Recover(t.Context(), n.config, RecoverOptions{Force: true, Check: refuse}); !errors.Is(err, refusal) {
		t.Fatalf("got %v, want the error of the check", err)
	}
	if seen.Index < status.LastLogIndex || seen.Term != status.Term || seen.Country != DefaultDevCountry || len(seen.Timelines) != 1 {
		t.Errorf("the check got %+v, want at least index %d, term %d, the country and one timeline",
			seen, status.LastLogIndex, status.Term)
	}

	done, err := Recover(t.Context(), n.config, RecoverOptions{})
	if err != nil || done.LastIndex != seen.Index {
		t.Errorf("after the refusal, the log ends at %d (%v), want %d", done.LastIndex, err, seen.Index)
	}
}

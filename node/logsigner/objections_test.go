package logsigner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// An objection is a witness's claim that it has seen another history of the log. The operator can overrule an objection only if
// the witness has given no proof. Each step reopens the file, as after a restart.
func TestWitnessObjectionsSurviveRestartUntilOverruled(t *testing.T) {
	t.Parallel()
	n := &Signer{GuardPath: filepath.Join(t.TempDir(), "guard")}
	claim := Objection{Origin: "log", Witness: "w", Key: "key", Size: 9}
	proved := claim
	proved.Proved = true

	for _, step := range []struct {
		name       string
		do         func(*ObjectionStore) error
		wantErr    error
		wantActive int
	}{
		{"nothing to overrule", func(s *ObjectionStore) error { return s.Overrule("log", "w") }, registry.NotFound, 0},
		{"a claim", func(s *ObjectionStore) error { return s.Add(claim, claim) }, nil, 1},
		{"another log is overruled", func(s *ObjectionStore) error { return s.Overrule("other", "w") }, registry.NotFound, 1},
		{"overruled", func(s *ObjectionStore) error { return s.Overrule("log", "w") }, nil, 0},
		{"the claim again", func(s *ObjectionStore) error { return s.Add(claim) }, nil, 0},
		{"a proof", func(s *ObjectionStore) error { return s.Add(proved) }, nil, 1},
		{"a proof stays", func(s *ObjectionStore) error { return s.Overrule("log", "w") }, registry.Conflict, 1},
	} {
		err := step.do(n.OpenObjectionStore())
		s := n.OpenObjectionStore()
		if !errors.Is(err, step.wantErr) || len(s.BlockingObjections("log")) != step.wantActive || len(s.BlockingObjections("other")) > 0 {
			t.Errorf("%s: got %v and the objections %v, want %v and %d, none of them for another log",
				step.name, err, s.BlockingObjections("log"), step.wantErr, step.wantActive)
		}
	}
}

// An objections file that is truncated, or has a newer format, causes an error and is not overwritten.
func TestUnreadableObjectionsFileIsNotOverwritten(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{`{"v":1,"obj`: "cannot be read", `{"v":2}`: "newer release"} {
		n := &Signer{GuardPath: filepath.Join(t.TempDir(), "guard")}
		path := n.OpenObjectionStore().path
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		err := n.OpenObjectionStore().Add(Objection{Origin: "log"})
		if after, _ := os.ReadFile(path); err == nil || !strings.Contains(err.Error(), want) || string(after) != text {
			t.Errorf("file %s: got %v and the content %s, want an error with %q and no change", text, err, after, want)
		}
	}
}

// Given two versions of the same objection, merge keeps the later one, whatever the order of the arguments.
func TestMergingWitnessObjectionsKeepsLatestState(t *testing.T) {
	t.Parallel()
	// These are successive versions of one objection, from the earliest to the latest.
	steps := []Objection{{}, {Overruled: true}, {Overruled: true, Ended: true}, {Generation: 1}, {Generation: 1, Overruled: true}}
	for i, a := range steps {
		for j, b := range steps {
			if got := merge(nil, a, b); len(got) != 1 || got[0] != steps[max(i, j)] {
				t.Errorf("merge of the states %d and %d = %#v, want only the later one", i, j, got)
			}
		}
	}
}

// The guard file records the last checkpoint that was signed. Its optional second line has a format version.
func TestSignerRejectsGuardFileFromNewerRelease(t *testing.T) {
	t.Parallel()
	c := proof.Checkpoint{Origin: "registry.example/xa", Epoch: 1, Size: 5, Root: merkle.Hash{5}}
	first := fmt.Sprintf(guardFormat, c.Epoch, c.Size, c.Root)

	// The expected values are the timeline number, the size and the Raft configuration index. An unknown version yields nil.
	for second, want := range map[string]*SignedCheckpointInfo{"": {1, 5, 0}, "version 1 members 9\n": {1, 5, 9}, "version 2 other\n": nil} {
		n := &Signer{Key: testkit.Key(), GuardPath: filepath.Join(t.TempDir(), "guard")}
		if err := os.WriteFile(n.GuardPath, []byte(first+second), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := n.LastSignedCheckpoint(); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %v, want %v", second, got, want)
		}
		_, err := n.SignCheckpoint(c, fakeLog{5: c.Root})
		if message := fmt.Sprint(err); strings.Contains(message, "newer release") != (want == nil) || strings.Contains(message, "empty") {
			t.Errorf("second line %q: Sign returned %v, want a newer release named only for version 2, and no advice to empty anything", second, err)
		}
	}
}

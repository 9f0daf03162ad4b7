package logsigner

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	formats "github.com/transparency-dev/formats/log"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// fakeLog is a StoredLog that maps each size to its root hash.
type fakeLog map[int64]merkle.Hash

func (r fakeLog) CheckRoot(size int64, root merkle.Hash) error {
	if r[size] != root {
		return proof.ErrOtherRoot
	}
	return nil
}

func (fakeLog) ProveConsistency(int64, proof.Checkpoint) ([]merkle.Hash, error) {
	return nil, errors.ErrUnsupported
}

type countingSigner struct {
	jws.Signer
	signatures int
}

func (c *countingSigner) Sign(text []byte) ([]byte, error) {
	c.signatures++
	return c.Signer.Sign(text)
}

// The signer signs a checkpoint only if it extends the last signed one, or belongs to a later timeline. In each case, the last
// signed checkpoint has size 5 in timeline 7 of the honest log.
func TestSignerRejectsInconsistentCheckpoint(t *testing.T) {
	t.Parallel()
	const origin = "registry.example/xa"
	honest := fakeLog{4: {4}, 5: {5}, 6: {6}}
	forked := fakeLog{5: {15}, 6: {16}}

	for name, tc := range map[string]struct {
		timeline uint64
		size     int64
		root     byte
		log      fakeLog
		damage   func(guard string) error
		refusal  string
	}{
		"longer":             {timeline: 7, size: 6, root: 6, log: honest},
		"the same again":     {timeline: 7, size: 5, root: 5, log: honest},
		"a new log":          {timeline: 8, size: 4, root: 4, log: honest},
		"shorter":            {timeline: 7, size: 4, root: 4, log: honest, refusal: "shorter now. Empty this node"},
		"another root":       {timeline: 7, size: 5, root: 15, log: forked, refusal: "entries differ"},
		"a longer fork":      {timeline: 7, size: 6, root: 16, log: forked, refusal: "entries differ"},
		"an earlier log":     {timeline: 6, size: 6, root: 6, log: honest, refusal: "newer log, of timeline 7"},
		"not what is stored": {timeline: 7, size: 6, root: 16, log: honest, refusal: "another root"},
		"a damaged guard": {
			timeline: 7,
			size:     6, root: 6, log: honest, damage: func(g string) error { return os.Truncate(g, 30) },
			refusal: "cannot be read",
		},
		"no disk": {
			timeline: 7,
			size:     6, root: 6, log: honest, damage: func(g string) error { return os.RemoveAll(filepath.Dir(g)) },
			refusal: "before signing",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			private := testkit.Key()
			key := &countingSigner{Signer: private}
			guard := filepath.Join(t.TempDir(), "guard")
			last := proof.Checkpoint{Origin: origin, Epoch: 7, Size: 5, Root: honest[5]}
			_, err := (&Signer{Key: private, GuardPath: guard}).SignCheckpoint(last, honest)
			if err == nil && tc.damage != nil {
				err = tc.damage(guard)
			}
			if err != nil {
				t.Fatal(err)
			}

			next := proof.Checkpoint{Origin: origin, Epoch: tc.timeline, Size: tc.size, Root: merkle.Hash{tc.root}}
			signed, err := (&Signer{Key: key, GuardPath: guard}).SignCheckpoint(next, tc.log)
			if tc.refusal != "" {
				if err == nil || !strings.Contains(err.Error(), tc.refusal) || key.signatures > 0 {
					t.Fatalf("%d signatures, %v, want none, and %q", key.signatures, err, tc.refusal)
				}
				return
			}

			// The signed checkpoint must verify with an independent parser.
			text, _ := proof.VerifierKey(origin, key.Public())
			verifier, _ := note.NewVerifier(text)
			c, _, _, parseErr := formats.ParseCheckpoint([]byte(signed), origin, verifier)
			if parseErr != nil || int64(c.Size) != tc.size {
				t.Errorf("Sign returned %q, %v (parse error %v), want a checkpoint of size %d", signed, err, parseErr, tc.size)
			}
		})
	}
}

// starvedLog fails with EMFILE when it reads the root at size 5.
type starvedLog struct{ fakeLog }

func (l starvedLog) CheckRoot(size int64, root merkle.Hash) error {
	if size == 5 {
		return syscall.EMFILE
	}
	return l.fakeLog.CheckRoot(size, root)
}

func TestSignerDoesNotBlameNodeDataForOpenFileLimit(t *testing.T) {
	log := fakeLog{5: {5}, 6: {6}}
	n := &Signer{Key: testkit.Key(), GuardPath: filepath.Join(t.TempDir(), "guard")}
	sign := func(size int64, in StoredLog) error {
		_, err := n.SignCheckpoint(proof.Checkpoint{Origin: "registry.example/xa", Size: size, Root: log[size]}, in)
		return err
	}
	if err := sign(5, log); err != nil {
		t.Fatal(err)
	}

	testkit.ExpectOpenFileLimitError(t, func() error { return sign(6, log) })
	testkit.ExpectOpenFileLimitError(t, func() error { return n.OpenObjectionStore().Add() })
	if err := sign(6, starvedLog{log}); err == nil || strings.Contains(err.Error(), "reset") || strings.Contains(err.Error(), "differ") {
		t.Errorf("with an unreadable log: got %v, want only the cause", err)
	}
	if err := sign(6, log); err != nil {
		t.Errorf("after the fault: %v", err)
	}
}

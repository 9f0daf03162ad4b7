package notary

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	formats "github.com/transparency-dev/formats/log"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// fakeLog is a log that has these roots, by size.
type fakeLog map[int64]merkle.Hash

func (r fakeLog) Holds(size int64, root merkle.Hash) error {
	if r[size] != root {
		return proof.ErrOtherRoot
	}
	return nil
}

func (fakeLog) Growth(int64, proof.Checkpoint) ([]merkle.Hash, error) {
	return nil, errors.ErrUnsupported
}

// countingSigner is a key that counts its signatures.
type countingSigner struct {
	jws.Signer
	signatures int
}

func (c *countingSigner) Sign(text []byte) ([]byte, error) {
	c.signatures++
	return c.Signer.Sign(text)
}

func TestSignRequiresExtensionOfLastCheckpoint(t *testing.T) {
	t.Parallel()
	const origin = "registry.example/xa"
	honest, forked := fakeLog{4: {4}, 5: {5}, 6: {6}}, fakeLog{5: {15}, 6: {16}}
	for name, tc := range map[string]struct {
		epoch   uint64
		size    int64
		root    byte
		log     fakeLog
		damage  func(guard string) error
		refusal string
	}{
		"longer":             {7, 6, 6, honest, nil, ""},
		"the same again":     {7, 5, 5, honest, nil, ""},
		"a new log":          {8, 4, 4, honest, nil, ""},
		"shorter":            {7, 4, 4, honest, nil, "shorter now"},
		"another root":       {7, 5, 15, forked, nil, "entries differ"},
		"a longer fork":      {7, 6, 16, forked, nil, "entries differ"},
		"an earlier log":     {6, 6, 6, honest, nil, "newer log, of restore epoch 7"},
		"not what is stored": {7, 6, 16, honest, nil, "another root"},
		"a damaged guard":    {7, 6, 6, honest, func(g string) error { return os.Truncate(g, 30) }, "cannot be read"},
		"no disk":            {7, 6, 6, honest, func(g string) error { return os.RemoveAll(filepath.Dir(g)) }, "before signing"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			private := testkit.Key()
			key, guard := &countingSigner{Signer: private}, filepath.Join(t.TempDir(), "guard")
			_, err := (&Notary{Key: private, Guard: guard}).Sign(proof.Checkpoint{Origin: origin, Epoch: 7, Size: 5, Root: honest[5]}, honest)
			if err == nil && tc.damage != nil {
				err = tc.damage(guard)
			}
			if err != nil {
				t.Fatal(err)
			}
			signed, err := (&Notary{Key: key, Guard: guard}).Sign(proof.Checkpoint{Origin: origin, Epoch: tc.epoch, Size: tc.size, Root: merkle.Hash{tc.root}}, tc.log)
			if tc.refusal != "" {
				if err == nil || !strings.Contains(err.Error(), tc.refusal) || key.signatures > 0 {
					t.Fatalf("%d signatures, %v: expected none, and %q", key.signatures, err, tc.refusal)
				}
				return
			}
			text, _ := VerifierKey(origin, key.Public())
			verifier, _ := note.NewVerifier(text)
			if c, _, _, parseErr := formats.ParseCheckpoint([]byte(signed), origin, verifier); parseErr != nil || int64(c.Size) != tc.size {
				t.Errorf("%q: %v, %v", signed, err, parseErr)
			}
		})
	}
}

package clitest

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// errorOfParse returns only the error of a parser's two results.
func errorOfParse[T any](_ T, err error) error { return err }

// Input with a higher version must be reported as coming from a newer release. Malformed input must not.
func TestParsersDistinguishNewerFormatFromDamage(t *testing.T) {
	key := testkit.Key()
	for name, read := range map[string]func(text string) error{
		"bundle": func(text string) error { return errorOfParse(proof.ParseBundle([]byte(text))) },
		"zone":   func(text string) error { return errorOfParse(federation.ParseCountries([]byte(text))) },
		"proposal": func(text string) error {
			return errorOfParse(board.ParseProposal([]byte(`{"countries":` + text + `}`)))
		},
		"policy": func(text string) error {
			signed, err := jws.Sign(key, string(key.Public().Multikey()), registry.TypPolicy, []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return errorOfParse(registry.ParseSignedPolicy([]byte(signed.Compact())))
		},
	} {
		// Input with version 2 is reported as newer, even if an unknown member precedes the version. Input with version 1 and an
		// unknown member is malformed. So is input whose version is a quoted string.
		for text, newer := range map[string]bool{`{"v":2}`: true, `{"more":[1],"v":2}`: true, `{"v":1,"more":1}`: false, `{"v":"2"}`: false} {
			expectNewer(t, name+" "+text, read(text), newer)
		}
	}

	// The first byte of a leaf of the Merkle log is its version.
	for version, newer := range map[byte]bool{2: true, 0: false} {
		expectNewer(t, "leaf", errorOfParse(merkle.ParseLeaf(append([]byte{version}, make([]byte, merkle.LeafSize-1)...))), newer)
	}

	// The backup function verifies a minimal archive. The archive has only the magic line, a header, and the header's length and
	// checksum.
	backup := func(magic, header string) error {
		sum := sha256.Sum256([]byte(header))
		b := append(binary.BigEndian.AppendUint32([]byte(magic), uint32(len(header))), header...)
		return errorOfParse(archive.Verify(bytes.NewReader(append(b, sum[:]...))))
	}

	expectNewer(t, "backup 2", backup("dcann archive 2\n", "{}"), true)
	expectNewer(t, "backup 10", backup("dcann archive 10\n", "{}"), true)
	expectNewer(t, "backup with a new member", backup("dcann archive 1\n", `{"more":1}`), true)
	expectNewer(t, "no backup", backup("dcann archive x\n", "{}"), false)
}

// expectNewer requires err to be non-nil. If newer is set, err must blame a newer release rather than damaged input. Otherwise it
// must not mention a newer release.
func expectNewer(t *testing.T, name string, err error, newer bool) {
	t.Helper()
	if err == nil {
		t.Errorf("%s is accepted: expected a refusal", name)
		return
	}

	blamesRelease := strings.Contains(err.Error(), "newer release")
	blamesDamage := strings.Contains(err.Error(), "damaged")
	if blamesRelease != newer || newer && blamesDamage {
		t.Errorf("%s: %v: expected a refusal that names a newer release: %t", name, err, newer)
	}
}

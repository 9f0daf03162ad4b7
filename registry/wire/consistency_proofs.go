package wire

import (
	"fmt"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// A response with a bundle can include a consistency proof, so that the client need not fetch tiles. The client requests the
// proof in one header, and receives it in another.
const (
	// HeaderKnownSize, in a request for bundles, is the size of the largest checkpoint that the client has verified.
	HeaderKnownSize = "Dcann-Known-Size"

	// HeaderGrowth, in the response, is the ConsistencyProof from the size in HeaderKnownSize to the bundle's checkpoint. It is
	// sent only if that checkpoint is larger.
	HeaderGrowth = "Dcann-Growth"
)

// ConsistencyProof shows that the log with this size and root extends a smaller log (RFC 6962). It does not prove who signed
// either log's checkpoint.
type ConsistencyProof struct {
	Size int64
	Root merkle.Hash
	From proof.Prefix
}

// String returns the value of HeaderGrowth: the old size, the new size, the old root, the new root and the hashes of the
// proof, with spaces between them. Hashes are in base64.
func (cp ConsistencyProof) String() string {
	text := fmt.Appendf(nil, "%d %d %s %s", cp.From.Size, cp.Size, cp.From.Root, cp.Root)
	for _, hash := range cp.From.ConsistencyProof {
		text = fmt.Appendf(text, " %s", hash)
	}
	return string(text)
}

var errConsistencyProof = registry.Errorf(registry.Unverifiable, "the header %s is not a valid consistency proof", HeaderGrowth)

// ParseConsistencyProof reads the value of HeaderGrowth, and verifies the proof. The error's kind is Unverifiable.
func ParseConsistencyProof(text string) (ConsistencyProof, error) {
	var cp ConsistencyProof
	words := strings.Fields(text)
	if _, err := fmt.Sscanf(text, "%d %d", &cp.From.Size, &cp.Size); err != nil || len(words) < 4 {
		return ConsistencyProof{}, errConsistencyProof
	}

	var hashes []merkle.Hash
	for _, word := range words[2:] {
		hash, err := tlog.ParseHash(word)
		if err != nil {
			return ConsistencyProof{}, errConsistencyProof
		}
		hashes = append(hashes, hash)
	}
	cp.From.Root = hashes[0]
	cp.Root = hashes[1]
	cp.From.ConsistencyProof = hashes[2:]

	if merkle.CheckConsistency(cp.From.ConsistencyProof, cp.Size, cp.Root, cp.From.Size, cp.From.Root) != nil {
		return ConsistencyProof{}, errConsistencyProof
	}
	return cp, nil
}

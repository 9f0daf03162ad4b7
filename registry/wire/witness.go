package wire

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// The HTTP interface of a witness (C2SP tlog-witness).
const (
	PathAddCheckpoint = "/add-checkpoint"
	TypeLogSize       = "text/x.tlog.size" // media type of the response with status 409

	maxProofHashes   = 63                         // hashes in a consistency proof
	MaxAddCheckpoint = proof.MaxCheckpoint + 4096 // in bytes
)

// OriginHash returns a log's name in a witness's URLs: the SHA-256 of its origin, in hexadecimal.
func OriginHash(logOrigin string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(logOrigin))) }

// AddCheckpoint asks a witness for a cosignature.
type AddCheckpoint struct {
	Old              int64         // the size that the witness last cosigned; 0 for none
	ConsistencyProof []merkle.Hash // proves that the checkpoint extends the log of size Old
	Checkpoint       string        // signed note
}

// Bytes returns the body of the request.
func (a AddCheckpoint) Bytes() []byte {
	b := fmt.Appendf(nil, "old %d\n", a.Old)
	for _, h := range a.ConsistencyProof {
		b = fmt.Appendln(b, h)
	}
	return append(append(b, '\n'), a.Checkpoint...)
}

// ParseAddCheckpoint parses a request body. It does not validate the checkpoint. The error's kind is Invalid.
func ParseAddCheckpoint(requestBody []byte) (a AddCheckpoint, err error) {
	head, checkpoint, _ := strings.Cut(string(requestBody), "\n\n")
	lines := strings.SplitN(head, "\n", 1+maxProofHashes)
	a.Old, _ = strconv.ParseInt(strings.TrimPrefix(lines[0], "old "), 10, 64)
	for _, line := range lines[1:] {
		h, _ := tlog.ParseHash(line)
		a.ConsistencyProof = append(a.ConsistencyProof, h)
	}

	// The format is canonical, so re-encoding the result and comparing it with the body detects every parse error above.
	a.Checkpoint = checkpoint
	if a.Old < 0 || !bytes.Equal(a.Bytes(), requestBody) {
		return AddCheckpoint{}, registry.Errorf(registry.Invalid,
			`expected the line "old SIZE", at most %d lines with a hash in base64, an empty line, and a checkpoint`, maxProofHashes)
	}
	return a, nil
}

// WitnessSize is the error from a witness whose last cosigned size differs from AddCheckpoint.Old. Its value is the last cosigned
// size.
type WitnessSize int64

func (s WitnessSize) Error() string { return fmt.Sprintf("it has cosigned size %d", int64(s)) }

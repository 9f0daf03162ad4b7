package proof

import (
	"cmp"
	"crypto/sha256"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/transparency-dev/formats/log"
	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// MaxCheckpoint is the maximum size of a checkpoint with all its signatures, in bytes.
const MaxCheckpoint = 128 << 10

// Log describes one log that a trust file lists.
type Log struct {
	Origin  string
	Country registry.Country // empty if the log does not belong to a registry
	Keys    []string         // note verifier keys
	URLs    []string         // where the log is served; optional
}

// Logs returns the logs in the order of the file.
func (t *Trust) Logs() []Log {
	logs := make([]Log, len(t.origins))
	for i, name := range t.origins {
		logs[i] = Log{name, t.logs[name].country, slices.Clone(t.logs[name].keys), slices.Clone(t.logs[name].urls)}
	}
	return logs
}

// LogKeys returns the note verifier keys of all logs, including the former ones.
func (t *Trust) LogKeys() (keys []string) {
	for _, log := range cmp.Or(t.ever, t).Logs() {
		keys = append(keys, log.Keys...)
	}
	return keys
}

// Sum returns the SHA-256 of the trust file. Results verified under one trust file may be invalid under another.
func (t *Trust) Sum() [sha256.Size]byte { return t.sum }

// KeysSum is like Sum, but ignores comments, white space, URLs and line order.
func (t *Trust) KeysSum() [sha256.Size]byte { return t.keysSum }

func sumOfKeys(text string) [sha256.Size]byte {
	var lines []string
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
			continue
		case words[0] == "log":
			words = words[:min(len(words), 2)]
		case words[0] == "witness":
			words = words[:min(len(words), 3)]
		case words[0][0] == '#' && words[0] != successorWord && words[0] != formerLogWord:
			continue
		}
		lines = append(lines, strings.Join(words, " "))
	}

	slices.Sort(lines)
	return sha256.Sum256([]byte(strings.Join(lines, "\n")))
}

// Names reports whether the trust file lists a log with this origin.
func (t *Trust) Names(logOrigin string) bool { return t.logs[logOrigin] != nil }

// Open verifies that a log in the trust file signed a checkpoint. It ignores other signatures, and omits them from the result's
// Note. Unlike Verify, it accepts everything that C2SP tlog-checkpoint allows, including size 0 and extension lines. The result's
// Epoch is the timeline number in the origin, or 0.
//
// The error's kind is NotFound for an unknown origin, Forbidden for a missing or bad signature, and Invalid for a malformed
// checkpoint.
func (t *Trust) Open(signedCheckpoint string) (Checkpoint, error) {
	name, _, _ := strings.Cut(signedCheckpoint, "\n")
	var c log.Checkpoint
	_, err := c.Unmarshal([]byte(signedCheckpoint))
	inRange := len(signedCheckpoint) <= MaxCheckpoint && len(c.Hash) == len(merkle.Hash{}) && c.Size <= math.MaxInt64
	if err != nil || !inRange || !strings.HasPrefix(signedCheckpoint, string(c.Marshal())) {
		return Checkpoint{}, bad("expected a checkpoint: origin, size and root on a line each, an empty line, and signatures")
	}

	if !t.Names(name) {
		return Checkpoint{}, registry.Errorf(registry.NotFound,
			"the checkpoint is from the log %.80q, which the trust file does not name", name)
	}
	n, err := note.Open([]byte(signedCheckpoint), note.VerifierList(t.logs[name].logs...))
	if err != nil {
		return Checkpoint{}, registry.Errorf(registry.Forbidden, "checkpoint of %s: it has no valid signature of a trusted key: %v",
			name, err)
	}

	text := n.Text + "\n"
	for _, s := range n.Sigs {
		text += signatureLine(s)
	}
	_, timelineNumber := SplitOrigin(name)
	return Checkpoint{Origin: name, Size: int64(c.Size), Root: merkle.Hash(c.Hash), Note: text, Epoch: timelineNumber}, nil
}

func signatureLine(s note.Signature) string { return "— " + s.Name + " " + s.Base64 + "\n" }

// Witness is a witness or an auditor listed in a trust file.
type Witness struct {
	Name string // name in the trust file, which may differ from the name in Key
	Key  string // note verifier key
	URL  string // base URL (C2SP tlog-witness) without a trailing slash; can be empty

	verifier note.Verifier
}

// Witnesses returns the witnesses whose cosignatures are accepted for a log: all except those run by the log's own operator.
func (t *Trust) Witnesses(origin string) []Witness {
	return slices.DeleteFunc(slices.Clone(t.witnesses),
		func(w Witness) bool { return operator(w.verifier.Name()) == operator(origin) })
}

// IsQuorum reports whether the named witnesses satisfy the quorum.
func (t *Trust) IsQuorum(witnessNames map[string]bool) bool { return t.has(t.quorum, witnessNames) }

// Cosignature finds w's valid cosignature on a checkpoint, and returns its signature line and timestamp.
func (w Witness) Cosignature(signedCheckpoint string) (line string, signedAt time.Time, ok bool) {
	n, err := note.Open([]byte(signedCheckpoint), note.VerifierList(w.verifier))
	if err == nil {
		_, err = strictBase64.DecodeString(n.Sigs[0].Base64)
	}
	if err == nil {
		signedAt, err = formats.CoSigV1Timestamp(n.Sigs[0])
	}
	if err != nil {
		return "", time.Time{}, false
	}
	return signatureLine(n.Sigs[0]), signedAt, true
}

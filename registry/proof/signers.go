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

// Log is what a trust file says of one log.
type Log struct {
	Origin  string
	Country registry.Country // empty for a log that is no registry's
	Keys    []string         // note verifier keys
	URLs    []string         // where it is served, if the file says so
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

// Sum returns the SHA-256 of the file. What was verified under one file need not hold under another.
func (t *Trust) Sum() [sha256.Size]byte { return t.sum }

// KeysSum is like Sum, but is the same for files that differ only in comments, spaces, URLs and the order of their lines.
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

// Names reports whether the file names a log with this origin.
func (t *Trust) Names(origin string) bool { return t.logs[origin] != nil }

// Open checks that a log of the file has signed a checkpoint. It ignores other signatures, and leaves them
// out of the result's Note. Unlike Verify it takes all that C2SP tlog-checkpoint allows: size 0, and further
// lines. Epoch is the one in the origin, or 0.
//
// The error's kind is NotFound for another origin, Forbidden if the signature is missing or wrong, and
// Invalid for a text that is no checkpoint.
func (t *Trust) Open(signed string) (Checkpoint, error) {
	name, _, _ := strings.Cut(signed, "\n")
	var c log.Checkpoint
	_, err := c.Unmarshal([]byte(signed))
	inRange := len(signed) <= MaxCheckpoint && len(c.Hash) == len(merkle.Hash{}) && c.Size <= math.MaxInt64
	if err != nil || !inRange || !strings.HasPrefix(signed, string(c.Marshal())) {
		return Checkpoint{}, bad("expected a checkpoint: origin, size and root on a line each, an empty line, and signatures")
	}

	if !t.Names(name) {
		return Checkpoint{}, registry.Errorf(registry.NotFound,
			"the checkpoint is from the log %.80q, which the trust file does not name", name)
	}
	n, err := note.Open([]byte(signed), note.VerifierList(t.logs[name].logs...))
	if err != nil {
		return Checkpoint{}, registry.Errorf(registry.Forbidden, "checkpoint of %s: it has no valid signature of a trusted key: %v",
			name, err)
	}

	text := n.Text + "\n"
	for _, s := range n.Sigs {
		text += signatureLine(s)
	}
	_, epoch := SplitOrigin(name)
	return Checkpoint{Origin: name, Size: int64(c.Size), Root: merkle.Hash(c.Hash), Note: text, Epoch: epoch}, nil
}

func signatureLine(s note.Signature) string { return "— " + s.Name + " " + s.Base64 + "\n" }

// Witness is a witness or an auditor of a trust file.
type Witness struct {
	Name string // in the trust file; its key has a name of its own
	Key  string // note verifier key
	URL  string // prefix of its addresses (C2SP tlog-witness), without a slash at the end; can be empty

	verifier note.Verifier
}

// Witnesses returns the witnesses that count for a log: all but those of the log's own operator.
func (t *Trust) Witnesses(origin string) []Witness {
	return slices.DeleteFunc(slices.Clone(t.witnesses),
		func(w Witness) bool { return operator(w.verifier.Name()) == operator(origin) })
}

// IsQuorum reports whether the witnesses with these names are enough.
func (t *Trust) IsQuorum(names map[string]bool) bool { return t.has(t.quorum, names) }

// Cosignature finds the good signature of w on a checkpoint. It returns its line, and when it was made.
func (w Witness) Cosignature(signed string) (line string, at time.Time, ok bool) {
	n, err := note.Open([]byte(signed), note.VerifierList(w.verifier))
	if err == nil {
		_, err = strictBase64.DecodeString(n.Sigs[0].Base64)
	}
	if err == nil {
		at, err = formats.CoSigV1Timestamp(n.Sigs[0])
	}
	if err != nil {
		return "", time.Time{}, false
	}
	return signatureLine(n.Sigs[0]), at, true
}

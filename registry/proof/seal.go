package proof

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	formats "github.com/transparency-dev/formats/note"
	tlogproof "github.com/transparency-dev/formats/proof"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Time limits that Verify enforces.
const (
	// MaxAge is the maximum age of a seal. It also applies to the cosignature that completed the quorum.
	MaxAge = 5 * time.Minute
	// MaxSkew is the maximum time between a seal and a cosignature. It also limits how far a seal may be ahead of the local
	// clock.
	MaxSkew = 5 * time.Minute
)

// Checkpoint is a signed state of a log. Its seal commits to the map, and so to everything in an Answer.
type Checkpoint struct {
	Origin string
	Size   int64
	Root   merkle.Hash // the log's root hash
	// Note is the signed text. Two notes with the same size and different roots prove a fork.
	Note  string
	Epoch uint64 // timeline number

	// Time is the time at which the proved facts are known to be true. It is the seal's time, or the time of the cosignature that
	// completed the quorum, whichever is earlier.
	Time time.Time
	// Quorum names the witness or group in the trust file that cosigned. It is "none" if no cosignature was required.
	Quorum string
}

// The type opened is a checkpoint with a verified signature from a log in the trust file.
type opened struct {
	Checkpoint
	log  *origin
	sigs []note.Signature // all valid signatures, by the log and by witnesses
}

// Sealed is a seal with the proof that it is the last leaf of a signed log. Every bundle begins with one.
type Sealed struct {
	Log  string `json:"log"` // C2SP tlog-proof, with the checkpoint
	Seal Seal   `json:"seal"`
}

// Sealed returns the part of the bundle that does not depend on a subject.
func (b *Bundle) Sealed() Sealed { return Sealed{b.Log, b.Seal} }

// Open verifies that a log in the trust file signed the seal, and returns the checkpoint with the seal's timeline number and
// time. It checks neither quorum nor age. The error's kind is Unverifiable.
func (b Sealed) Open(trust *Trust) (Checkpoint, error) {
	c, err := b.open(trust)
	if err != nil {
		return Checkpoint{}, err
	}
	return c.Checkpoint, nil
}

func (b Sealed) open(trust *Trust) (*opened, error) {
	var p tlogproof.TLogProof
	if err := p.Unmarshal([]byte(b.Log)); err != nil || string(p.Marshal()) != b.Log || p.ExtraData != nil {
		return nil, wrong("log: expected a C2SP tlog-proof without extra data")
	}
	c, err := openCheckpoint(string(p.Checkpoint), trust)
	if err != nil {
		return nil, err
	}
	if p.Index != uint64(c.Size)-1 {
		return nil, wrong("the seal is leaf %d of a log of size %d: expected the last leaf", p.Index, c.Size)
	}

	leaf, err := merkle.NewSeal(merkle.Hash(b.Seal.Root), b.Seal.Epoch, int64(b.Seal.Time))
	if err != nil {
		return nil, wrong("seal: %v", err)
	}
	hashes := make([]merkle.Hash, len(p.Hashes))
	for i, h := range p.Hashes {
		hashes[i] = h
	}
	if err := merkle.CheckInclusion(hashes, c.Size, c.Root, c.Size-1, leaf); err != nil {
		return nil, wrong("the seal is not the last leaf of the log: %v", err)
	}

	c.Epoch = b.Seal.Epoch
	c.Time = b.Seal.Time.Time()
	return c, nil
}

// openCheckpoint parses a checkpoint and verifies the log's signature on it.
func openCheckpoint(text string, trust *Trust) (*opened, error) {
	name, _, _ := strings.Cut(text, "\n")
	o := trust.logs[name]
	if o == nil {
		return nil, wrong("the checkpoint is from the log %.80q, which the trust file does not name", name)
	}
	if len(text) > MaxCheckpoint { // a larger checkpoint could not be submitted as evidence
		return nil, wrong("the checkpoint of %s has %d bytes: expected at most %d", name, len(text), MaxCheckpoint)
	}

	n, err := note.Open([]byte(text), o.known)
	notCanonical := func(s note.Signature) bool {
		_, err := strictBase64.DecodeString(s.Base64)
		return err != nil
	}
	var invalid *note.InvalidSignatureError
	switch {
	case errors.As(err, &invalid):
		return nil, wrong("the signature of %s on the checkpoint is not for this text", invalid.Name)
	case err != nil:
		return nil, wrong("checkpoint of %s: expected a note that a key of the trust file signed: %v", name, err)
	case slices.ContainsFunc(n.Sigs, notCanonical):
		return nil, wrong("checkpoint of %s: a signature is not in canonical base64", name)
	case !slices.ContainsFunc(o.logs, func(v note.Verifier) bool { return signedBy(n.Sigs, v) != nil }):
		return nil, wrong("the checkpoint of %s is not signed by a key that the trust file names for this log", name)
	}

	c, err := ParseCheckpoint(text)
	if err != nil {
		return nil, err
	}
	return &opened{c, o, n.Sigs}, nil
}

var strictBase64 = base64.StdEncoding.Strict()

func signedBy(sigs []note.Signature, v note.Verifier) *note.Signature {
	i := slices.IndexFunc(sigs, func(s note.Signature) bool { return s.Name == v.Name() && s.Hash == v.KeyHash() })
	if i < 0 {
		return nil
	}
	return &sigs[i]
}

// checkTime checks that the checkpoint has a quorum of cosignatures and is fresh. It sets c.Quorum and c.Time.
func (c *opened) checkTime(seal time.Time, trust *Trust, now time.Time) error {
	if ahead := seal.Sub(now); ahead > MaxSkew {
		return wrong("the seal is %s ahead of this machine's clock: expected at most %s", ahead.Round(time.Second), MaxSkew)
	}

	complete, err := trust.complete(seal, c.sigs)
	if err != nil {
		return err
	}

	c.Quorum = trust.quorum
	c.Time = seal
	if !complete.IsZero() && complete.Unix() < seal.Unix() { // cosignature times are in whole seconds
		c.Time = complete
	}
	if age := now.Sub(c.Time); age > MaxAge {
		return reasonError{wrong("the answer is %s old: expected a seal (the registry's signed timestamp) from the last %s",
			age.Round(time.Second), MaxAge), ErrStale}
	}
	return nil
}

// The method complete returns the time of the cosignature that completed the quorum, or zero if no quorum is required. It ignores
// a cosignature whose time differs from the seal's by more than MaxSkew, because such a cosignature could make an old seal look
// new.
func (t *Trust) complete(seal time.Time, sigs []note.Signature) (time.Time, error) {
	if t.quorum == none {
		return time.Time{}, nil
	}

	type cosignature struct {
		witness string
		time    time.Time
	}
	var counted []cosignature
	var others string
	var missing []string
	for _, w := range t.witnesses {
		sig := signedBy(sigs, w.verifier)
		if sig == nil {
			missing = append(missing, w.Name)
			continue
		}
		at, err := formats.CoSigV1Timestamp(*sig)
		if off := at.Sub(seal).Round(time.Second); err != nil || off.Abs() > MaxSkew {
			others += fmt.Sprintf("; that of %s does not count, because it was made %s after the seal", w.Name, off)
			continue
		}
		counted = append(counted, cosignature{w.Name, at})
	}

	slices.SortStableFunc(counted, func(a, b cosignature) int { return a.time.Compare(b.time) })
	signed := make(map[string]bool, len(counted))
	for _, s := range counted {
		signed[s.witness] = true
		if t.has(t.quorum, signed) {
			return s.time, nil
		}
	}

	if missing != nil {
		others += "; there is none of " + strings.Join(missing, ", ")
	}
	lack := wrong("the checkpoint has %d good cosignatures: expected the quorum %q%s", len(counted), t.quorum, others)
	return time.Time{}, reasonError{lack, ErrNoQuorum}
}

func wrong(format string, args ...any) error {
	return registry.Errorf(registry.Unverifiable, format, args...)
}

// Some errors of kind Unverifiable also wrap one of these reasons.
var (
	// ErrStale means that the seal was signed and cosigned, but more than MaxAge ago.
	ErrStale = cause.SealTooOld.Errorf("the registry's signed timestamp (seal) is too old")

	// ErrFewer means that a proof shows fewer entries for a subject than an earlier proof did.
	ErrFewer = errors.New("the proof shows fewer log entries for the same item than an earlier proof did")

	// ErrNoQuorum means that the checkpoint lacks cosignatures, but the bundle is otherwise valid.
	ErrNoQuorum = cause.NoQuorum.Errorf("the checkpoint lacks cosignatures from witnesses")

	// ErrNotAdmitted means that the registry's current policy lists a key that the verifier's root zone lacks.
	ErrNotAdmitted = errors.New("the registry's policy has a key that the root zone lacks")
)

// EntryError identifies an invalid log entry, such as one with a bad signature. An error of kind Unverifiable wraps it.
type EntryError struct {
	Time registry.Millis // registry time of the entry
}

func (EntryError) Error() string { return "an entry of the log is invalid" }

// reasonError attaches a reason to an error. Its message is that of the error in the "refusal" field. errors.Is and errors.As
// match both fields.
type reasonError struct{ refusal, reason error }

func (e reasonError) Error() string   { return e.refusal.Error() }
func (e reasonError) Unwrap() []error { return []error{e.refusal, e.reason} }

package audit

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Compare returns nil if the larger of two checkpoints extends the smaller. The caller must have verified their signatures.
// tilesOf returns the larger checkpoint's tiles, which need not be trusted. The error is a *MisbehaviourError, or comes
// from proof.Checkpoint.Prefix.
func Compare(a, b proof.Checkpoint, tilesOf func(larger proof.Checkpoint) merkle.Tiles) error {
	if a.Size > b.Size {
		a, b = b, a
	}
	if a.Size == 0 {
		return nil
	}
	p, err := b.Prefix(a.Size, tilesOf(b))
	if err != nil {
		return err
	}
	return ComparePrefix(a, b, p)
}

// ComparePrefix is like Compare, but takes a consistency proof instead of tiles. Checkpoints of equal size need no proof. An
// error other than *MisbehaviourError means that the proof shows neither consistency nor a fork.
func ComparePrefix(smaller, larger proof.Checkpoint, consistencyProof proof.Prefix) error {
	e := Evidence{Claim: Fork, Checkpoints: []string{smaller.Note, larger.Note}}
	switch {
	case smaller.Origin != larger.Origin:
		return errTwoLogs
	case smaller.Size == larger.Size && smaller.Root == larger.Root:
		return nil
	case smaller.Size == larger.Size:
		return e.proves(smaller, "has forked: it has signed the roots %s and %s for size %d", smaller.Root, larger.Root, smaller.Size)
	case consistencyProof.Size != smaller.Size || !larger.BeginsWith(consistencyProof):
		return registry.Errorf(registry.Unverifiable, "the checkpoints at log sizes %d and %d cannot be compared: "+
			"the consistency proof is missing or invalid",
			smaller.Size, larger.Size)
	case consistencyProof.Root != smaller.Root:
		e.Prefix = consistencyProof
		return e.proves(smaller, "has forked: its checkpoint of size %d does not begin with the one of size %d", larger.Size, smaller.Size)
	}
	return nil
}

var errTwoLogs = registry.Errorf(registry.Unverifiable, "the checkpoints are from different logs")

func (e Evidence) proves(c proof.Checkpoint, format string, args ...any) *MisbehaviourError {
	return &MisbehaviourError{c.Origin, "the log " + c.Origin + " " + fmt.Sprintf(format, args...), e}
}

// CompareSeals returns a *MisbehaviourError if two seals cannot belong to the same history, judging by their timeline numbers,
// sizes and times. It needs no tiles, so it works even if a dishonest log withholds them. Any other error means that the two
// seals are not both signed by the same log in the trust file. A nil result does not prove consistency: use Compare for that.
func CompareSeals(trust *proof.Trust, first, second proof.Sealed) error {
	a, err := first.Open(trust)
	if err != nil {
		return err
	}
	b, err := second.Open(trust)
	if err != nil {
		return err
	}

	if a.Time.After(b.Time) {
		a, b = b, a
	}
	seals := []proof.Sealed{first, second}
	switch {
	case a.Origin != b.Origin:
		return errTwoLogs
	case a.Epoch != b.Epoch:
		return Evidence{Claim: Restart, Seals: seals}.proves(a,
			"was restarted under its old origin: it has signed the timelines %d and %d", a.Epoch, b.Epoch)
	case b.Size < a.Size && b.Time.After(a.Time):
		return Evidence{Claim: Shrink, Seals: seals}.proves(a, "has shrunk: it has signed size %d, and %s later size %d",
			a.Size, b.Time.Sub(a.Time), b.Size)
	}
	return nil
}

// CompareClocks returns a *MisbehaviourError if a seal has cosignatures, and all their timestamps differ from the seal's time by
// more than proof.MaxSkew. Any other error comes from proof.Sealed.Open.
func CompareClocks(trust *proof.Trust, cosignedSeal proof.Sealed) error {
	c, err := cosignedSeal.Open(trust)
	if err != nil {
		return err
	}

	var names []string
	var off time.Duration
	for _, w := range trust.Witnesses(c.Origin) {
		if _, at, ok := w.Cosignature(c.Note); ok {
			names = append(names, w.Name)
			off = at.Sub(c.Time).Round(time.Second)
			if off.Abs() <= proof.MaxSkew {
				return nil
			}
		}
	}

	e := Evidence{Claim: Clock, Seals: []proof.Sealed{cosignedSeal}}
	by := strings.Join(names, " and ")
	switch {
	case off < 0:
		return e.proves(c, "has a clock that is fast, if that of %s is right: its seal at size %d was cosigned %s before its time",
			by, c.Size, off.Abs())
	case off > 0:
		return e.proves(c, "has a clock that is slow, or an old seal was cosigned afresh, if the clock of %s is right: "+
			"its seal at size %d was cosigned %s after its time", by, c.Size, off)
	}
	return nil
}

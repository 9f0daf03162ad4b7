package follow

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// VerifiedRange is a sequence of verified leaves. Only VerifyRange creates one, so no unverified leaf can enter a
// LastChangeTable.
type VerifiedRange struct {
	leaves       []merkle.Leaf
	fingerprints []LogFingerprint // the log's fingerprint after each leaf
	end          merkle.Log
}

// VerifyRange checks that appending the leaves to the starting log yields a log with the given size and root. The caller must
// have verified the size and the root, but the starting log need not be trusted. The error's kind is Unverifiable.
func VerifyRange(start merkle.Log, leaves []merkle.Leaf, endSize int64, endRoot merkle.Hash) (VerifiedRange, error) {
	end := start
	fingerprints := make([]LogFingerprint, len(leaves))
	for i, leaf := range leaves {
		end, _ = end.Append(leaf)
		fingerprints[i] = fingerprintOf(end, leaf)
	}

	if end.Size() != endSize || end.Root() != endRoot {
		return VerifiedRange{}, registry.Errorf(registry.Unverifiable,
			"the node's log entries from %d to %d do not fit the log's signed checkpoint", start.Size(), endSize)
	}
	return VerifiedRange{leaves, fingerprints, end}, nil
}

// LogAtEnd returns the state of the log after the range's last leaf.
func (r VerifiedRange) LogAtEnd() merkle.Log { return r.end }

func (r VerifiedRange) from() int64 { return r.end.Size() - int64(len(r.leaves)) }

// ErasedSubjects returns the keys of the records that the range's leaves erase.
func (r VerifiedRange) ErasedSubjects() (subjects []merkle.Key) {
	for _, leaf := range r.leaves {
		if leaf.Type() == merkle.TypeErase {
			subjects = append(subjects, leaf.Subject())
		}
	}
	return subjects
}

package auditor

// This file checks and repairs the newest stored leaves (the tail) before they are used. The state holds no tile hashes for these
// leaves, so damage in the tail looks like a damaged state. Comparing the tail with the registry's copy shows whether the tail or
// the state is damaged. If the tail is damaged, the auditor need not rebuild the state, which would take days for a large log.

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/proof"
)

// maxTailLeaves exceeds the number of leaves that the state can lose in a crash. A state that is further behind the audited
// leaves is therefore still being rebuilt.
const maxTailLeaves = 4 * batchLeaves

// errBadTail means that the newest leaves, combined with the state's hashes, do not produce the audited root. Either the leaves
// or the state may be damaged.
var errBadTail = cause.FileDamaged.Attach(
	errors.New("the auditor's newest log entries differ from the audited ones: check the disk"))

// The method tail returns the range of leaves that checkTail verifies. The range starts at the state's last tile, and normally
// ends at the last audited leaf. If the state is more than maxTailLeaves behind, the range ends at the state's head instead,
// because the full range would be too long to read at each startup.
func (m *mirror) tail() (first int64, end proof.Prefix) {
	head := m.state.LogPosition()
	first = (head.Size - 1) / tileWidth * tileWidth
	if m.audited.Size-head.Size > maxTailLeaves {
		return first, proof.Prefix{Size: head.Size, Root: head.LogRoot}
	}
	return first, m.audited
}

// checkTail returns errBadTail if the newest leaves need repair. It skips the check if the state is empty, because a rebuild then
// costs nothing. It also skips the check while a suspicion is pending, because a suspicion must be confirmed without the
// registry's help.
func (m *mirror) checkTail() error {
	if m.state.LogPosition().Size == 0 || m.suspicion != nil {
		return nil
	}

	err := m.checkLeaves(m.tail())
	if errors.Is(err, errBadLeaves) {
		return errBadTail
	}
	return err
}

// repairTail replaces the newest stored leaves with the node's copy, if that copy produces the expected root. If the state turns
// out to be damaged instead, the error is auditstore.ErrDamaged.
func (s source) repairTail(ctx context.Context, m *mirror) error {
	first, end := m.tail()
	before, err := m.openLog(first)
	if err != nil {
		return err
	}

	leaves, err := download{node: s.node, target: m.target}.leaves(ctx, first, end.Size)
	if err != nil {
		return errNotReplaced(first, err)
	}
	leaves = leaves[:end.Size-first]
	if log, _ := before.Append(leaves...); log.Root() == end.Root {
		return m.replaceLeaves(first, leaves)
	}

	// The roots differ. If the node's proofs contradict a stored root, the state is damaged. Otherwise the node has sent wrong
	// leaves.
	hashes := s.node.Tiles(ctx, m.target)
	for _, stored := range []proof.Prefix{{Size: first, Root: before.Root()}, end} {
		if stored.Size == 0 {
			continue
		}
		proved, err := m.target.Prefix(stored.Size, hashes)
		if err != nil {
			return errNotReplaced(first, err)
		}
		if proved.Root != stored.Root {
			return fmt.Errorf("%w: it does not match the log's signed checkpoint", auditstore.ErrDamaged)
		}
	}
	return errNotReplaced(first, errOtherLeaves)
}

package auditor

// This file checks the newest leaves before they are used, and repairs them. The state has no hashes of them. Without the
// registry's copy, damage there would look like a wrong state, and a rebuild takes days for a large log.

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/proof"
)

// maxTailLeaves is more than a crash takes from the state. One that is further behind is still being rebuilt.
const maxTailLeaves = 4 * batchLeaves

// errBadTail says that the newest leaves and the state together do not give the audited root. Either may be damaged.
var errBadTail = cause.FileDamaged.Attach(
	errors.New("the auditor's newest log entries differ from the audited ones: check the disk"))

// tail returns the first index of the state's last tile, and the prefix at which the tail ends. That includes the audited leaves
// that the state lacks, unless they are too many to read at each start.
func (m *mirror) tail() (first int64, end proof.Prefix) {
	head := m.state.Head()
	first = (head.Size - 1) / tileWidth * tileWidth
	if m.audited.Size-head.Size > maxTailLeaves {
		return first, proof.Prefix{Size: head.Size, Root: head.LogRoot}
	}
	return first, m.audited
}

// checkTail returns errBadTail if the tail needs a repair. An empty state has nothing to lose, and a suspicion must be settled
// without the registry.
func (m *mirror) checkTail() error {
	if m.state.Head().Size == 0 || m.suspicion != nil {
		return nil
	}

	err := m.checkLeaves(m.tail())
	if errors.Is(err, errBadLeaves) {
		return errBadTail
	}
	return err
}

// repairTail replaces the tail by the node's leaves, if those give its root. If the state is at fault instead, the error is
// auditstore.ErrDamaged.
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

	// The node has sent wrong leaves, unless its proofs show that a stored root is wrong.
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

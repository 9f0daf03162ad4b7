package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// The faults in this file claim all nodes. Each fault needs at least two nodes with complete data, and another lane's fault could
// leave a node rejoining with incomplete data.

// copiedData starts a node on a copy of another node's data, and then on its own data again.
func copiedData(ctx context.Context, l *lane) error {
	owner, n := l.two()
	if !l.claims.everyone(ctx) {
		return errSkipped
	}
	defer l.claims.free(nil)

	l.config.Log.Info("copied data", "node", n.Name, "of", owner.Name)
	return l.withCopy(ctx, CopiedData, owner, func(data string) error {
		trying, stop := context.WithTimeout(ctx, recoveryTimeout)
		defer stop()
		end, err := n.RunOnWrongDataDir(trying, data)
		if err := errors.Join(err, n.Start()); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return errSkipped
		}
		l.expectDataRejected(n, owner, end)
		l.recovered(ctx, CopiedData, n)
		return nil
	})
}

// swappedData starts two nodes on each other's data, and then on their own data again.
func swappedData(ctx context.Context, l *lane) error {
	a, b := l.two()
	if !l.claims.everyone(ctx) {
		return errSkipped
	}
	defer l.claims.free(nil)

	l.config.Log.Info("swapped data", "node", a.Name, "other", b.Name)
	trying, stop := context.WithTimeout(ctx, recoveryTimeout)
	defer stop()
	endOfA, endOfB, err := l.fleet.RunOnSwappedData(trying, a, b)
	if err := errors.Join(err, a.Start(), b.Start()); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return errSkipped
	}

	l.expectDataRejected(a, b, endOfA)
	l.expectDataRejected(b, a, endOfB)
	l.recovered(ctx, SwappedData, a, b)
	return nil
}

// clonedNode runs a clone of a node beside it, under the same name and at another address.
func clonedNode(ctx context.Context, l *lane) error {
	n, _ := l.two()
	if !l.claims.everyone(ctx) { // while a node is down, its clone may legitimately replace it
		return errSkipped
	}
	defer l.claims.free(nil)

	l.config.Log.Info("cloned node", "node", n.Name)
	return l.withCopy(ctx, ClonedNode, n, func(data string) error {
		exits := fmt.Sprint(n.UnexpectedExitCounts())
		trying, stop := context.WithTimeout(ctx, recoveryTimeout)
		defer stop()
		end, err := n.RunClone(trying, data)
		switch {
		case err != nil:
			return err
		case ctx.Err() != nil:
			return errSkipped
		case end.Code <= 0 || !strings.Contains(end.ExitMessage(), "under the name"):
			l.config.Violation(history.Violation{Kind: history.DuplicateNode, Detail: fmt.Sprintf(
				"a clone of %s ran beside it: expected that it ends by itself and says why, within %v: %s", n.Name, recoveryTimeout, end)})
		case fmt.Sprint(n.UnexpectedExitCounts()) != exits:
			l.config.Violation(history.Violation{Kind: history.DuplicateNode, Detail: fmt.Sprintf("%s ended, and not only its clone: %v", n.Name, n.UnexpectedExitCounts())})
		}

		l.recovered(ctx, ClonedNode, n)
		return nil
	})
}

// The method "two" returns two different nodes. One of them may be the replica.
func (l *lane) two() (*fleet.Node, *fleet.Node) {
	order := l.random.Perm(len(l.fleet.Nodes()))
	return l.fleet.Nodes()[order[0]], l.fleet.Nodes()[order[1]]
}

// withCopy copies a node's data while the node is down, starts the node again, and passes the copy to the callback.
func (l *lane) withCopy(ctx context.Context, kind Kind, n *fleet.Node, do func(data string) error) (err error) {
	dir, err := os.MkdirTemp("", "dcann-copy.")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	data := filepath.Join(dir, "data")
	if err := errors.Join(n.CopyData(data), n.Start()); err != nil {
		return err
	}
	l.recovered(ctx, kind, n)
	return do(data)
}

// expectDataRejected reports a violation unless n refused to start on the owner node's data, with an error message that names the
// owner.
func (l *lane) expectDataRejected(n, owner *fleet.Node, end fleet.ExitResult) {
	if end.Code != fleet.UsageExitCode || !strings.Contains(end.ExitMessage(), "node "+owner.Name) {
		l.config.Violation(history.Violation{Kind: history.ForeignData, Detail: fmt.Sprintf(
			"%s was started on the data of %s: expected exit status %d and an error that names %s: %s", n.Name, owner.Name, fleet.UsageExitCode, owner.Name, end)})
	}
}

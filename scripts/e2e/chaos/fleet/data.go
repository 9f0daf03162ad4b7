package fleet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// savedDir returns the directory on the node's disk in which SaveDataForRollback puts its copy.
func (n *Node) savedDir() string { return filepath.Join(n.dir, "kept") }

// CopyData kills the node and copies its data into a new directory. The caller has to start the node again.
func (n *Node) CopyData(destDir string) error {
	return n.whileStopped(func() error { return copyData(n.DataDir(), destDir) })
}

// SaveDataForRollback kills the node and saves a copy of its data for RollBackData. The caller has to start the node again.
func (n *Node) SaveDataForRollback() error {
	return n.whileStopped(func() error {
		err := copyData(n.DataDir(), n.savedDir())
		if err == nil {
			err = syncDisk(n.dir) // a power cut must not damage the copy
		}
		if err != nil {
			return errors.Join(err, os.RemoveAll(n.savedDir()))
		}
		return nil
	})
}

// RollBackData kills the node and replaces its data with the copy that SaveDataForRollback made. The caller has to start the node
// again.
func (n *Node) RollBackData() error {
	return n.whileStopped(func() error {
		if _, err := os.Stat(n.savedDir()); err != nil {
			return err
		}
		return errors.Join(os.RemoveAll(n.DataDir()), os.Rename(n.savedDir(), n.DataDir()), syncDisk(n.dir))
	})
}

// copyData copies a data directory that no process uses. If it fails, it leaves no copy.
func copyData(from, to string) error {
	// A killed process leaves its admin socket behind. A socket cannot be copied, and the node creates a new one at each start.
	if err := os.Remove(filepath.Join(from, adminSocket)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return errors.Join(err, os.RemoveAll(to))
	}
	return nil
}

// syncDisk flushes all pending writes of the file system that contains dir.
func syncDisk(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(syncFileSystem(f), f.Close())
}

// UsageExitCode is dcann's exit status when it rejects its settings or its data directory.
const UsageExitCode = 2

// ExitResult is the result of a process that was started on the wrong data.
type ExitResult struct {
	Code   int // the exit status; -1 if the process had to be killed
	Stderr string
}

// ExitMessage returns the error message that the process printed as it exited. It is empty if the process had to be killed.
func (e ExitResult) ExitMessage() string {
	// The log may be in text or JSON format.
	i := max(strings.LastIndex(e.Stderr, "dcann: "), strings.LastIndex(e.Stderr, `"msg":"exiting"`))
	if e.Code < 0 || i < 0 {
		return ""
	}
	return strings.TrimSpace(e.Stderr[i:])
}

func (e ExitResult) String() string {
	if e.Code < 0 {
		return "it did not end, but ran on these data"
	}
	return fmt.Sprintf("exit status %d: %s", e.Code, e.ExitMessage())
}

// RunOnWrongDataDir kills the node, and runs it on a data directory that is not the node's own. The run lasts until the node
// exits or becomes ready, or until ctx is done. The caller has to start the node again.
func (n *Node) RunOnWrongDataDir(ctx context.Context, dataDir string) (exit ExitResult, err error) {
	err = n.whileStopped(func() (err error) {
		exit, err = n.runUnready(ctx, dataDir)
		return err
	})
	return exit, err
}

// RunOnSwappedData kills two nodes and runs each on the other's data, as RunOnWrongDataDir does. The caller has to start both
// again.
func (f *Fleet) RunOnSwappedData(ctx context.Context, a, b *Node) (exitA, exitB ExitResult, err error) {
	err = a.whileStopped(func() error {
		return b.whileStopped(func() error {
			other := make(chan error, 1)
			go func() {
				var err error
				exitB, err = b.runUnready(ctx, a.DataDir())
				other <- err
			}()
			var err error
			exitA, err = a.runUnready(ctx, b.DataDir())
			return errors.Join(err, <-other)
		})
	})
	return exitA, exitB, err
}

// RunClone starts a clone of the node: a second process with the same name, a copy of the data, and a spare address. The clone
// runs until it exits or ctx is done. The original node keeps running.
func (n *Node) RunClone(ctx context.Context, copiedDataDir string) (ExitResult, error) {
	peer, http := n.fleet.wires.Addresses(spareHost)
	return n.runOnce(ctx, spareHost, "DCANN_DATA="+copiedDataDir, "DCANN_NODE_LISTEN="+peer, "DCANN_HTTP="+http)
}

// runUnready runs a stopped node on a data directory that is not its own, until it exits, becomes ready, or ctx is done.
func (n *Node) runUnready(ctx context.Context, data string) (ExitResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		for ctx.Err() == nil && !n.IsReady(ctx) {
			time.Sleep(50 * time.Millisecond)
		}
		cancel()
	})
	defer watch.Wait()
	defer cancel()
	return n.runOnce(ctx, n.number, "DCANN_DATA="+data)
}

// runOnce runs "dcann serve" for the node, unsupervised, until it exits or ctx is done. For the parameters host and env, see
// Node.command.
func (n *Node) runOnce(ctx context.Context, host int, env ...string) (ExitResult, error) {
	log, err := n.openLog()
	if err != nil {
		return ExitResult{}, err
	}
	defer log.Close()
	cmd := n.command(host, env...)
	r, err := proc.Exec(ctx, cmd)
	// Only a failure to start is reported. Once the process has started, an error would only mean that ctx is done.
	if cmd.ProcessState == nil {
		return ExitResult{}, fmt.Errorf("start %s on other data: %w", n.Name, err)
	}
	_, err = log.WriteString(r.Stdout + r.Stderr)
	return ExitResult{r.Code, r.Stderr}, err
}

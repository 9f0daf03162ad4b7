//go:build e2e

package clitest

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// nodeProcess runs "dcann serve" in a separate process. The data directory outlives the process.
type nodeProcess struct {
	*proc.Process
	t      *testing.T
	client *client.Client
}

// startNode starts a node on the data directory, and waits until it is ready.
func startNode(t *testing.T, data string, flags ...string) *nodeProcess {
	t.Helper()
	return startNodeWith(t, []string{"dcann"}, data, flags...)
}

// startNodeWith starts a node through a launcher command. The node's arguments are appended to the launcher's command line, and
// the launcher must pass them on to dcann.
func startNodeWith(t *testing.T, launcher []string, data string, flags ...string) *nodeProcess {
	t.Helper()
	p := &nodeProcess{t: t}
	p.start(launcher, nil, data, flags...)
	return p
}

// The start method launches the node, and waits until it is ready. If stderr is not nil, it receives the server log.
func (p *nodeProcess) start(launcher []string, stderr io.Writer, data string, flags ...string) {
	t := p.t
	t.Helper()

	ready := filepath.Join(t.TempDir(), "ready")
	args := []string{"serve", "--dev", "--data", data, "--http", "127.0.0.1:0", "--admin", "off", "--ready-file", ready}
	if !slices.Contains(flags, "--min-free") {
		args = append(args, "--min-free", "1048576")
	}
	cmd := exec.Command(launcher[0], slices.Concat(launcher[1:], args, flags)...)
	cmd.Stderr = stderr
	p.Process = proc.Start(t, cmd)

	var r server.Addresses
	if err := p.AwaitCondition(t.Context(), func() error { return readJSON(ready, &r) }); err != nil {
		t.Fatal(err)
	}
	var err error
	if p.client, err = client.New(r.HTTP, client.Options{}); err != nil {
		t.Fatal(err)
	}
}

// The stop method sends a signal and waits for the process to end. It returns the exit code, or -1 if the process was killed.
func (p *nodeProcess) stop(signal os.Signal) int {
	defer p.client.Close()
	return p.SignalAndWait(signal)
}

// The type "acknowledged" is an operation that a registry has acknowledged.
type acknowledged struct {
	id  registry.ID
	op  registry.OpID
	seq uint64
}

// writePassport creates a passport, and then updates it the given number of times. It passes every acknowledged operation to the
// callback, and stops at the first error.
func writePassport(ctx context.Context, c *client.Client, changes int, each func(acknowledged)) error {
	key := testkit.Key()
	content := registry.Content{Act: registry.Create, Country: "xz"}
	for range 1 + changes {
		content.Iat = time.Now().Unix()
		content.Record = rogue.PassportWithKeys(key)
		op, err := content.Sign(key)
		if err != nil {
			return err
		}

		result, err := c.Submit(ctx, op.Bytes())
		if err != nil {
			return err
		}
		each(acknowledged{result.ID, result.Op, result.Seq})
		content = registry.Content{Act: registry.Update, ID: op.ID, Prev: op.Name, Seq: op.Seq + 1}
	}
	return nil
}

// expectOperations checks that every acknowledged operation is in its record's history on the node.
func (p *nodeProcess) expectOperations(acks []acknowledged) {
	p.t.Helper()
	seen := map[registry.ID]map[registry.OpID]uint64{}
	for _, a := range acks {
		ops, ok := seen[a.id]
		if !ok {
			ops = map[registry.OpID]uint64{}
			_, entries, err := p.client.Replay(p.t.Context(), a.id)
			if err != nil {
				p.t.Fatalf("operation %d of %s was acknowledged: %v", a.seq, a.id, err)
			}
			for _, e := range entries {
				ops[e.Op] = e.Seq
			}
			seen[a.id] = ops
		}
		if seq, ok := ops[a.op]; !ok || seq != a.seq {
			p.t.Fatalf("operation %s, %d of %s, was acknowledged and is not there", a.op, a.seq, a.id)
		}
	}
}

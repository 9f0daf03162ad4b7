//go:build e2e && linux

package hostile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	chaosload "github.com/dcann/dcann/scripts/e2e/chaos/load"
)

// plan is the input of the process that runs the hostile clients. The process reads the plan from standard input, runs until
// standard input is closed, and then prints an attackReport.
//
// Real hostile clients have their own machines, and take no CPU time from the registry. The simulated clients therefore run in a
// separate process at idle priority. The report shows whether that process still got enough CPU time.
type plan struct {
	Nodes     []target
	Clients   int
	Addresses int
	Sorts     []string
	IDs       []registry.ID // passports that exist
	Forged    []byte        // an operation that the registry must reject
}

// target is where a node listens for clients, and for other nodes.
type target struct{ HTTP, Peers string }

// attackReport summarises what the hostile clients did.
type attackReport struct {
	Sorts []kindReport
	Taken int64 // forged operations that were acknowledged
}

// kindReport summarises what the hostile clients of one kind did.
type kindReport struct {
	Name     string
	Clients  int   // number of clients
	Opened   int64 // connections opened
	Open     int64 // connections still open at the end
	Answered int64 // connections on which a node sent something
	Received int64 // bytes that were read
}

// attackers is the test's handle on the process that runs the hostile clients.
type attackers struct {
	process *proc.Process
	input   io.WriteCloser
	output  bytes.Buffer
}

// argAttack is the command-line argument that makes the test binary run the hostile clients.
const argAttack = "attack"

func startAttack(ctx context.Context, f *fleet.Fleet, ids []registry.ID, chosen []string) (*attackers, error) {
	forged, err := forgery()
	if err != nil {
		return nil, err
	}
	p := plan{Clients: *clients, Addresses: *addresses, Sorts: chosen, IDs: ids, Forged: forged}
	for _, n := range f.VoterNodes() {
		p.Nodes = append(p.Nodes, target{n.HTTP, n.Address})
	}
	text, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}

	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	a := new(attackers)
	cmd := exec.CommandContext(ctx, "chrt", "--idle", "0", self, argAttack)
	cmd.Stdout = &a.output
	if a.input, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if a.process, err = proc.Launch(cmd); err != nil {
		return nil, err
	}
	_, err = a.input.Write(text)
	return a, err
}

// stop ends all hostile clients, and returns their report.
func (a *attackers) stop() (done attackReport, err error) {
	defer a.process.Close()
	_ = a.input.Close() // already closed if the process has ended
	// At idle priority, the process may take longer to exit than WaitForExitCode allows, so first wait without a timeout.
	<-a.process.Done()
	if a.process.WaitForExitCode() != 0 {
		return done, errors.New(a.process.Describe())
	}
	err = json.Unmarshal(a.output.Bytes(), &done)
	return done, err
}

// forgery returns an operation with one wrong character in its signature.
func forgery() ([]byte, error) {
	op, err := chaosload.NewCreateOperation(fleet.Country)
	if err != nil {
		return nil, err
	}
	text := op.Bytes()
	sign := strings.LastIndexByte(strings.SplitN(string(text), "~", 2)[0], '.') + 10
	text[sign] = 'A' + (text[sign]-'A'+1)%26
	return text, nil
}

// The type load holds the state that all hostile clients share.
type load struct {
	plan
	taken atomic.Int64
}

// A tally counts the activity of one kind of hostile client.
type tally struct {
	name                             string
	clients                          int
	opened, open, answered, received atomic.Int64
}

// counted is a connection that records its activity in a tally. Only Close may be called from another goroutine.
type counted struct {
	net.Conn
	of       *tally
	answered bool
	closing  sync.Once
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.of.received.Add(int64(n))
	if n > 0 && !c.answered {
		c.answered = true
		c.of.answered.Add(1)
	}
	return n, err
}

func (c *counted) Close() error {
	c.closing.Do(func() { c.of.open.Add(-1) })
	return c.Conn.Close()
}

// The function attack runs the hostile clients, in a process of their own.
func attack(ctx context.Context, in io.Reader, out io.Writer) error {
	l := new(load)
	from := json.NewDecoder(in)
	if err := from.Decode(&l.plan); err != nil {
		return err
	}

	chosen := slices.DeleteFunc(slices.Clone(sorts), func(s sort) bool { return !slices.Contains(l.Sorts, s.name) })
	tallies := make([]tally, len(chosen))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var all sync.WaitGroup
	for i := range l.Clients {
		address := 1 + i%l.Addresses
		sort := i % len(chosen)
		act := chosen[sort].act
		tally := &tallies[sort]
		tally.name = chosen[sort].name
		tally.clients++
		h := &hostile{from: net.IPv4(127, 255, byte(address>>8), byte(address)), node: l.Nodes[i%len(l.Nodes)], load: l, tally: tally}
		all.Go(func() {
			for pause(ctx) {
				_ = act(ctx, h)
			}
		})
	}

	_, _ = io.Copy(io.Discard, in)
	done := attackReport{Taken: l.taken.Load()}
	for i := range tallies {
		t := &tallies[i]
		done.Sorts = append(done.Sorts, kindReport{t.name, t.clients, t.opened.Load(), t.open.Load(), t.answered.Load(), t.received.Load()})
	}

	cancel()
	all.Wait()
	return json.NewEncoder(out).Encode(done)
}

// The function pause sleeps between two connections of a hostile client, 2 s on average. It returns false when ctx is done.
func pause(ctx context.Context) bool {
	return timeutil.Sleep(ctx, rand.N(4*time.Second))
}

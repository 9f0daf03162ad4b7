package fleet

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// Node is one node of a Fleet. It has a disk, and at most one running process.
type Node struct {
	fleet   *Fleet
	number  int
	dir     string         // the mount point of the node's disk, or a plain directory if disk is nil
	disk    *disk          // nil without Config.Disks
	site    *sitetest.Site // the fleet's site, plus this node's settings and memory limit
	Name    string
	Address string // the address at which other nodes reach this node
	HTTP    string // where clients reach it
	Replica bool
	Env     []string // environment variables for this node only; set them before Start

	disks sync.Mutex // held while whileStopped works on the data
	// The reading lock is held while the server log is copied. StallServerLog holds it too. Acquire it before mu.
	reading sync.Mutex

	mu      sync.Mutex
	wanted  bool          // whether to restart the node when it exits
	held    int           // how many whileStopped calls are running; the node does not start until they end
	process *proc.Process // nil while none runs
	log     *os.File      // the pipe that the process writes its log to
	gone    chan struct{} // closed once the process has exited and n.process is nil
	killed  *proc.Process // the last process that Kill or Stop has signalled
	exits   map[string]int
}

// restartDelay is how long the supervisor waits before it restarts a node. The delay is shorter than in the systemd unit.
const restartDelay = 200 * time.Millisecond

// RetainedRaftLogBytes is how much of the Raft log the nodes keep, in bytes. The value is small, so that the Raft log is
// compacted constantly. A node that was down for a few seconds then needs a full snapshot.
const RetainedRaftLogBytes = 1 << 20

// URL returns the address for clients.
func (n *Node) URL() string { return "http://" + n.HTTP }

// ConfigFile returns the path of the node's configuration file, which "dcann cluster init" wrote.
func (n *Node) ConfigFile() string { return filepath.Join(n.fleet.ClusterDir(), n.Name, "node.yaml") }

func (n *Node) DataDir() string { return filepath.Join(n.dir, "data") }

func (n *Node) admin() string { return "unix:" + filepath.Join(n.DataDir(), adminSocket) }

// adminSocket is the file name of the admin socket in a node's data directory.
const adminSocket = "admin.sock"

// Start starts the node unless it is running. From then on, the node is restarted whenever it exits on its own.
func (n *Node) Start() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wanted = true
	if n.process != nil || n.held > 0 {
		return nil
	}
	return n.spawn()
}

// spawn starts the node's process. The caller must hold n.mu, and the node must have no running process.
func (n *Node) spawn() error {
	log, err := n.pipeLog()
	if err != nil {
		return err
	}

	cmd := n.command(n.number)
	cmd.Stdout = log
	cmd.Stderr = log
	p, err := proc.Launch(cmd)
	if err != nil {
		return errors.Join(fmt.Errorf("%s: %w", n.Name, err), log.Close())
	}

	gone := make(chan struct{})
	n.process = p
	n.gone = gone
	n.log = log
	n.fleet.guards.Go(func() { n.supervise(p, cmd, gone) })
	return nil
}

// command returns the node's "dcann serve" command. The parameter "host" is the number of the network host that runs the command,
// and is usually n.number. The variables in env override the node's usual environment.
func (n *Node) command(host int, env ...string) *exec.Cmd {
	s := n.site.WithCommandPrefix(n.fleet.wires.Prefix(host)...).WithEnv(slices.Concat(n.fleet.config.Env, n.Env, env)...)
	return s.CommandForProgram(s.Program, "serve", "--config", n.ConfigFile())
}

// supervise waits for p to exit, and restarts the node unless it was stopped on purpose.
func (n *Node) supervise(p *proc.Process, cmd *exec.Cmd, gone chan struct{}) {
	<-p.Done()
	p.Close()

	n.mu.Lock()
	_ = n.log.Close()
	n.process = nil
	n.log = nil
	again := n.wanted
	unasked := n.killed != p
	if unasked {
		if n.exits == nil {
			n.exits = map[string]int{}
		}
		n.exits[cmd.ProcessState.String()]++
	}
	n.mu.Unlock()
	close(gone)

	if unasked {
		n.fleet.config.Log.Warn("a node has ended by itself", "node", n.Name, "how", cmd.ProcessState.String())
	}
	if !again || !n.fleet.sleep(restartDelay) {
		return
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	if n.wanted && n.process == nil && n.held == 0 {
		if err := n.spawn(); err != nil {
			n.fleet.config.Log.Error("a node cannot be started", "node", n.Name, "error", err)
		}
	}
}

// Kill sends SIGKILL to the process, and waits for it to exit. The node stays down until Start. Kill reports whether a process
// was running.
func (n *Node) Kill() bool {
	p, gone := n.expectExit()
	if p == nil {
		return false
	}
	p.Close()
	<-gone
	return true
}

// Stop is like Kill, but sends SIGTERM. It returns an error if the process hangs or exits with an error.
func (n *Node) Stop() error {
	p, gone := n.expectExit()
	if p == nil {
		return nil
	}

	code := p.SignalAndWait(syscall.SIGTERM)
	<-gone
	if code != 0 {
		return fmt.Errorf("%s: exit code %d after SIGTERM: expected 0", n.Name, code)
	}
	return nil
}

// expectExit tells the supervisor that the caller is about to end the node's process. It returns that process, or nil if none is
// running.
func (n *Node) expectExit() (p *proc.Process, gone <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wanted = false
	n.killed = n.process
	return n.process, n.gone
}

// Freeze suspends the process with SIGSTOP, until Unfreeze is called. It reports whether a process was running and is now
// suspended.
func (n *Node) Freeze() bool {
	if !n.signal(syscall.SIGSTOP) {
		return false
	}
	for range 100 {
		if n.stopped() {
			return true
		}
		time.Sleep(time.Millisecond)
	}
	return false
}

// Unfreeze resumes the process after Freeze.
func (n *Node) Unfreeze() { n.signal(syscall.SIGCONT) }

func (n *Node) signal(s syscall.Signal) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process != nil {
		n.process.Signal(s)
	}
	return n.process != nil
}

// stopped reports whether the node's process exists and is suspended by a signal such as SIGSTOP.
func (n *Node) stopped() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process == nil {
		return false
	}

	fields, _ := n.process.ProcStatFields() // empty if the process has just exited
	return len(fields) > 0 && fields[0] == "T"
}

// UnexpectedExitCounts returns the number of unexpected exits of the node's processes, by exit status.
func (n *Node) UnexpectedExitCounts() map[string]int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.exits)
}

// WipeData kills the node and removes its data. If another fault calls Start meanwhile, the start is deferred until the data is
// removed.
func (n *Node) WipeData() error {
	return n.whileStopped(func() error { return os.RemoveAll(n.DataDir()) })
}

// whileStopped kills the node, and keeps it stopped while the callback runs. Only one callback runs at a time. If Start was
// called meanwhile, whileStopped starts the node afterwards.
func (n *Node) whileStopped(do func() error) error {
	n.mu.Lock()
	n.held++
	n.mu.Unlock()

	n.Kill()
	n.disks.Lock()
	err := do()
	n.disks.Unlock()

	n.mu.Lock()
	defer n.mu.Unlock()
	n.held--
	if n.held > 0 || !n.wanted || n.process != nil {
		return err
	}
	return errors.Join(err, n.spawn())
}

// PeakMemoryBytes returns the peak RAM use of the running process, in bytes.
func (n *Node) PeakMemoryBytes() (int64, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process == nil {
		return 0, fmt.Errorf("%s does not run", n.Name)
	}

	return n.process.PeakMemoryBytes()
}

// IsExitBlockedOnDisk reports whether the process is exiting, but still has threads that wait in the kernel for the disk. Nothing
// can kill those threads until the disk works again.
func (n *Node) IsExitBlockedOnDisk() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process == nil {
		return false
	}

	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", n.process.Pid()))
	if err != nil || len(threads) == 0 {
		return false
	}
	for _, path := range threads {
		text, err := os.ReadFile(path)
		if err != nil { // the thread has just ended
			continue
		}
		_, after, _ := bytes.Cut(text, []byte(") ")) // this assumes that no thread name contains ") "
		if len(after) == 0 || !bytes.ContainsRune([]byte("ZXD"), rune(after[0])) {
			return false
		}
	}
	return true
}

package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// node is a Cluster with its state and its directory.
type node struct {
	*Cluster
	st   *state.Store
	dir  string
	disk *logDisk

	users  *semaphore.Weighted // a semaphore: n.use acquires one unit, and n.closeState acquires all units
	closed bool                // the state is closed
}

const maxUsers = 1 << 20

func newNode(c *Cluster, st *state.Store, dir string, disk *logDisk) *node {
	return &node{Cluster: c, st: st, dir: dir, disk: disk, users: semaphore.NewWeighted(maxUsers)}
}

// The method use runs the given function while keeping the state open. If the state is already closed, the method returns false
// without running the function.
func (n *node) use(do func()) bool {
	_ = n.users.Acquire(context.Background(), 1)
	defer n.users.Release(1)
	if !n.closed {
		do()
	}
	return !n.closed
}

// leader returns the name of n's current leader, or "" if n knows of none.
func (n *node) leader() string { return n.raft.LeaderName() }

// members returns n's latest Raft configuration.
func (n *node) members() raft.Configuration { return n.raft.Members() }

// cutLog flushes the state, and truncates the Raft log so that only the given number of entries remain.
func (n *node) cutLog(keep uint64) error {
	_ = n.compactor.CompactionLock.Acquire(context.Background(), 1)
	defer n.compactor.CompactionLock.Release(1)
	return n.compactor.Truncate(keep)
}

// smallState configures a state with a small cache and memtable, which is cheap to open.
var smallState = state.Options{CacheBytes: 1 << 20, MemTableBytes: 256 << 10}

// open starts a node on dir. It does not wait until the node is ready.
func open(ctx context.Context, dir string, change func(*Config)) (*node, error) {
	return openWith(ctx, dir, smallState, change)
}

func openWith(ctx context.Context, dir string, o state.Options, change func(*Config)) (*node, error) {
	return openAt(ctx, dir, filepath.Join(dir, "state"), o, change)
}

func openAt(ctx context.Context, dir, stateDir string, o state.Options, change func(*Config)) (*node, error) {
	cfg := Config{Dir: filepath.Join(dir, "raft"), Name: "a", MinFree: 1, Clock: steadyClock{}, OpenLog: openQuickLog}
	if change != nil {
		change(&cfg)
	}

	disk := new(logDisk)
	disk.attach(&cfg)
	st, err := state.Open(stateDir, o)
	if err != nil {
		return nil, err
	}

	c, err := Open(ctx, cfg, st, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, errors.Join(err, st.Close())
	}
	return newNode(c, st, dir, disk), nil
}

func (n *node) close() error { return errors.Join(n.Cluster.Close(), n.closeState()) }

func (n *node) closeState() error {
	_ = n.users.Acquire(context.Background(), maxUsers)
	defer n.users.Release(maxUsers)
	if n.closed {
		return nil
	}
	n.closed = true
	return n.st.Close()
}

// start opens a node, and waits until it is ready and has a policy. The node is closed when the test ends.
func start(t testing.TB, dir string, change func(*Config)) *node {
	t.Helper()
	return startWith(t, dir, smallState, change)
}

func startWith(t testing.TB, dir string, o state.Options, change func(*Config)) *node {
	t.Helper()
	n, err := openWith(t.Context(), dir, o, change)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.close(); err != nil && n.Err() == nil {
			t.Errorf("close: %v", err)
		}
	})
	if err := n.prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

// restart closes n and opens it again on the same directory.
func (n *node) restart(t *testing.T, change func(*Config)) *node {
	t.Helper()
	if err := n.close(); err != nil {
		t.Fatal(err)
	}

	fresh, err := open(t.Context(), n.dir, change)
	if err != nil {
		t.Fatal(err)
	}

	*n = *fresh
	if err := n.prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

// accreditation returns the key that signs the policies and status statements of all test registries.
var accreditation = sync.OnceValue(func() jws.PrivateKey { return testkit.Key() })

// prepare waits until n is ready. If the registry has no policy yet, it sets one with generous quotas and a short recovery
// window.
func (n *node) prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := n.WaitReady(ctx); err != nil || n.st.Policy() != nil {
		return err
	}

	p := registry.DefaultPolicy("zz")
	p.Accreditation = []jws.Multikey{accreditation().Public().Multikey()}
	p.RecoveryWindow = 1
	p.PerHour = 1000
	p.PerDay = 1000
	p.Deactivations = 1000
	p.Iat = time.Now().Unix()
	msg, err := p.Sign(accreditation())
	if err != nil {
		return err
	}

	signed, err := registry.ParseSignedPolicy([]byte(msg.Compact()))
	if err != nil {
		return err
	}
	_, err = n.Submit(ctx, signed)
	return err
}

// A passport is a minimal wallet for one passport. It signs operations, and keeps the newest accepted one in the field "head".
type passport struct {
	key  jws.PrivateKey
	id   registry.ID
	head registry.OpID
	seq  uint64

	ahead time.Duration // how far the wallet's clock is ahead
}

// serial makes key IDs unique.
var serial atomic.Int64

// newPassport makes a passport with new keys, and the operation that creates it.
func newPassport() (*passport, *registry.Operation) { return newPassportAhead(0) }

// newPassportAhead is like newPassport, but the clock of the wallet is ahead.
func newPassportAhead(ahead time.Duration) (*passport, *registry.Operation) {
	p := &passport{key: testkit.Key(), ahead: ahead}
	op := p.sign(registry.Content{Act: registry.Create, Country: "zz", Record: p.record("first")})
	p.id, p.head = op.ID, op.Name
	return p, op
}

// record returns a record with the passport's rotation key, and one new authentication key named keyID.
func (p *passport) record(keyID string) *registry.Record {
	return &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{p.key.Public().Multikey()},
		Keys: []registry.Key{{ID: keyID, Key: p.spare(), Use: []registry.Use{registry.UseAuth}}},
	}
}

// spare returns a new public key whose private key is discarded.
func (p *passport) spare() jws.Multikey { return testkit.Key().Public().Multikey() }

// The method next signs an operation that follows the head. It does not change the head: call setHead for that.
func (p *passport) next(act registry.Act) *registry.Operation {
	c := registry.Content{Act: act, ID: p.id, Prev: p.head, Seq: p.seq + 1}
	if act == registry.Update {
		c.Record = p.record(fmt.Sprintf("k%d", serial.Add(1)))
	}
	return p.sign(c)
}

func (p *passport) sign(c registry.Content, disclosed ...registry.Disclosure) *registry.Operation {
	c.Iat = time.Now().Add(p.ahead).Unix()
	op, err := c.Sign(p.key, disclosed...)
	if err != nil {
		panic(err)
	}
	return op
}

// setHead records that the registry has accepted op.
func (p *passport) setHead(op *registry.Operation) { p.head, p.seq = op.Name, op.Seq }

// mustSubmit submits op, and fails the test if op is not accepted.
func (n *node) mustSubmit(t testing.TB, op *registry.Operation) state.Result {
	t.Helper()
	r, err := n.Submit(t.Context(), op)
	if err != nil {
		t.Fatalf("submit %s: %v", op.Act, err)
	}
	return r
}

// mustHavePassports requires that the node's state has the newest operation of p.
func (n *node) mustHavePassports(t testing.TB, p *passport) {
	t.Helper()
	v, err := n.st.Record(p.id)
	if err != nil {
		t.Fatalf("acknowledged record %s: %v", p.id, err)
	}
	if v.Head != p.head {
		t.Fatalf("record %s has head %s, want %s", p.id, v.Head, p.head)
	}
}

// mustHaveNoLogGap checks that no entry is missing between the durable state and the first entry of the Raft log. See "Two
// stores, one truth" in DESIGN.md.
func (n *node) mustHaveNoLogGap(t testing.TB) {
	t.Helper()
	if s := n.Status(); n.logFirst() > s.Durable+1 {
		t.Fatalf("the log begins at %d and the state is durable up to %d, want no gap", n.logFirst(), s.Durable)
	}
}

// WaitReady blocks until the node can serve bounded reads. It returns an error if ctx ends, or if the node closes or fails.
func (c *Cluster) WaitReady(ctx context.Context) error {
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()

	for c.freshness.checkBounded() != nil {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		case <-c.life.Failed():
			return c.life.Err()
		case <-c.life.Closing():
			return lifecycle.ErrClosing
		}
	}
	return nil
}

// logFirst returns the index of the first entry in the Raft log.
func (c *Cluster) logFirst() uint64 {
	first, _ := c.data.Log.FirstIndex()
	return first
}

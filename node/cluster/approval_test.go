package cluster

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// A renaming holds an accredited provider and a signed update that renames it.
type renaming struct {
	*passport
	update *registry.Operation
}

func newRenaming(t *testing.T, n *node) renaming {
	t.Helper()
	provider, create := newProvider(t, testkit.Key())
	n.mustSubmit(t, create)
	rogue.Must(n.Submit(timeoutContext(t), activeStatus(t, provider)))

	record := create.Record.Clone()
	record.Name = "Another vault"
	update := provider.sign(registry.Content{Act: registry.Update, ID: provider.id, Prev: provider.head, Seq: 1, Record: record})
	return renaming{provider, update}
}

func (r renaming) status(status registry.OrgStatus, head registry.OpID, key jws.Signer, at time.Time) []byte {
	content := registry.StatusContent{Sub: r.id, Head: head, Status: status, Epoch: 1, Iat: at.Unix()}
	return []byte(rogue.Must(content.Sign(key)).Compact())
}

func (r renaming) approvalBy(key jws.Signer, at time.Time) registry.Signed {
	body := wire.Approval{Operation: string(r.update.Bytes()), Status: string(r.status(registry.OrgActive, r.update.Name, key, at))}
	return rogue.Must(state.ParseSigned(state.ApprovalCommandType, rogue.Must(wire.Encode(body))))
}

func (r renaming) approval() registry.Signed { return r.approvalBy(accreditation(), time.Now()) }

// The method renamed reports whether n has applied the update. It fails the test if the provider's status is pending.
func (r renaming) renamed(t *testing.T, n *node) bool {
	t.Helper()
	v := rogue.Must(n.st.Record(r.id))
	if v.Organisation.OrgStatus == registry.OrgPending {
		t.Errorf("%s shows the provider as pending", n.cfg.Name)
	}
	return v.Head == r.update.Name
}

// An approval combines an organisation's update with the status statement that accredits it. It is one Raft entry, so its two
// parts must be consecutive in the registry's log, even while the leader and a follower receive other writes.
func TestApprovalIsNotInterleavedWithConcurrentWrites(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		follower := f.server(f.followers(leader)[0]).node()
		r := newRenaming(t, leader)
		approval := r.approval()

		var writes []<-chan error
		for i := range 2 * minSplitBatch {
			_, create := newPassport()
			writes = append(writes, submitInBackground(t, leader, create))
			if i%minSplitBatch == 1 {
				writes = append(writes, submitInBackground(t, leader, approval), submitInBackground(t, follower, approval))
			}
		}
		for _, done := range writes {
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}

		again := rogue.Must(follower.Submit(timeoutContext(t), approval))
		if !again.Duplicate || !r.renamed(t, leader) {
			t.Fatalf("the same approval again: got %+v, want the first result", again)
		}

		entries, err := leader.st.LogEntries(again.Position-2, 3)
		if err != nil {
			t.Fatal(err)
		}
		var types []registry.EntryType
		for _, e := range entries {
			types = append(types, e.Type)
		}
		want := []registry.EntryType{registry.EntryUpdate, registry.EntryPending, registry.EntryActive}
		if !slices.Equal(types, want) || entries[0].Time != entries[2].Time {
			t.Errorf("the journal has %+v, want the types %v with one time", entries, want)
		}
		f.mustAgree()
	})
}

func submitInBackground(t *testing.T, n *node, o registry.Signed) <-chan error {
	done := make(chan error, 1)
	ctx := timeoutContext(t)
	go func() {
		_, err := n.Submit(ctx, o)
		done <- err
	}()
	return done
}

func TestRefusedApprovalChangesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		r := newRenaming(t, n)
		expect := func(what string, approval registry.Signed, want registry.Kind) {
			t.Helper()
			if _, err := n.Submit(timeoutContext(t), approval); !errors.Is(err, want) || r.renamed(t, n) {
				t.Errorf("%s: got %v, want %s and the old name", what, err, want)
			}
		}

		expect("another key", r.approvalBy(testkit.Key(), time.Now()), registry.Forbidden)
		expect("a status for a later time", r.approvalBy(accreditation(), time.Now().Add(time.Hour)), registry.Invalid)
		time.Sleep(11 * time.Minute)
		expect("an old update", r.approval(), registry.Invalid)
	})
}

// The approval passes its first validation while a conflicting write is still uncommitted. It must be rejected once that write
// commits.
func TestApprovalIsRevalidatedAfterConflictingWrite(t *testing.T) {
	t.Parallel()
	revocation := func(r renaming, _ *node) registry.Signed {
		return rogue.Must(registry.ParseStatus(r.status(registry.OrgRevoked, r.head, accreditation(), time.Now())))
	}
	newKey := func(_ renaming, n *node) registry.Signed {
		next := *n.st.Policy()
		next.Version++
		next.Accreditation = []jws.Multikey{testkit.Key().Public().Multikey()}
		return rogue.Must(registry.ParseSignedPolicy([]byte(rogue.Must(next.Sign(accreditation())).Compact())))
	}

	for name, earlier := range map[string]func(renaming, *node) registry.Signed{"revocation": revocation, "policy": newKey} {
		runInBubble(t, name, func(t *testing.T) {
			network := newNet()
			f := startClusterOn(t, 3, network, inMemory, nil)
			leader := f.waitSettled()
			r := newRenaming(t, leader)

			network.delay(leader.cfg.Name, "*", 2*batchWait)
			first := submitInBackground(t, leader, earlier(r, leader))
			time.Sleep(batchWait + time.Millisecond) // long enough for the write to be proposed
			synctest.Wait()
			if _, _, err := leader.st.ValidateAndBuildProposal(r.approval(), registry.MillisOf(time.Now())); err != nil {
				t.Fatalf("the first write is applied already: %v", err)
			}

			_, err := leader.Submit(timeoutContext(t), r.approval())
			if !errors.Is(err, registry.Forbidden) || r.renamed(t, leader) {
				t.Errorf("got %v, want a refusal and the old name", err)
			}
			if err := <-first; err != nil {
				t.Error(err)
			}
			if leader.writes.proposer.approvalInFlight() {
				t.Error("the refused approval still counts as in flight")
			}
		})
	}
}

// Each message takes 4 ms, so successive rounds crash the leader at different stages: before the approval arrives, before the
// followers have its entry, after they have it, and after the commit.
func TestApprovalIsAtomicAcrossLeaderCrash(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		f := startClusterOn(t, 3, network, inMemory, nil)
		network.delay("*", "*", 4*time.Millisecond)

		outcomes := map[bool]int{}
		for after := time.Millisecond; after < 20*time.Millisecond; after += 4 * time.Millisecond {
			leader := f.waitSettled()
			follower := f.server(f.followers(leader)[0])
			r := newRenaming(t, leader)
			approval := r.approval()
			f.waitSettled()

			sent := submitInBackground(t, follower.node(), approval)
			time.Sleep(after)
			network.isolate(leader.cfg.Name)
			f.server(leader.cfg.Name).crash(vfs.CrashCloneCfg{})
			err := <-sent

			next := f.leader(leader.cfg.Name)
			renamed := r.renamed(t, next)
			if err == nil && !renamed {
				t.Errorf("crash after %v: an acknowledged approval is lost", after)
			}
			outcomes[renamed]++

			if result, err := next.Submit(timeoutContext(t), approval); err != nil || result.Duplicate != renamed || !r.renamed(t, next) {
				t.Errorf("crash after %v: the retry got %+v, %v, want the new name", after, result, err)
			}
			network.reconnect(leader.cfg.Name, "*")
			f.server(leader.cfg.Name).start()
		}

		if outcomes[true] == 0 || outcomes[false] == 0 {
			t.Errorf("renamed before the retry: %v, want both outcomes", outcomes)
		}
		f.mustAgree()
	})
}

// approvalInFlight must return true until the approval is committed. While it returns true, the node cannot win a later election
// (TestPendingApprovalPreventsNodeFromBecomingLeader).
func TestUncommittedApprovalIsCountedAsPending(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		f := startClusterOn(t, 3, network, inMemory, nil)
		leader := f.waitSettled()
		r := newRenaming(t, leader)

		network.delay(leader.cfg.Name, "*", 2*batchWait)
		sent := submitInBackground(t, leader, r.approval())
		time.Sleep(batchWait + time.Millisecond) // long enough for the approval to be proposed
		synctest.Wait()
		if r.renamed(t, leader) {
			t.Fatal("the approval is applied already")
		}
		if !leader.writes.proposer.approvalInFlight() {
			t.Error("the uncommitted approval does not count as in flight")
		}

		if err := <-sent; err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if leader.writes.proposer.approvalInFlight() {
			t.Error("the committed approval still counts as in flight")
		}
	})
}

// A node may stall after its last validation of an approval, before Raft appends the entry. The node must not become leader again
// until that approval has an outcome. Otherwise Raft could append it in the new term, after another leader has changed the state.
func TestPendingApprovalPreventsNodeFromBecomingLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		stalled := f.server(f.followers(leader)[0]).node()

		stalled.writes.proposer.approvals.Add(1)
		term := stalled.raft.CurrentTerm()
		_ = leader.TransferLeadership(timeoutContext(t), stalled.cfg.Name)
		testkit.Eventually(t, "the node has stood for election", func() bool { return stalled.raft.CurrentTerm() > term })
		if f.waitSettled() == stalled {
			t.Error("the node has won an election")
		}

		stalled.writes.proposer.approvals.Add(-1)
		f.makeLeader(stalled.cfg.Name)
	})
}

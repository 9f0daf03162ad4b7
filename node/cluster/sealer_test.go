package cluster

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// The method seals returns the number of seals in the registry's log. A seal is a leaf that holds the root of the map, as of all
// earlier entries.
func (n *node) seals(t testing.TB) (count int) {
	t.Helper()
	for from := uint64(0); ; {
		entries, err := n.st.LogEntries(from, 1000)
		if err != nil {
			t.Fatal(err)
		}

		for _, e := range entries {
			if e.Type == registry.EntrySeal {
				count++
			}
		}

		if len(entries) == 0 {
			return count
		}
		from += uint64(len(entries))
	}
}

// The method sealed reports whether the registry's log ends in a seal.
func (n *node) sealed() bool {
	last, _ := n.st.LogEntries(max(n.st.NextLogPosition(), 1)-1, 1)
	return len(last) == 1 && last[0].Type == registry.EntrySeal
}

// waitIdle waits until the registry's log ends in a seal and no batch is in flight. Without new writes, the next seal is then a
// minute away, so a test can observe the effect of a single write.
func (n *node) waitIdle(t testing.TB) {
	t.Helper()
	testkit.Eventually(t, "the journal is sealed", func() bool { return n.sealed() && len(n.writes.proposer.slots) == 0 })
}

// mustSeal waits until the registry's log ends in a seal on every node.
func (f *fleet) mustSeal() {
	f.t.Helper()
	for _, s := range f.servers {
		testkit.Eventually(f.t, s.name+" has sealed the journal", func() bool {
			n := s.node()
			return n != nil && n.sealed()
		})
	}
}

// Every leader appends a seal soon after a write. Without new writes, the next seal is not due for another minute.
func TestSealIsAppendedSoonAfterWrites(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		for _, name := range []string{"n1", "n2"} {
			leader := f.makeLeader(name)
			f.mustSeal()
			before := leader.seals(t)
			f.createPassports("n3", 20)
			f.mustSeal()
			if after := f.waitSettled().seals(t); after == before {
				t.Errorf("no seal was made for 20 new entries")
			}
		}
		f.mustAgree()

		n := f.waitSettled()
		due, ok := n.st.NextSealTime()
		if wait := due.Sub(n.st.LastLogEntryTime().Time()); !ok || wait != time.Minute {
			t.Errorf("the next seal of a journal that does not grow is due after %s, %v, want a minute", wait, ok)
		}
	})
}

// earlierRelease wraps a Network so that nodes report a lower maximum cluster version, as an earlier release would. The field
// "known" holds that version.
type earlierRelease struct {
	peerrpc.Network
	known *atomic.Uint32
}

func (n earlierRelease) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	links, err := n.Network.Connect(address, answer)
	return &earlierReleaseLinks{links, n.known}, err
}

type earlierReleaseLinks struct {
	peerrpc.Links
	known *atomic.Uint32
}

func (l *earlierReleaseLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if method == peerrpc.MethodFollowerReport {
		var sent report.Report
		if err := peerrpc.Decode(request, &sent); err != nil {
			return nil, err
		}
		sent.MaxClusterVersion = min(sent.MaxClusterVersion, l.known.Load())
		var err error
		if request, err = peerrpc.Encode(sent); err != nil {
			return nil, err
		}
	}

	answer, err := l.Links.Call(ctx, name, method, request)
	var hello startup.HelloReply
	if method == peerrpc.MethodHello && err == nil && peerrpc.DecodeReply(answer, &hello) == nil {
		hello.MaxClusterVersion = min(hello.MaxClusterVersion, l.known.Load())
		return peerrpc.EncodeReply(hello, nil)
	}
	return answer, err
}

// A registry from a release without a transparency log is upgraded while clients write. Each node independently adds the existing
// entries to its Merkle log, and then the cluster version is raised.
func TestOnlineUpgradeBackfillsTransparencyLog(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		known := new(atomic.Uint32)
		known.Store(state.VersionWithLog - 1)
		f := startCluster(t, 3, func(_ string, c *Config) {
			c.Net = earlierRelease{c.Net, known}
			c.ReportWait = time.Second
		})

		raise := func(clusterVersion uint32) {
			t.Helper()
			testkit.Eventually(t, "a higher cluster version", func() bool {
				_, err := f.waitSettled().SubmitClusterVersion(timeoutContext(t), clusterVersion)
				return err == nil || strings.Contains(err.Error(), "already")
			})
		}

		// Write at the last cluster version without a transparency log.
		raise(state.VersionWithLog - 1)
		before := f.createPassports("n1", 50)
		if count := f.waitSettled().seals(t); count != 0 {
			t.Fatalf("%d seals before the cluster version of the log, want 0", count)
		}

		for _, s := range f.servers {
			testkit.Eventually(t, s.name+" has put the journal into its log", func() bool { return s.node().st.EntriesLeftToBackfill() == 0 })
		}

		// Keep writing while the nodes report the new release and the cluster version is raised.
		stop := make(chan struct{})
		writing := make(chan []*passport, 1)
		go func() {
			var all []*passport
			defer func() { writing <- all }()
			for {
				p, op := newPassport()
				f.write("n2", op)
				all = append(all, p)
				select {
				case <-stop:
					return
				case <-time.After(200 * time.Millisecond): // long enough for the followers to catch up
				}
			}
		}()

		known.Store(state.MaxClusterVersion)
		raise(state.MaxClusterVersion)
		f.mustSeal()
		close(stop)
		during := <-writing
		f.mustSeal()
		f.mustHavePassports("n3", before...)
		f.mustHavePassports("n3", during...)
		f.mustAgree()

		// The upgrade appends the current policy to the registry's log exactly once.
		entries, err := f.waitSettled().st.LogEntries(0, 1000)
		if err != nil {
			t.Fatal(err)
		}

		policies := 0
		for _, e := range entries {
			if e.Type == registry.EntryPolicy {
				policies++
				if e.Seq != 0 || e.Position < uint64(len(before)) {
					t.Errorf("the policy in force is entry %d with seq %d, want seq 0, after the entries from before", e.Position, e.Seq)
				}
			}
		}

		if policies != 1 {
			t.Errorf("%d policies in the journal, want the one in force", policies)
		}
	})
}

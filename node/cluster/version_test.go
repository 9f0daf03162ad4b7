package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// otherRelease wraps a Network so that peers appear to send the given hello reply, as nodes of another release would.
type otherRelease struct {
	peerrpc.Network
	hello startup.HelloReply
}

func (n otherRelease) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	links, err := n.Network.Connect(address, answer)
	return &otherReleaseLinks{links, n.hello}, err
}

type otherReleaseLinks struct {
	peerrpc.Links
	hello startup.HelloReply
}

func (l *otherReleaseLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if method == peerrpc.MethodHello && l.hello.HasRun {
		return peerrpc.EncodeReply(l.hello, nil)
	}
	return l.Links.Call(ctx, name, method, request)
}

func (l *otherReleaseLinks) Probe(context.Context, string, string, string, []byte) ([]byte, error) {
	return peerrpc.EncodeReply(l.hello, nil)
}

// A node whose release does not support the cluster version cannot join, because it would stop at the first entry that it had to
// apply.
func TestOutdatedReleaseCannotJoin(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			c.Net = otherRelease{c.Net, startup.HelloReply{MaxClusterVersion: 0, Version: "of old"}}
		})
		leader := f.waitSettled()
		err := leader.AddMember(timeoutContext(t), peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, false)
		want := fmt.Sprintf("release of old, which supports cluster versions up to 0, and this registry is at cluster version %d",
			state.MaxClusterVersion)
		if !errors.Is(err, registry.Conflict) || !strings.Contains(err.Error(), want) {
			t.Errorf("Join of an old release: got %v, want Conflict with %q", err, want)
		}
		if startup.IsMember(leader.members(), "n4") {
			t.Error("n4 is a member after its join was refused")
		}
	})
}

// A member without data does not start if its release is too old for the cluster version. Once admitted, it could not
// apply the log.
func TestEmptyMemberWithOutdatedReleaseDoesNotStart(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, func(name string, c *Config) {
			if name == "n4" {
				c.Net = otherRelease{
					c.Net,
					startup.HelloReply{
						HasRun: true, Version: "to come",
						ClusterVersion: state.MaxClusterVersion + 1, MaxClusterVersion: state.MaxClusterVersion + 1,
					},
				}
			}
		})

		leader := f.waitSettled()
		leader.mustAddReplica(t, "n4")
		n4 := f.add("n4", true)
		n4.start()
		testkit.Eventually(t, "n4 begins or gives up", func() bool { return n4.node() != nil || n4.err() != nil })

		want := fmt.Sprintf("to come, is at cluster version %d", state.MaxClusterVersion+1)
		if err := n4.err(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("start of n4: got %v, want Invalid with %q", err, want)
		}
	})
}

// A new registry needs no upgrade, because its first leader raises the cluster version before anything is written.
func TestNewRegistryStartsAtNewestClusterVersion(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		if got := f.waitSettled().st.ClusterVersion(); got != state.MaxClusterVersion {
			t.Errorf("the cluster version is %d, want %d", got, state.MaxClusterVersion)
		}
	})
}

// A registry starts at the highest cluster version even if one of its founding nodes misses the first election. That node waits
// for the leader to admit it, while the leader waits for the node's status report. These two waits must not deadlock. If they
// did, the registry would start at version 1, which has no proofs.
func TestBootstrapUsesNewestVersionDespiteLateNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		var elected atomic.Bool
		network.onCall = func(from, _, _ string, _ []byte) error {
			if from == "n3" && !elected.Load() { // n3 responds to calls, but cannot contact the other founders
				return errors.New("connection refused")
			}
			return nil
		}

		f := newFleet(t, 3, network, nil)
		for _, s := range f.servers {
			s.start()
		}

		clusterVersion := f.leader().st.ClusterVersion()
		elected.Store(true)
		if clusterVersion != state.MaxClusterVersion {
			t.Errorf("the registry began at cluster version %d, want %d", clusterVersion, state.MaxClusterVersion)
		}
		f.prepare()
		f.mustAgree()
	})
}

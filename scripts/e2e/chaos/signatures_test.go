//go:build e2e && linux

package chaos

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
)

// Three successive leaders each append a passport change with a bad signature to the Raft log. Two of them exit as a result, so
// the cluster needs five voters to keep a majority.
func TestLeaderCannotApplyOperationWithBadSignature(t *testing.T) {
	testkit.SkipIfShort(t)
	s := sitetest.New(t)
	s.Program = proc.DcannBinaryPath(t, "chaos")
	s.Env = append(s.Env, "DCANN_CHAOS_SPOIL="+s.Path("spoil"))
	urls := s.InitCluster("xa", 5)
	for i := range urls {
		s.StartNode(fmt.Sprintf("xa/n%d", i+1))
	}
	s.AwaitHealthy(urls)

	holder := testkit.Key()
	sign := func(content registry.Content, rotation jws.PrivateKey) *registry.Operation {
		content.Iat = time.Now().Unix()
		if content.Act != registry.Deactivate {
			content.Record = &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{rotation.Public().Multikey()},
				Strands: registry.PadStrands(nil)}
		}
		op, err := content.Sign(holder)
		s.Must(err)
		return op
	}
	submit := func(url string, op *registry.Operation) error {
		c, err := client.New(url, client.Options{})
		s.Must(err)
		defer c.Close()
		_, err = c.Submit(t.Context(), op.Bytes())
		return err
	}
	awaitCreate := func() (op *registry.Operation) {
		op = sign(registry.Content{Act: registry.Create, Country: "xa"}, holder)
		s.RetryUntilOK(func() error { return submit(urls[0], op) })
		return op
	}

	passport := awaitCreate()
	honest := slices.Clone(urls)
	for i, fault := range []struct {
		mode string
		act  registry.Act
	}{{"damage", registry.Update}, {"forge", registry.Update}, {"forge", registry.Deactivate}} {
		leader := len(honest)
		name := fmt.Sprintf("n%d", leader)
		s.RetryUntilOK(func() error { return s.TryMakeLeader(name) })

		op := sign(registry.Content{Act: fault.act, ID: passport.ID, Prev: passport.Name, Seq: 1}, testkit.Key())
		s.WriteFile("spoil", fault.mode+" "+string(op.Bytes()))
		forger := s.Running["xa/"+name]
		if fault.mode == "forge" {
			delete(s.Running, "xa/"+name) // this leader is expected to exit
		}
		err := submit(urls[leader-1], op)

		if fault.mode == "damage" && (!errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), "damaged")) {
			t.Fatalf("the damaged write: got %v, want a refusal that names the damage", err)
		}
		if fault.mode == "forge" {
			select {
			case <-forger.Done():
			case <-time.After(2 * sitetest.Timeout):
				t.Fatalf("%s still runs with its forgery:\n%s", name, forger.CapturedOutput())
			}
			honest = honest[:leader-1]
		}

		// The registry accepts and proves writes again, and the passport is unchanged on every honest node.
		later := awaitCreate()
		for _, url := range honest {
			s.AwaitResponseContaining(url+"/v1/records/"+string(passport.ID)+"?consistency=linearizable", `"seq":0`)
			s.AwaitResponseContaining(url+"/metrics", fmt.Sprintf("dcann_raft_bad_signatures_total %d\n", i+1))
			s.RetryUntilOK(func() error {
				_, err := s.TryRun("resolve --registry %s --trust xa/trust.txt %s %s", url, later.ID, passport.ID)
				return err
			})
		}
	}
}

package auditor

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// mustSucceed panics if a setup step fails. For steps that return a value, use rogue.Must.
func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

// fixture is a registry that may cheat, its node, and an auditor.
type fixture struct {
	testing.TB
	*rogue.Registry
	*Auditor
	node *rogue.Node
}

// newFixture returns a registry with a policy, a provider, a passport and the passport's strand. These four subjects take up six
// leaves. The registry's SealAndSnapshot method adds a leaf, and returns a handler that serves the log as of that leaf.
func newFixture(t testing.TB) *fixture {
	f := &fixture{TB: t, Registry: rogue.New(), node: rogue.NewNode()}
	f.Auditor = New(Config{
		Data: t.TempDir(), Trust: rogue.Must(proof.ParseLogs([]byte("log " + f.VerifierKey()))), Now: time.Now,
		Nodes: []*client.Client{clientOf(f.node)},
	})
	t.Cleanup(func() {
		f.restart()
		f.node.Close()
	})
	return f
}

func clientOf(n *rogue.Node) *client.Client {
	return rogue.Must(client.New(n.URL, client.Options{Timeout: 2 * time.Minute}))
}

// restart closes the auditor, and starts a new one on the same data directory.
func (f *fixture) restart() {
	next := New(f.config)
	if err := f.Close(); err != nil {
		f.Fatal(err)
	}
	f.Auditor = next
}

// expectAudit makes the node serve h, and runs an audit. It expects an error that has the given kind and contains the given text.
// A nil kind means success.
func (f *fixture) expectAudit(h http.Handler, kind error, text string) error {
	f.Helper()
	f.node.SetHandler(h)
	err := f.AuditPublishedCheckpoints(f.Context())
	if !errors.Is(err, kind) || err != nil && !strings.Contains(err.Error(), text) {
		f.Fatalf("audit: got %v, want %v with %q", err, kind, text)
	}
	return err
}

// file returns the path of one of the auditor's files for the current log.
func (f *fixture) file(name string) string {
	return rogue.Must(witness.MakeLogDir(f.config.Data, f.Origin)).FilePath(name)
}

// An interrupted audit continues after the last complete batch, without fetching the earlier tiles again.
func TestAuditResumesAfterRestart(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	early := f.SealAndSnapshot()
	f.expectAudit(early, nil, "")

	f.AppendFillerLeaves(batchLeaves + 1000)
	v := f.SealAndSnapshot()

	// Freeze the auditor's clock. On a busy machine, the audits below can take so long that the seal would become too old.
	sealedAt := time.Now()
	f.config.Now = func() time.Time { return sealedAt }

	withoutTile := func(tile string) http.HandlerFunc {
		return func(out http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.URL.Path, "/tile/entries/"+tile) {
				v.ServeHTTP(out, r)
			}
		}
	}

	// A batch is 256 tiles, so the audit fails in the second batch.
	f.expectAudit(withoutTile("258"), registry.Unavailable, "does not serve")

	f.restart()
	mustSucceed(os.Truncate(f.file("leaves"), (batchLeaves+500)*merkle.LeafSize+3)) // simulate a torn write

	// The resumed audit must not fetch tiles 000 to 099. Its subject count includes the new passports and the fixture's four
	// subjects.
	f.expectAudit(withoutTile("0"), nil, "")
	if p := f.Progress(); p.Audited != v.Size || p.Size != v.Size || p.Subjects != batchLeaves+1004 {
		t.Errorf("got the progress %+v, want %d leaves audited and %d subjects", p, v.Size, batchLeaves+1004)
	}
	f.expectAudit(early, nil, "") // a node that is behind
}

// A signed checkpoint that breaks the rules gives a MisbehaviourError with Final set, and evidence that others can check.
func TestProvenMisbehaviourStopsAuditPermanently(t *testing.T) {
	t.Parallel()
	// Each map key is a substring of the expected error. The "earlier" parameter is a copy of the registry without its last 600
	// entries.
	for want, misbehave := range map[string]func(r, earlier *rogue.Registry) rogue.Snapshot{
		"seals a wrong map": func(r, earlier *rogue.Registry) rogue.Snapshot {
			r.CopyMapFrom(earlier)
			return r.SealAndSnapshot()
		},
		"was not deactivated": func(r, _ *rogue.Registry) rogue.Snapshot {
			r.EraseAlice()
			return r.SealAndSnapshot()
		},
		"final only after 72h": func(r, _ *rogue.Registry) rogue.Snapshot {
			r.DeactivateAlice()
			r.Skew = time.Minute
			r.EraseAlice()
			return r.SealAndSnapshot()
		},
		"under its old origin": func(r, _ *rogue.Registry) rogue.Snapshot {
			r.TimelineNumber++
			return r.SealAndSnapshot()
		},
		// These three are forks that are shorter than, as long as, and longer than the audited log of 607 leaves.
		"with the one of size 7": func(_, earlier *rogue.Registry) rogue.Snapshot { return earlier.SealAndSnapshot() },
		"it has signed the roots": func(_, earlier *rogue.Registry) rogue.Snapshot {
			earlier.AppendFillerLeaves(600)
			return earlier.SealAndSnapshot()
		},
		"size 907 does not begin": func(_, earlier *rogue.Registry) rogue.Snapshot {
			earlier.AppendFillerLeaves(900)
			return earlier.SealAndSnapshot()
		},
	} {
		t.Run(want, func(t *testing.T) {
			f := newFixture(t)
			earlier := f.Fork()
			f.AppendFillerLeaves(600)
			honest := f.SealAndSnapshot()
			f.expectAudit(honest, nil, "")

			f.restart()
			found := f.expectAudit(misbehave(f.Registry, earlier), registry.Unverifiable, want).(*MisbehaviourError)
			proved, err := audit.Check(bytes.NewReader(rogue.Must(os.ReadFile(found.Evidence))), f.config.Trust)
			if err != nil || proved.Detail != found.Detail || !found.Final {
				t.Errorf("got the finding %+v, whose evidence proves %v, %v, want a final finding with the same detail", found, proved, err)
			}

			// Neither an honest log nor a restart clears the error.
			f.expectAudit(honest, registry.Unverifiable, want)
			f.restart()
			f.expectAudit(honest, registry.Unverifiable, "found to misbehave")
		})
	}
}

// Bad data that is not signed with the log's key fails one audit, but does not stop later audits.
func TestForgedResponseIsNotReportedAsMisbehaviour(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	forged := f.Fork()
	forged.EraseAlice()
	f.UpdateAlice()
	v := f.SealAndSnapshot()
	altered := v
	altered.Leaves = forged.SealAndSnapshot().Leaves

	// The node serves forged leaves, then a log with another key, then errors, and at last the honest log.
	f.expectAudit(altered, registry.Unavailable, "do not fit")
	f.expectAudit(rogue.New().SealAndSnapshot(), registry.Unverifiable, "trusted key")
	f.expectAudit(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(out, registry.Invalid) }), registry.Unavailable, "")
	f.expectAudit(v, nil, "")

	// Corrupt the auditor's leaves file and delete its state. Once auditedFile is removed too, the auditor starts again from the
	// beginning of the log.
	f.restart()
	mustSucceed(os.RemoveAll(f.file(stateDir)))
	leaves := rogue.Must(os.ReadFile(f.file("leaves")))
	leaves[merkle.LeafSize-1]++
	mustSucceed(os.WriteFile(f.file("leaves"), leaves, 0o600))
	f.expectAudit(f.SealAndSnapshot(), registry.Invalid, "damaged")
	mustSucceed(os.Remove(f.file(auditedFile)))
	f.expectAudit(f.SealAndSnapshot(), nil, "")
}

func TestAuditUsesAnotherNodeIfOneIsFaulty(t *testing.T) {
	t.Parallel()
	f, bad := newFixture(t), rogue.NewNode()
	defer bad.Close()
	f.config.Nodes = []*client.Client{clientOf(bad), clientOf(f.node)}

	// The faulty node lags, serves another registry, or responds with 404.
	for _, badHandler := range []http.Handler{f.SealAndSnapshot(), rogue.New().SealAndSnapshot(), http.NotFoundHandler()} {
		bad.SetHandler(badHandler)
		f.restart()
		v := f.SealAndSnapshot()
		f.expectAudit(v, nil, "")
		if f.Progress().Audited != v.Size {
			t.Errorf("got %+v, want size %d", f.Progress(), v.Size)
		}
	}
}

// The registry erases a passport a minute after its deactivation, although the policy requires 72 hours. The registry then stops
// serving the policy's bundle. The auditor must use the policy that it fetched in the previous audit.
func TestAuditorUsesCachedPolicyIfRegistryWithholdsIt(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.DeactivateAlice()
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.Skew = time.Minute
	f.EraseAlice()
	v := f.SealAndSnapshot()
	f.expectAudit(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
			v.ServeHTTP(out, r)
		}
	}), registry.Unverifiable, "final only after 72h")
}

// A seal that is ten minutes behind or ahead of the auditor's clock is refused. Skew shifts the registry's clock.
func TestSealWithWrongTimeIsNotApproved(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Skew = -10 * time.Minute
	slow := f.SealAndSnapshot()
	f.expectAudit(slow, registry.Unverifiable, "a clock is wrong")
	f.Skew = 0
	f.expectAudit(f.SealAndSnapshot(), nil, "")
	f.expectAudit(slow, registry.Unverifiable, "a clock is wrong")
	f.Skew = 10 * time.Minute
	f.expectAudit(f.SealAndSnapshot(), registry.Unverifiable, "a clock is wrong")
}

package auditor

import (
	"bytes"
	"errors"
	"flag"
	"net/http"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// world is a registry that may cheat, its node, and an auditor.
type world struct {
	testing.TB
	*rogue.Registry
	*Auditor
	node *rogue.Node
}

func newWorld(t testing.TB) *world {
	w := &world{TB: t, Registry: rogue.New(), node: rogue.NewNode()}
	w.Auditor = New(Config{
		Data: t.TempDir(), Trust: rogue.Must(proof.ParseLogs([]byte("log " + w.Key()))), Now: time.Now,
		Nodes: []*client.Client{clientOf(w.node)},
	})
	t.Cleanup(func() { w.restart(); w.node.Close() })
	return w
}

func clientOf(n *rogue.Node) *client.Client {
	return rogue.Must(client.New(n.URL, client.Options{Timeout: 2 * time.Minute}))
}

func (w *world) restart() { w.Auditor = rogue.Must(New(w.config), w.Close()) }

// audits shows something to the auditor, and expects an error of this kind, or nil.
func (w *world) audits(h http.Handler, kind error, text string) error {
	w.Helper()
	w.node.Show(h)
	err := w.AuditPublished(w.Context())
	if !errors.Is(err, kind) || err != nil && !strings.Contains(err.Error(), text) {
		w.Fatalf("%v: expected %v with %q", err, kind, text)
	}
	return err
}

func (w *world) file(name string) string {
	return rogue.Must(witness.MakeDir(w.config.Data, w.Origin)).File(name)
}

func TestAnAuditGoesOnWhereItLeftOff(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	early := w.Seal()
	w.audits(early, nil, "")
	w.Grow(batchLeaves + 1000)
	v := w.Seal()
	without := func(tile string) http.HandlerFunc {
		return func(out http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.URL.Path, "/tile/entries/"+tile) {
				v.ServeHTTP(out, r)
			}
		}
	}
	w.audits(without("258"), registry.Unavailable, "does not serve")
	w.restart()
	rogue.Must(0, os.Truncate(w.file("leaves"), (batchLeaves+500)*merkle.LeafSize+3)) // what a crash may leave
	w.audits(without("0"), nil, "")
	if p := w.Progress(); p.Audited != v.Size || p.Size != v.Size || p.Subjects != batchLeaves+1004 {
		t.Errorf("%+v", p)
	}
	w.audits(early, nil, "") // a node that is behind
}

func TestALieEndsTheAuditForGood(t *testing.T) {
	t.Parallel()
	for want, lie := range map[string]func(r, earlier *rogue.Registry) rogue.View{
		"seals a wrong map":   func(r, earlier *rogue.Registry) rogue.View { r.TakeMap(earlier); return r.Seal() },
		"was not deactivated": func(r, _ *rogue.Registry) rogue.View { r.Erase(); return r.Seal() },
		"final only after 72h": func(r, _ *rogue.Registry) rogue.View {
			r.Deactivate()
			r.Skew = time.Minute
			r.Erase()
			return r.Seal()
		},
		"under its old origin":    func(r, _ *rogue.Registry) rogue.View { r.Epoch++; return r.Seal() },
		"with the one of size 7":  func(_, earlier *rogue.Registry) rogue.View { return earlier.Seal() },
		"it has signed the roots": func(_, earlier *rogue.Registry) rogue.View { earlier.Grow(600); return earlier.Seal() },
		"size 907 does not begin": func(_, earlier *rogue.Registry) rogue.View { earlier.Grow(900); return earlier.Seal() },
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t)
			earlier := w.Fork()
			w.Grow(600)
			honest := w.Seal()
			w.audits(honest, nil, "")
			w.restart()
			found := w.audits(lie(w.Registry, earlier), registry.Unverifiable, want).(*Finding)
			proved, err := audit.Check(bytes.NewReader(rogue.Must(os.ReadFile(found.Evidence))), w.config.Trust)
			if err != nil || proved.Detail != found.Detail || !found.Final {
				t.Errorf("%+v: its evidence proves %v, %v", found, proved, err)
			}
			w.audits(honest, registry.Unverifiable, want)
			w.restart()
			w.audits(honest, registry.Unverifiable, "found to lie")
		})
	}
}

func TestWhatTheLogHasNotSignedIsNoLie(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	forged := w.Fork()
	forged.Erase()
	w.Update()
	v := w.Seal()
	altered := v
	altered.Leaves = forged.Seal().Leaves
	w.audits(altered, registry.Unavailable, "do not fit")
	w.audits(rogue.New().Seal(), registry.Unverifiable, "trusted key")
	w.audits(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { rogue.Refuse(out, registry.Invalid) }), registry.Unavailable, "")
	w.audits(v, nil, "")

	w.restart()
	leaves := rogue.Must(os.ReadFile(w.file("leaves")))
	leaves[merkle.LeafSize-1]++
	rogue.Must(0, os.WriteFile(w.file("leaves"), leaves, 0o600))
	w.audits(w.Seal(), registry.Invalid, "damaged")
	rogue.Must(0, os.Remove(w.file(auditedFile)))
	w.audits(w.Seal(), nil, "")
}

func TestOneHonestNodeIsEnough(t *testing.T) {
	t.Parallel()
	w, bad := newWorld(t), rogue.NewNode()
	defer bad.Close()
	w.config.Nodes = []*client.Client{clientOf(bad), clientOf(w.node)}
	for _, progress := range []http.Handler{w.Seal(), rogue.New().Seal(), http.NotFoundHandler()} {
		bad.Show(progress)
		w.restart()
		v := w.Seal()
		w.audits(v, nil, "")
		if w.Progress().Audited != v.Size {
			t.Errorf("%+v: expected size %d", w.Progress(), v.Size)
		}
	}
}

func TestAPolicyIsNotForgottenWhenItIsWithheld(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Deactivate()
	w.audits(w.Seal(), nil, "")
	w.Skew = time.Minute
	w.Erase()
	v := w.Seal()
	w.audits(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
			v.ServeHTTP(out, r)
		}
	}), registry.Unverifiable, "final only after 72h")
}

func TestAWrongClockIsNotApproved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Skew = -10 * time.Minute
	slow := w.Seal()
	w.audits(slow, registry.Unverifiable, "a clock is wrong")
	w.Skew = 0
	w.audits(w.Seal(), nil, "")
	w.audits(slow, registry.Unverifiable, "a clock is wrong")
	w.Skew = 10 * time.Minute
	w.audits(w.Seal(), registry.Unverifiable, "a clock is wrong")
}

var subjects = flag.Int("subjects", 1_000_000, "of the log in BenchmarkAudit")

// BenchmarkAudit audits a log of new passports with a seal after every 1,024, over HTTP and with all files.
// The server runs in the same process.
func BenchmarkAudit(b *testing.B) {
	w := newWorld(b)
	now, whole := time.Now(), new(merkle.WholeMap[struct{}])
	var leaves []merkle.Leaf
	for i := range *subjects {
		l := rogue.Must(merkle.NewLeaf(merkle.TypeCreate, merkle.RecordKey(strconv.Itoa(i)), 0, now.UnixMilli(), [32]byte{}))
		opening, _ := whole.Edit(l.Subject())
		*opening, leaves = opening.Next(l), append(leaves, l)
		if i%1024 == 1023 || i == *subjects-1 {
			leaves = append(leaves, rogue.Must(merkle.NewSeal(whole.Root(), 1, now.UnixMilli())))
		}
	}
	v := w.Seal().With(leaves)
	w.config.Now, whole = func() time.Time { return now }, nil
	heap := func() (m runtime.MemStats) { runtime.GC(); runtime.ReadMemStats(&m); return m }
	before := heap()
	for b.Loop() {
		w.config.Data = b.TempDir()
		w.restart()
		w.audits(v, nil, "")
	}
	b.ReportMetric(float64(b.N)*float64(v.Size)/b.Elapsed().Seconds(), "leaves/s")
	b.ReportMetric(float64(heap().HeapAlloc-before.HeapAlloc)/(1<<20), "heap-MiB")
	w.restart()
	began := time.Now()
	w.audits(v, nil, "")
	b.ReportMetric(time.Since(began).Seconds(), "restart-s")
}

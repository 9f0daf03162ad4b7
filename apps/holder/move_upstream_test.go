package holder

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// faultyUpstream is an in-memory storage server that follows docs/apps/upstream.md, but injects random faults. The gate's scratch
// folder is exempt, since a fault there would fail the gate's contract test and so block every move.
type faultyUpstream struct {
	mu        sync.Mutex
	random    *rand.Rand
	files     map[string]string // by path
	recursive bool              // DELETE removes a folder with its contents, instead of returning 409
	lasting   map[string]bool   // by fault name + path: whether that fault is permanent for the path
	always    float64           // the fraction of paths with a permanent fault
	sometimes float64           // the probability of each transient fault, per response
}

func (u *faultyUpstream) errs(mistake, path string) bool {
	if path == "/" || strings.Contains(path, "dcann-scratch-") || u.always+u.sometimes == 0 {
		return false
	}
	if _, decided := u.lasting[mistake+path]; !decided {
		u.lasting[mistake+path] = u.random.Float64() < u.always
	}
	return u.lasting[mistake+path] || u.random.Float64() < u.sometimes
}

func (u *faultyUpstream) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	u.mu.Lock()
	defer u.mu.Unlock()

	path := r.URL.Path
	content, exists := u.files[path]
	children := u.children(path)
	reading := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch {
	case r.Method == http.MethodPut:
		u.files[path] = string(body)
	case !reading && r.Method != http.MethodDelete:
		w.WriteHeader(http.StatusMethodNotAllowed)
	case !exists && children == nil && path != "/", reading && u.errs("404", path):
		w.WriteHeader(http.StatusNotFound)
	case reading && exists:
		w.Header().Set("Content-Length", fmt.Sprint(len(content)))
		fmt.Fprint(w, content)
	case reading:
		u.list(w, path, children)
	case exists:
		delete(u.files, path)
	case u.recursive:
		maps.DeleteFunc(u.files, func(file, _ string) bool { return strings.HasPrefix(file, path) })
	default:
		w.WriteHeader(http.StatusConflict)
	}
}

func (u *faultyUpstream) children(dir string) (names []string) {
	for path := range u.files {
		if rest, inside := strings.CutPrefix(path, dir); inside && strings.HasSuffix(dir, "/") {
			names = append(names, strings.SplitAfter(rest, "/")[0])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (u *faultyUpstream) list(w http.ResponseWriter, dir string, children []string) {
	var contains []map[string]any
	for _, name := range children {
		if u.errs("stop", dir+name) {
			break
		}
		if !u.errs("omit", dir+name) {
			contains = append(contains, map[string]any{"id": (&url.URL{Path: name}).String(), "size": len(u.files[dir+name])})
		}
	}
	w.Header().Set("Content-Type", "application/ld+json")
	_ = json.MarshalWrite(w, map[string]any{"contains": contains})
}

// The repair method stops injecting faults, and returns the stored files.
func (u *faultyUpstream) repair() map[string]string {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.always = 0
	u.sometimes = 0
	return maps.Clone(u.files)
}

// randomFiles returns the contents of some files in up to three levels of folders, by name.
func randomFiles(random *rand.Rand) map[string]string {
	files := map[string]string{}
	for i := range 1 + random.IntN(30) {
		var name string
		for range random.IntN(4) {
			name += []string{"2025/", "a b/", "z/"}[random.IntN(3)]
		}
		name += fmt.Sprint([]string{"f", ".f", "é:"}[random.IntN(3)], i)
		files[name] = "content of " + name
	}
	return files
}

func TestMoveFromFaultyUpstreamLosesNoFile(t *testing.T) {
	t.Parallel()
	for run := range uint64(40) {
		t.Run(fmt.Sprint("seed ", testkit.FaultSeed(), " run ", run), func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) { moveFromFaultyUpstream(t, rand.New(rand.NewPCG(testkit.FaultSeed(), run))) })
		})
	}
}

func moveFromFaultyUpstream(t *testing.T, random *rand.Rand) {
	ctx := t.Context()
	oldFolder := []string{"accounts/1", "accounts/anna@example.org"}[random.IntN(2)]
	files := randomFiles(random)
	server := &faultyUpstream{random: rand.New(rand.NewPCG(random.Uint64(), 0)), recursive: random.IntN(2) == 0,
		files: map[string]string{}, lasting: map[string]bool{},
		always: []float64{0, 0.03, 0.1}[random.IntN(3)], sometimes: []float64{0, 0.01, 0.1}[random.IntN(3)]}
	correct := server.always+server.sometimes == 0
	for name, content := range files {
		server.files["/"+oldFolder+"/"+name] = content
	}

	w := gatetest.NewForSynctest(t)
	behind := rogue.Must(upstream.New(memnet.Serve(t, server).URL, upstream.Options{Transport: memnet.Transport()}))
	old := w.NewVault(func(c *gate.Config) { c.Upstream = behind })
	next := w.NewVault(nil)
	anna := w.NewPassport()
	from := registry.Strand{ID: "purchases", Provider: old.ID}
	from.Path = rogue.Must(old.Gate.AssignFolder(ctx, anna.ID, from.ID, oldFolder)).Path
	to := registry.Strand{ID: from.ID, Provider: next.ID, Path: rogue.Must(anna.SessionAt(next).Place(ctx, from.ID, "")).Path}

	// The holder repeats the command after each failure, and eventually adds --abandon.
	source := folder{Session: anna.SessionAt(old), strand: from.ID, path: from.Path, vault: "old"}
	target := folder{Session: anna.SessionAt(next), strand: to.ID, path: to.Path, vault: "next"}
	m := &move{from: from, to: to, unnoted: true, copier: &copier{device: &Device{Wallet: &wallet.Wallet{Say: t.Logf}},
		source: source, target: target, copied: map[string]version{}, spared: map[string]bool{}, onlyCopies: true,
		guard: func(context.Context) error { return nil }}}
	err := errors.New("not begun")
	for attempt := 0; attempt < 8 && err != nil; attempt++ {
		err = m.attempt(ctx, MoveOptions{Final: true, Abandon: attempt >= 3})
		t.Logf("attempt %d: %v", attempt, err)
	}

	left := server.repair()
	for name, content := range files {
		if left["/"+oldFolder+"/"+name] != content && contentAt(ctx, target, name) != content {
			t.Errorf("%s is whole at neither vault", name)
		}
	}
	if correct && (err != nil || len(left) > 0) {
		t.Errorf("at a correct upstream, the move ends with %v and leaves %q", err, left)
	}

	// A month later, the gate purges the folder's database row.
	w.AdvanceClock(30 * 24 * time.Hour)
	rogue.Must(0, old.Gate.RunMaintenance(ctx))
	bob := w.NewPassport().ID
	for _, overlapping := range []string{oldFolder, "accounts", oldFolder + "/2025"} {
		if _, err := old.Gate.AssignFolder(ctx, bob, "purchases", overlapping); !errors.Is(err, vault.Conflict) {
			t.Errorf("giving %s to another customer: got %v, want %v", overlapping, err, vault.Conflict)
		}
	}

	rogue.Must(old.Gate.CustomerManager().Erase(ctx, anna.ID))
	if left := server.repair(); len(left) > 0 {
		t.Errorf("the erasure has left %q", left)
	}
	rogue.Must(old.Gate.AssignFolder(ctx, bob, "purchases", oldFolder))
}

// The attempt method runs the copy and delete steps of one move command.
func (m *move) attempt(ctx context.Context, o MoveOptions) error {
	m.sent = nil
	m.missed = nil
	if o.Abandon {
		m.source.abandonUnlisted()
	}
	if !m.swapped {
		if err := m.untilEqual(ctx); err != nil {
			return err
		}
	}

	m.swapped = true
	m.unchanged = true
	_, err := m.drain(ctx, o)
	return err
}

func contentAt(ctx context.Context, f folder, name string) string {
	response, err := f.Get(ctx, f.path, name)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	return string(rogue.Must(io.ReadAll(response.Body)))
}

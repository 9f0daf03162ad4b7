//go:build e2e && linux

package custody

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

var (
	seed   = flag.Uint64("seed", testkit.FaultSeed(), "the seed of the run; 0 picks a random one")
	rounds = flag.Int("rounds", 1, "how often the run plays each scene")
	only   = flag.String("scene", "", "play only the scenes with this text in their names")
)

// mutant is a build of dcann with one function disabled. The harness must detect the resulting bug.
type mutant struct {
	name, file string
	function   string // the line of source code that declares the function to disable
	scenes     string // a substring that selects the scenarios which the mutant must fail
	reason     reason // the expected failure reason
}

var mutants = []mutant{
	{
		name:     "without the replay",
		file:     "apps/gate/internal/replay/replay.go",
		function: "func (r *Replayer) Run(ctx context.Context, journals ...io.Reader) error {",
		scenes:   "goes back",
		reason:   readAfterLoss,
	},
	{
		name:     "without the comparison",
		file:     "apps/holder/move_files.go",
		function: "func (c *copier) untilEqual(ctx context.Context) error {",
		scenes:   "write during a move",
		reason:   lostInMove,
	},
}

// A patch inserts code after a line of a product source file.
type patch struct{ file, line, code string }

func (m mutant) patch() patch { return patch{m.file, m.function, " return nil;"} }

// overlay returns the -overlay flag that makes "go build" apply the patches.
func overlay(t *testing.T, patches ...patch) string {
	replaced := map[string]string{}
	for _, p := range patches {
		path, err := filepath.Abs("../../../" + p.file)
		storagetest.Must(t, err)
		source, err := os.ReadFile(path)
		if err != nil || bytes.Count(source, []byte(p.line)) != 1 {
			t.Fatalf("a patch no longer applies (%v), want this line once in %s:\n%s", err, p.file, p.line)
		}

		replaced[path] = filepath.Join(t.TempDir(), "patched.go")
		storagetest.Must(t, os.WriteFile(replaced[path], bytes.Replace(source, []byte(p.line), []byte(p.line+p.code), 1), 0o600))
	}

	list := filepath.Join(t.TempDir(), "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replaced})
	storagetest.Must(t, os.WriteFile(list, text, 0o600))
	return "-overlay=" + list
}

// announceSeed picks a random seed if -seed is 0, and prints the command that repeats the run.
func announceSeed(t *testing.T) {
	if *seed == 0 {
		*seed = 1 + rand.Uint64N(1e9)
	}
	fmt.Printf("to play this run again: go test -tags e2e ./scripts/e2e/custody -run %s -seed %d -rounds %d\n", t.Name(), *seed, *rounds)
}

// TestCustody checks that no acknowledged file or revocation is lost when processes die, stores roll back and blobs are
// corrupted. With -short, it only tests writes during a move.
func TestCustody(t *testing.T) {
	announceSeed(t)
	var program string
	if os.Getenv("DCANN") == "" {
		program = build(t, overlay(t, settableClock))
	} else {
		program = sitetest.BinaryPath(t)
	}
	scenes := *only
	if testing.Short() {
		scenes = cmp.Or(scenes, "write during a move")
	}

	r := newRun(t, program, storagetest.StartS3(t))
	if failed := r.play(scenes); failed != nil {
		t.Fatal(r.report(failed))
	}
	t.Log(r.tally)
}

func build(t *testing.T, flags ...string) (program string) {
	program = filepath.Join(t.TempDir(), "dcann")
	storagetest.Must(t, proc.BuildDcann(t.Context(), program, "", flags...))
	return program
}

// TestMutantPatchesStillMatchSource fails as soon as a function that a mutant disables is renamed or removed.
func TestMutantPatchesStillMatchSource(t *testing.T) {
	for _, m := range mutants {
		overlay(t, m.patch())
	}
	overlay(t, settableClock)
}

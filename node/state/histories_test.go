package state

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

// history is a decoded file from registry/testdata/histories. registry/testdata/README.md describes the fields.
type history struct {
	Policy string
	Level  uint32
	Steps  []historyStep
	End    []struct {
		ID       registry.ID
		Status   registry.Status
		Head     registry.OpID
		Seq      uint64
		FinalAt  registry.Millis
		Held     []registry.Digest
		Standing registry.OrgStatus
		Epoch    uint64

		Accredited []registry.Purpose
	}
}

type historyStep struct {
	Time                          registry.Millis
	Operation, Status, Acceptance string
	Known                         bool
	Error                         registry.Kind
	Head                          registry.OpID
	RetryAfterMillis              int64
}

// A player submits a history's signed statements to a store as a leader does, one per Raft entry.
type player struct {
	s     *Store
	index uint64
}

func (p *player) submit(now registry.Millis, c Proposal, known *Result, err error) (Result, error) {
	if err != nil {
		return Result{}, err
	}
	if known != nil {
		return *known, known.Err
	}

	p.index++
	b := Batch{Time: now, Seed: [32]byte{byte(p.index)}, Commands: []Command{c.Command()}}
	data, err := b.Encode()
	if err != nil {
		return Result{}, err
	}
	results, err := p.s.ApplyBatch([]Entry{{Index: p.index, Term: 1, Data: data}})
	if err != nil {
		return Result{}, err
	}
	return results[0][0], results[0][0].Err
}

func (p *player) isRevoked(id registry.ID) bool {
	v, err := p.s.Record(id)
	return err == nil && v.Organisation != nil && v.Organisation.OrgStatus == registry.OrgRevoked
}

// The method step parses, checks and submits the operation, status statement or acceptance in st.
func (p *player) step(st historyStep) (Result, error) {
	switch {
	case st.Operation != "":
		op, err := registry.ParseOperation([]byte(st.Operation))
		if err != nil {
			return Result{}, err
		}
		c, known, err := p.s.ValidateAndBuildProposal(op, st.Time)
		if st.Error == "" && errors.Is(err, registry.Forbidden) && p.isRevoked(op.ID) {
			// Before release 0.15.0, leaders let a revoked organisation rename itself. This release must apply such an entry as
			// the old releases do.
			return p.submit(st.Time, Proposal{Command{Type: CommandTypeOf(op), Bytes: op.Bytes()}}, nil, nil)
		}
		return p.submit(st.Time, c, known, err)
	case st.Status != "":
		s, err := registry.ParseStatus([]byte(st.Status))
		if err != nil {
			return Result{}, err
		}
		c, known, err := p.s.ValidateAndBuildProposal(s, st.Time)
		return p.submit(st.Time, c, known, err)
	}

	a, err := registry.ParseAcceptance([]byte(st.Acceptance))
	if err != nil {
		return Result{}, err
	}
	c, known, err := p.s.ValidateAndBuildProposal(a, st.Time)
	return p.submit(st.Time, c, known, err)
}

// TestSampleHistoriesProduceExpectedResults submits the test histories of package registry to a store, at each cluster version.
// Each step must produce the result that the history file expects.
func TestSampleHistoriesProduceExpectedResults(t *testing.T) {
	t.Parallel()
	playHistories(t, 8) // at earlier cluster versions, play only every eighth history
}

// playHistories plays every history at the newest cluster version, and every oneIn-th history at each earlier version.
func playHistories(t *testing.T, oneIn int) {
	files, err := filepath.Glob(filepath.Join("..", "..", "registry", "testdata", "histories", "*.json"))
	if err != nil || len(files) < 100 {
		t.Fatalf("found %d histories (%v), want at least 100", len(files), err)
	}

	for clusterVersion := uint32(firstClusterVersion); clusterVersion <= MaxClusterVersion; clusterVersion++ {
		golden := loadGoldenHashes(t, clusterVersion)
		for i, path := range files {
			if clusterVersion < MaxClusterVersion && (i+int(clusterVersion))%oneIn != 0 && !*update {
				continue
			}
			h := readHistory(t, path)
			if clusterVersion < h.Level {
				continue
			}

			t.Run(fmt.Sprintf("cluster version %d, %s", clusterVersion, filepath.Base(path)), func(t *testing.T) {
				t.Parallel()
				golden.compare(t, filepath.Base(path), playHistory(t, h, clusterVersion))
			})
		}
	}
}

var update = flag.Bool("update", false, "add the hashes that testdata/level-*.json lack")

// goldenHashes holds the state hash after each history at one cluster version. All releases must reach the same hashes.
type goldenHashes struct {
	mu             sync.Mutex
	clusterVersion uint32
	hashes         map[string]string
}

// loadGoldenHashes loads the hashes of a cluster version. With -update, it writes them back when the test ends.
func loadGoldenHashes(t *testing.T, clusterVersion uint32) *goldenHashes {
	w := &goldenHashes{clusterVersion: clusterVersion, hashes: make(map[string]string)}
	goldenFile := fmt.Sprintf("testdata/level-%d.json", clusterVersion)
	if *update {
		t.Cleanup(func() {
			text, err := json.MarshalIndent(w.hashes, "", "\t")
			must(t, err)
			must(t, os.WriteFile(goldenFile, append(text, '\n'), 0o600))
		})
	}

	text, err := os.ReadFile(goldenFile)
	if *update && errors.Is(err, os.ErrNotExist) {
		return w
	}
	must(t, err)
	must(t, json.Unmarshal(text, &w.hashes))
	return w
}

// compare fails the test if a history's state hash differs from the golden one. Such a difference means that nodes of this
// release and of earlier ones would diverge in the same cluster.
func (w *goldenHashes) compare(t *testing.T, history, hash string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if *update && w.hashes[history] == "" {
		w.hashes[history] = hash
	} else if w.hashes[history] != hash {
		t.Errorf("the state hash at cluster version %d is %s, want %q as in earlier releases. "+
			"A changed rule belongs to a new cluster version (DESIGN.md, Cluster versions); -update adds the hash of a new history",
			w.clusterVersion, hash, w.hashes[history])
	}
}

func readHistory(t *testing.T, path string) (h history) {
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, json.Unmarshal(text, &h))
	return h
}

// playHistory plays a history, and returns the state hash at its end.
func playHistory(t *testing.T, h history, clusterVersion uint32) string {
	s, err := Open("state", Options{FS: vfs.NewMem(), CacheBytes: 4 << 20, MemTableBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	// Set the policy and the cluster version just before the first step.
	p := &player{s: s}
	founded := h.Steps[0].Time - 1
	if clusterVersion >= VersionWithLog {
		founded-- // the entry that raises the cluster version also advances registry time by 1 ms
	}

	c, known, err := checkPolicy(s, []byte(h.Policy))
	if _, err := p.submit(founded, c, known, err); err != nil {
		t.Fatal(err)
	}
	if clusterVersion > firstClusterVersion {
		c, err := s.ClusterVersionProposal(clusterVersion)
		if _, err := p.submit(h.Steps[0].Time-1, c, nil, err); err != nil {
			t.Fatal(err)
		}
	}

	// Play the steps. Each must succeed or be refused as the file says.
	for i, st := range h.Steps {
		if s.IsTickDue(st.Time) {
			if _, err := p.submit(st.Time, TickProposal(), nil, nil); err != nil {
				t.Fatal(err)
			}
		}

		r, err := p.step(st)
		if st.Error == "" {
			if err != nil || r.Duplicate != st.Known {
				t.Fatalf("step %d: known %v, %v, want known %v", i, r.Duplicate, err, st.Known)
			}
			continue
		}
		if registry.KindOf(err) != st.Error {
			t.Fatalf("step %d: got %v, want %s", i, err, st.Error)
		}

		var e *registry.Error
		if errors.As(err, &e) && (e.Head != st.Head || e.RetryAfter != time.Duration(st.RetryAfterMillis)*time.Millisecond) {
			t.Fatalf("step %d: head %s, retry after %v, want %s, %d ms", i, e.Head, e.RetryAfter, st.Head, st.RetryAfterMillis)
		}
	}

	// Compare the final state of each record.
	for _, want := range h.End {
		v, err := s.Record(want.ID)
		if err != nil {
			t.Fatal(err)
		}
		if v.Status != want.Status || v.Head != want.Head || v.Seq != want.Seq || v.FinalAt != want.FinalAt {
			t.Errorf("%s ends as %s, %s, %d, final at %d, want %+v", want.ID, v.Status, v.Head, v.Seq, v.FinalAt, want)
		}
		if want.Standing != "" && (v.Organisation.OrgStatus != want.Standing || v.Organisation.Epoch != want.Epoch) {
			t.Errorf("got status %s and epoch %d, want %+v", v.Organisation.OrgStatus, v.Organisation.Epoch, want)
		}
		if !reflect.DeepEqual(v.AccreditedUses, want.Accredited) {
			t.Errorf("accredited uses %+v, want %+v", v.AccreditedUses, want.Accredited)
		}

		for _, sv := range v.Strands {
			if !slices.Contains(want.Held, sv.Digest) {
				t.Errorf("shows strand %s, which is not held", sv.Strand.ID)
			}
		}
	}

	_, hash := s.StateHash()
	return hex.EncodeToString(hash[:])
}

// These histories use features of cluster version 7. A release that supports only version 6 would stop if one were committed.
func TestVersion7FeaturesAreRejectedAtClusterVersion6(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"valid_bounds.json", "valid_localhost.json"} {
		h := readHistory(t, filepath.Join("..", "..", "registry", "testdata", "histories", name))
		for i, st := range h.Steps {
			op, err := registry.ParseOperation([]byte(st.Operation))
			must(t, err)
			if err := checkAdditions(additions, op, versionWithGrants-1); !errors.Is(err, registry.Invalid) {
				t.Errorf("%s, step %d: got %v, want it to be refused at cluster version %d", name, i, err, versionWithGrants-1)
			}
		}
	}
}

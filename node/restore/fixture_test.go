package restore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// timeOf returns the time of the Raft entry with this index.
func timeOf(index uint64) time.Time { return time.Date(2026, 1, 5, 0, int(index), 0, 0, time.UTC) }

func (h *history) stateOptions() state.Options {
	zone := func(registry.Country) (*proof.Trust, error) { return h.rootZone, nil }
	return state.Options{FS: vfs.NewMem(), CacheBytes: 1 << 20, MemTableBytes: 1 << 20, Zone: zone}
}

func (h *history) openState(t *testing.T) *state.Store {
	store, err := state.Open("state", h.stateOptions())
	check(t, err)
	t.Cleanup(func() { check(t, store.Close()) })
	return store
}

// history is the first six Raft entries of a registry.
type history struct {
	entries  []state.Entry
	hashes   map[uint64]string // state hash at each Raft index
	timeline string
	key      *age.X25519Identity // the operator's backup key
	rootZone *proof.Trust
}

func newHistory(t *testing.T) *history {
	h := &history{hashes: map[uint64]string{}, key: newKey(t)}
	store := h.openState(t)
	clusterVersion, err := store.ClusterVersionProposal(state.MaxClusterVersion)
	check(t, err)
	h.apply(t, store, clusterVersion)
	h.timeline = fmt.Sprintf("%x", store.Timelines().Current().Name)

	signer := testkit.Key()
	policy := registry.DefaultPolicy("xz")
	policy.Version = 1
	policy.Accreditation = []jws.Multikey{signer.Public().Multikey()}
	policy.Iat = timeOf(1).Unix()
	signed, err := policy.Sign(signer)
	check(t, err)
	parsed, err := registry.ParseSignedPolicy([]byte(signed.Compact()))
	check(t, err)
	proposal, _, err := store.ValidateAndBuildProposal(parsed, 0)
	check(t, err)
	h.apply(t, store, proposal)

	for range 4 {
		h.apply(t, store, state.SealProposal())
	}
	return h
}

func newKey(t *testing.T) *age.X25519Identity {
	//lint:ignore SA1019 X25519 keys are supported
	key, err := age.GenerateX25519Identity()
	check(t, err)
	return key
}

func (h *history) apply(t *testing.T, store *state.Store, proposal state.Proposal) {
	index := uint64(len(h.entries) + 1)
	batch := state.Batch{Time: registry.MillisOf(timeOf(index)), Commands: []state.Command{proposal.Command()}}
	data, err := batch.Encode()
	check(t, err)
	h.entries = append(h.entries, state.Entry{Index: index, Term: 1, Data: data})

	results, err := store.ApplyBatch(h.entries[index-1:])
	check(t, err)
	check(t, results[0][0].Err)
	h.hashes[index] = headerOf(store).StateHash
}

func headerOf(store *state.Store) archive.Header {
	index, hash := store.StateHash()
	return archive.Header{Kind: "backup", Country: "xz", Index: index, StateHash: fmt.Sprintf("%x", hash)}
}

// write creates the file described by a spec, and returns its path. For example, "3-5:truncated" is a truncated file with the
// entries 4 and 5. A spec that starts at 0 describes a backup. For simplicity, a test backup has the format of a change file, and
// the fixture's Restore.Unpack reads that format.
func (h *history) write(t *testing.T, dir, file string) string {
	has := func(suffix string) bool { return strings.Contains(file, ":"+suffix) }
	header := archive.ChangeFileHeader{Country: "xz", Node: "n1", Timeline: h.timeline, Term: 1}
	_, err := fmt.Sscanf(file, "%d-%d", &header.After, &header.Index)
	check(t, err)
	header.StateHash = h.hashes[header.Index]
	header.Created = timeOf(header.Index).Add(time.Second)

	stem := "registry-xz-n1-" + header.Created.Format("20060102T150405Z") + "-" + TimelineIDFromHex(h.timeline)
	name := fmt.Sprintf("changes-%s-%d-%d-1.changes", stem, header.After, header.Index)
	if header.After == 0 {
		name = fmt.Sprintf("%s-%d.backup", stem, header.Index)
	}
	if has("encrypted") || has("lost-key") || has("disguised") {
		name += ".age"
	}

	switch {
	case has("wrong-hash"):
		header.StateHash = h.hashes[1]
	case has("foreign"):
		header.Timeline = strings.Repeat("f", 32)
	case has("renamed"):
		header.After--
	}

	content := h.encode(t, header)
	switch {
	case has("truncated"):
		content = content[:len(content)-1]
	case has("encrypted"):
		content = encrypt(t, content, h.key)
	case has("lost-key"):
		content = encrypt(t, content, newKey(t))
	}

	path := filepath.Join(dir, name)
	check(t, os.WriteFile(path, content, 0o600))
	return path
}

func (h *history) encode(t *testing.T, header archive.ChangeFileHeader) []byte {
	var content bytes.Buffer
	check(t, archive.WriteChangeFile(&content, header, func(yield func(state.Entry, error) bool) {
		for _, entry := range h.entries[header.After:header.Index] {
			if !yield(entry, nil) {
				return
			}
		}
	}))
	return content.Bytes()
}

func encrypt(t *testing.T, content []byte, key *age.X25519Identity) []byte {
	var encrypted bytes.Buffer
	w, err := age.Encrypt(&encrypted, key.Recipient())
	check(t, err)
	_, err = w.Write(content)
	check(t, errors.Join(err, w.Close()))
	return encrypted.Bytes()
}

// restoreFixture is a Restore that reads from a directory of test files, with the operator's backup key.
type restoreFixture struct {
	Restore
	paths []string
	said  string
	store *fsm.RestoringState // the state from the last attempt
}

func (h *history) newRestore(t *testing.T, files string) *restoreFixture {
	f := new(restoreFixture)
	f.RestoreSelector = &backups.RestoreSelector{Input: &backups.Input{KeyFiles: []string{"key"}}, Destination: t.TempDir()}
	for file := range strings.FieldsSeq(files) {
		f.paths = append(f.paths, h.write(t, f.Destination, file))
	}

	f.Now = func() time.Time { return timeOf(60) }
	f.Say = func(format string, args ...any) { f.said += fmt.Sprintf(format+"\n", args...) }
	f.Progress = func(int, float64) {}
	f.ReadKeyFile = func(string) ([]age.Identity, error) { return []age.Identity{h.key}, nil }
	f.Print = func(plan backups.PlanDescription) error {
		f.Say("%s", plan.DescriptionLines())
		return nil
	}

	f.Unpack = func(in *backups.Reader, prepare func(*fsm.RestoringState, archive.Header) error) (archive.Header, error) {
		store, err := fsm.OpenRestoringState("/state", h.stateOptions())
		check(t, err)
		t.Cleanup(func() { check(t, store.Close()) })
		f.store = store
		_, err = archive.ReadChangeFile(in, func(entry state.Entry) error {
			_, err := store.ApplyBatch([]state.Entry{entry})
			return err
		})
		if err == nil {
			err = prepare(store, headerOf(store.Store))
		}
		return headerOf(store.Store), err
	}
	return f
}

// nameBackup makes the restore use the first file as an explicitly named backup, and the directory as --changes.
func (f *restoreFixture) nameBackup() {
	f.File = f.paths[0]
	f.Changes = []string{f.Destination}
	f.Destination = ""
}

// expectState runs a restore, and checks that it reproduces the state at the given Raft index.
func (h *history) expectState(t *testing.T, f *restoreFixture, index uint64) {
	t.Helper()
	done, err := f.Run(t.Context())
	if err != nil || done.Index != index || done.State.StateHash != h.hashes[index] {
		t.Fatalf("got the index %d, the hash %s, %v; want %d, %s", done.Index, done.State.StateHash, err, index, h.hashes[index])
	}
	f.Say("%s", done.Warnings)
}

package cluster

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// filesWith returns the files under dir that contain needle.
func filesWith(t *testing.T, dir string, needle []byte) (found []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if bytes.Contains(data, needle) {
			found = append(found, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // the running node has removed the file
			return nil
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// An erasure scrub removes an erased passport's operation, key and record from all of the node's files, and keeps the other
// passports.
func TestScrubRemovesErasedBytesFromEveryFile(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		p, op := newPassport()
		secret := []byte(op.Message().Compact()) // the signed operation, exactly as the Raft log stores it
		n.mustSubmit(t, op)

		var others []*passport
		for range 50 {
			q, op := newPassport()
			n.mustSubmit(t, op)
			others = append(others, q)
		}

		if len(filesWith(t, n.dir, secret)) == 0 {
			t.Fatal("precondition not met: the signed text is in no file")
		}

		deactivate := p.next(registry.Deactivate)
		n.mustSubmit(t, deactivate)

		p.setHead(deactivate)
		if err := n.eraseWhenFinal(p); err != nil {
			t.Fatal(err)
		}

		scrub(t, n)
		key := []byte(p.key.Public().Multikey())
		for _, needle := range [][]byte{secret, key, op.RecordJSON()} {
			if found := filesWith(t, n.dir, needle); len(found) > 0 {
				t.Errorf("%.20q… is still in %v", needle, found)
			}
		}
		n.mustHaveNoLogGap(t)

		n.restart(t, nil)
		for _, q := range others {
			n.mustHavePassports(t, q)
		}

		before := n.logFirst()
		// This scrub does nothing, because the restarted node still knows that no erasure is pending.
		scrub(t, n)
		if got := n.logFirst(); got != before {
			t.Errorf("a second scrub truncated the log from %d to %d", before, got)
		}
	})
}

// The function scrub runs an erasure scrub, and checks that the scrub covers the latest erasure.
func scrub(t *testing.T, n *node) {
	t.Helper()
	if err := n.ScrubErasedData(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, want := n.data.ScrubbedIndex(), n.st.LastErasureIndex(); got != want {
		t.Errorf("scrubbed up to %d, want %d", got, want)
	}
}

// An erasure scrub rewrites the Raft log's file, and must also copy the file's key-value pairs (Raft's stable store). For
// example, one pair is the restore record. Without that record, the node's peers would conclude that the node had never been
// restored.
func TestErasureScrubPreservesRaftStableStore(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		notes := [][]byte{[]byte("dcann-restored"), []byte("dcann-recovered")}
		for _, key := range notes {
			if err := n.data.Log.Set(key, []byte("kept")); err != nil {
				t.Fatal(err)
			}
		}

		before := n.valuesInFile(t)
		if err := n.data.Log.RewriteFile(t.Context()); err != nil {
			t.Fatal(err)
		}

		for _, key := range append(notes, raftlog.CurrentTermStoreKey, []byte("dcann-identity")) {
			if before[string(key)] == "" {
				t.Errorf("precondition not met: there is no %s", key)
			}
		}

		if after := n.valuesInFile(t); !maps.Equal(before, after) {
			t.Errorf("the new file holds %q, want %q", after, before)
		}
	})
}

// valuesInFile returns the stable store's key-value pairs, read from a copy of the Raft log's file.
func (n *node) valuesInFile(t *testing.T) map[string]string {
	t.Helper()
	path := filepath.Join(t.TempDir(), raftlog.FileName)
	err := n.data.Log.RunExclusively(func() error {
		text, err := os.ReadFile(n.data.Log.Path())
		return errors.Join(err, os.WriteFile(path, text, 0o600))
	})
	if err != nil {
		t.Fatal(err)
	}

	log, err := boltlog.Open(path, &bbolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	values := valueMap{m: map[string]string{}}
	if err := log.CopyValues(values); err != nil {
		t.Fatal(err)
	}
	return values.m
}

// valueMap is a raft.StableStore that records Set calls in a map, and supports nothing else.
type valueMap struct {
	raft.StableStore
	m map[string]string
}

func (v valueMap) Set(key, value []byte) error {
	v.m[string(key)] = string(value)
	return nil
}

// eraseWhenFinal erases p as soon as its deactivation can no longer be undone.
func (n *node) eraseWhenFinal(p *passport) error {
	for {
		_, err := n.Submit(context.Background(), p.next(registry.Erase))
		if err == nil || registry.KindOf(err) == registry.Unavailable {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

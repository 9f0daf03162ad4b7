package client

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// clientServing returns a client for a test server that responds to each request with body(path).
func clientServing(t *testing.T, body func(path string) []byte) *Client {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", r.Header.Get("Accept"))
		_, _ = w.Write(body(r.URL.Path))
	}))
	t.Cleanup(s.Close)
	c, err := New(s.URL, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// logOf returns the checkpoint and the tiles of a log that consists only of seals. Logs with the same timeline number are
// prefixes of one another. Logs with different timeline numbers are forks.
func logOf(size int64, timeline uint64) (proof.Checkpoint, map[string][]byte) {
	leaves := make([]merkle.Leaf, size)
	for i := range leaves {
		leaves[i], _ = merkle.NewSeal(merkle.Hash{}, timeline, int64(i))
	}

	log, parts := merkle.Log{}.Append(leaves...)
	tiles := make(map[string][]byte)
	for _, p := range parts {
		tiles["/"+merkle.Tile{Level: p.Level, Index: p.Index, Width: len(p.Hashes) / 32}.Path()] = p.Hashes
	}
	return proof.Checkpoint{Origin: "registry.example/xa", Size: size, Root: log.Root()}, tiles
}

// CheckConsistency accepts an older checkpoint only if the server's tiles prove that the older log is a prefix of the newer log.
// The newer log has 700 leaves of timeline 1, so a checkpoint of timeline 2 is a fork.
func TestOlderCheckpointMustBePrefixOfNewerLog(t *testing.T) {
	t.Parallel()
	newer, tiles := logOf(700, 1)
	cases := []struct {
		size     int64
		timeline uint64
		altered  string // the tile in which the server flips a bit
		want     string // a part of the error, or empty for success
	}{
		{size: 1, timeline: 1},
		{size: 256, timeline: 1},
		{size: 300, timeline: 1},
		{size: 700, timeline: 1},
		{size: 701, timeline: 1, want: "has shrunk from 701 to 700"},
		{size: 700, timeline: 2, want: "two checkpoints of size 700"},
		{size: 300, timeline: 2, want: "has forked: its first 300 entries"},
		// A full tile has 256 hashes. With 700 leaves, level 0 has two full tiles and a partial tile of 188 hashes, and level 1
		// has two hashes.
		{size: 300, timeline: 1, altered: "/tile/0/001", want: "tiles of the log"},
		{size: 300, timeline: 1, altered: "/tile/0/002.p/188", want: "tiles of the log"},
		{size: 300, timeline: 1, altered: "/tile/1/000.p/2", want: "tiles of the log"},
	}

	for _, tc := range cases {
		older, _ := logOf(tc.size, tc.timeline)
		c := clientServing(t, func(path string) []byte {
			tile := slices.Clone(tiles[path])
			if path == tc.altered {
				tile[0] ^= 1
			}
			return tile
		})

		err := c.CheckConsistency(t.Context(), older, newer)
		if tc.want == "" {
			if err != nil {
				t.Errorf("%+v: unexpected error: %v", tc, err)
			}
		} else if !errors.Is(err, registry.Unverifiable) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: got %v, want unverifiable with %q", tc, err, tc.want)
		}
	}
}

// The client requests the latest proof of id, and the server responds to every request with the same bad page.
func TestInvalidProofPageIsRejected(t *testing.T) {
	t.Parallel()
	id := registry.NewID("xa", registry.OpIDOf([32]byte{1}))
	other := registry.NewID("xa", registry.OpIDOf([32]byte{2}))

	cases := []struct {
		page proof.Bundle
		want string
	}{
		{proof.Bundle{}, "something else"},                                                     // no record
		{proof.Bundle{Record: &proof.History{ID: other}}, "something else"},                    // another record
		{proof.Bundle{Record: &proof.History{ID: id}, Version: id.Create()}, "something else"}, // nobody requested this version
		// This page claims that more pages follow, but the server sends the same page again.
		{proof.Bundle{Record: &proof.History{ID: id, Entries: make([]proof.Entry, 1), More: true}}, "repeats"},
		{proof.Bundle{Log: strings.Repeat("x", proof.MaxBundle)}, "longer than"},
	}

	for _, tc := range cases {
		tc.page.V = 1
		c := clientServing(t, func(string) []byte { return tc.page.JSON() })
		_, _, err := c.Bundle(t.Context(), id, proof.Query{}, false)
		if !errors.Is(err, registry.Unverifiable) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("got %v, want %q", err, tc.want)
		}
	}
}

package merkle

import (
	"slices"
	"testing"
)

// Tile paths follow C2SP tlog-tiles. The index is written in groups of three digits, and ".p/N" marks a partial tile of N
// hashes.
func TestParseTilePathAcceptsOnlyCanonicalPaths(t *testing.T) {
	t.Parallel()

	// A Tile is {level, index, width}.
	cases := map[string]Tile{
		"tile/0/000":                    {0, 0, 256},
		"tile/0/x001/x234/067":          {0, 1234067, 256},
		"tile/4/001.p/17":               {4, 1, 17},
		"tile/entries/x001/234":         {EntriesLevel, 1234, 256},
		"tile/entries/000.p/255":        {EntriesLevel, 0, 255},
		"tile/63/000.p/1":               {63, 0, 1},
		"tile/0/x999/x999/x999/999":     {0, 999_999_999_999, 256},
		"tile/0/x999/x999/x999/999.p/1": {0, 999_999_999_999, 1},
	}

	for path, want := range cases {
		if got, err := ParseTilePath(path); err != nil || got != want || got.Path() != path {
			t.Errorf("ParseTile(%s) = %+v, %v with path %s, want %+v", path, got, err, got.Path(), want)
		}
	}

	// Paths that are incomplete, out of range or not canonical are refused.
	for _, path := range []string{
		"", "tile", "tile/", "tile/0", "tile/0/", "tile/0/0", "tile/0/0000", "tile/00/000", "tile/-1/000",
		"tile/64/000", "tile/data/000",
		"tile/8/0/000", "tile/0/x000/001", "tile/0/001/002", "tile/0/000.p/0", "tile/0/000.p/256",
		"tile/0/000.p/01", "tile/0/000.p", "0/000",
		"/tile/0/000", "tile/0/000/", "tile/entries/0", "tile/0/x999/x999/x999/x999/x999/x999/x999/999",
		"tile/0/../000",
	} {
		got, err := ParseTilePath(path)
		if err == nil {
			t.Errorf("%s: got %+v, expected that it is refused", path, got)
			continue
		}
		wantKind(t, err, Invalid)
	}
}

// Tile.ExistsAtSize reports whether a log contains all of a tile's hashes. Tiles are written as {level, index, width}. The test
// uses the example log from C2SP tlog-tiles, which has three levels. It has 70,000 hashes at level 0 (273*256 + 112), 273 at
// level 1 (256 + 17), and one at level 2.
func TestTileExistsOnlyIfLogContainsAllItsHashes(t *testing.T) {
	t.Parallel()
	cases := map[Tile]bool{
		{0, 272, 256}:            true,
		{0, 273, 112}:            true,
		{0, 273, 113}:            false,
		{0, 274, 1}:              false,
		{0, 1 << 62, 256}:        false,
		{1, 0, 256}:              true,
		{1, 1, 17}:               true,
		{1, 1, 18}:               false,
		{2, 0, 1}:                true,
		{2, 0, 2}:                false,
		{3, 0, 1}:                false,
		{63, 0, 1}:               false,
		{EntriesLevel, 273, 112}: true,
		{EntriesLevel, 273, 113}: false,
	}

	for tile, want := range cases {
		if tile.ExistsAtSize(70_000) != want {
			t.Errorf("%s: In(70000) = %t, want %t", tile.Path(), !want, want)
		}
	}
}

// ParseEntryBundle reads back what AppendToEntryBundle wrote, and refuses empty, truncated, oversized or corrupt input.
func TestParseEntryBundleAcceptsOnlyWellFormedInput(t *testing.T) {
	t.Parallel()
	leaves := exampleLeaves(t)
	var bundle []byte
	for _, l := range leaves {
		bundle = AppendToEntryBundle(bundle, l)
	}

	got, err := ParseEntryBundle(bundle)
	if err != nil || !slices.Equal(got, leaves) {
		t.Errorf("round trip: got %d leaves, %v, want the same %d leaves", len(got), err, len(leaves))
	}

	// Each entry is a 2-byte length and a leaf. A tile holds at most 256 entries.
	tooMany := slices.Repeat(bundle[:2+LeafSize], 257)
	badLength := slices.Clone(bundle)
	badLength[1]++
	badVersion := slices.Clone(bundle)
	badVersion[2+LeafSize+2] = 0 // the first byte of the second leaf

	for _, bad := range [][]byte{nil, bundle[1:], bundle[:len(bundle)-1], tooMany, badLength, badVersion} {
		_, err := ParseEntryBundle(bad)
		wantKind(t, err, Invalid)
	}

	if _, err := ParseEntryBundle(tooMany[2+LeafSize:]); err != nil {
		t.Errorf("256 entries: unexpected error: %v", err)
	}
}

// Package trees stores the Merkle log and the Merkle map of a registry in the state's Pebble database. Package merkle computes
// the trees; this package writes and reads their rows.
//
// The Merkle log has one leaf for each log entry. The map has one value for each subject, such as a record or a strand. That
// value, called an opening, holds the subject's leaf count and a hash chain over its leaves. A seal is a leaf that records the
// root of the map.
//
// All rows here are derived from the log entries, so they are local to a node and not part of the state hash. A seal's rows are
// written in the same Pebble batch as its log entry, so after a crash the trees are never ahead of the entries. In this table,
// numbers are sizes in bytes:
//
//	key                                value
//	lH                                 size of the log 8 ‖ its root 32 ‖ root of the map 32
//	lL ‖ level 1 ‖ index 8 ‖ offset 1  hashes of a tile, from this offset on (merkle.TileSegment)
//	lM ‖ subject 32                    the openings of a subject (merkle.Row)
//	lB ‖ name                          the hash of a bucket of the map
//	lC ‖ subject 32 ‖ count 8          the chain of a strand after count leaves 32 ‖ its next leaf 82
//
// The trees are updated once per seal ([Trees.AppendAndSeal]), not once per log entry. While the state's cluster version is too low for
// seals, a background task updates them with [Trees.AppendLeaves].
package trees

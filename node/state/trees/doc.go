// Package trees stores the Merkle log and the Merkle map of a registry in the state's Pebble database.
// Package merkle computes the trees; this package writes and reads their rows.
//
// The log has one leaf for each journal entry. The map has one value for each subject, such as a record or a strand.
// That value is called an opening, and includes the number of the subject's leaves and a hash chain over them. A seal is
// a leaf that records the root of the map.
//
// All rows here are derived from the journal. They are therefore local to a node, and not part of the state hash. A
// seal writes them in the same Pebble batch as its journal entry, so after a crash the log is never ahead of the
// journal. In this table, numbers are sizes in bytes:
//
//	key                                value
//	lH                                 size of the log 8 ‖ its root 32 ‖ root of the map 32
//	lL ‖ level 1 ‖ index 8 ‖ place 1   hashes of a tile, from this place on (merkle.Piece)
//	lM ‖ subject 32                    the openings of a subject (merkle.Row)
//	lB ‖ name                          the hash of a bucket of the map
//	lC ‖ subject 32 ‖ count 8          the chain of a strand after count leaves 32 ‖ its next leaf 82
//
// The trees are updated once per seal ([Trees.Seal]), not once per journal entry. While the state's cluster version is too low
// for seals, a background task updates them with [Trees.Append].
package trees

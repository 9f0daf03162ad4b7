// Package merkle implements a registry's log and map. The log is append-only, with one leaf per entry. The map records, for each
// subject, the number of its leaves, its resulting status, and a hash chain of those leaves. If a registry shows different
// histories to different readers, or omits the newest change, the log and the map provide evidence of that.
//
// The package is pure computation. It reads through the small interfaces [Tiles] and [Rows], returns the data that must be
// stored, and has no I/O, clock or goroutine. This lets a node, an auditor and a verifier run the same code.
//
// The rest of this comment specifies every byte, so you can write another implementation from it. One such implementation is in
// scripts/interop/merkle. testdata/vectors.json has examples of everything, and proofs that must be rejected. Integers are
// big-endian, ‖ means concatenation, a number after a field is its length in bytes, and hashes are SHA-256.
//
// # Leaves
//
// A leaf has 82 bytes:
//
//	version 1 = 1 ‖ type 1 ‖ subject 32 ‖ seq 8 ‖ time 8 ‖ commitment 32
//
// [LeafType] lists the valid types. Seq counts from 0. Time is registry time in ms since 1970, below 2^63. The commitment is
// SHA-256(salt 32 ‖ compact JWS) of the signed object. A seal is a leaf too:
//
//	version 1 = 1 ‖ type 1 = 255 ‖ map root 32 ‖ timeline number 8 ‖ time 8 ‖ zeros 32
//
// A seal's map root covers all leaves before the seal. The subject of any other leaf is a hash that identifies what the leaf
// changes:
//
//	passport, organisation   SHA-256(identifier)
//	strand                   SHA-256("dcann-strand-v1\n" ‖ passport identifier ‖ "\n" ‖ disclosure)
//	credential               SHA-256("dcann-credential-v1\n" ‖ iss ‖ "\n" ‖ sub)
//	policy                   SHA-256("dcann-policy-v1\n" ‖ country)
//	root zone                SHA-256("dcann-zone-v1")
//
// # Log
//
// The log is the Merkle tree of RFC 6962: a leaf hashes to SHA-256(0x00 ‖ leaf), a node to SHA-256(0x01 ‖ left ‖ right). It is
// published in the C2SP tlog-tiles format. A [Tile] has up to 256 hashes, and an entry bundle has the leaves, each with a 2-byte
// length prefix. Inclusion and consistency proofs are those of RFC 6962.
//
// # Openings
//
// A subject's opening is a summary of all its leaves:
//
//	count 8 ‖ status 1 ‖ chain 32
//
// Count is the number of its leaves. The chain starts as 32 zero bytes, and becomes SHA-256(chain ‖ leaf) after each leaf. A
// record's status changes with the type of each leaf:
//
//	types 1, 2, 3, 6, 8   low four bits 1: active
//	type 4                low four bits 2: deactivated
//	type 5                low four bits 3: erased
//	type 7                low four bits 4: moved
//	type 19               high four bits 1: the organisation is pending
//	type 16               high four bits 2: it is active
//	type 17               high four bits 3: it is suspended
//	type 18               high four bits 4: it is revoked
//
// Each type sets four bits and leaves the others unchanged. All bits start at 0. The status of any other subject is the type of
// its last leaf.
//
// # Map
//
// The map is a binary Patricia tree whose leaf nodes are the subjects. An inner node covers all subjects whose keys share a
// prefix, and splits them at the first bit in which any two keys differ. Keys with a 0 there go left, and keys with a 1 go right.
// Bit 0 is the most significant bit of the first byte.
//
//	value        SHA-256(0x01 ‖ opening)
//	leaf node    SHA-256(0x02 ‖ subject ‖ value)
//	inner node   SHA-256(0x03 ‖ bit index 2 ‖ left ‖ right)
//	empty map    32 zero bytes
//
// The tree's shape follows from the keys, so the root depends only on the openings in the map.
//
// A proof begins with one byte that gives its form. A path follows, unless the map is empty:
//
//	0                             the map is empty
//	1 ‖ opening 41 ‖ path         the subject has this opening
//	2 ‖ key 32 ‖ value 32 ‖ path  the subject is not in the map; its key's path ends at this other subject
//
// The path has one 33-byte step for each inner node, from the root down. A step is the bit index in 1 byte, followed by the hash
// of the subtree that does not contain the key. A verifier hashes from the leaf node up. It also checks that the bit indexes
// increase, that no hash is zero, and that a count is not 0. For form 2, it checks that the two keys differ, yet agree at every
// bit index in the path. With these checks, each subject has exactly one valid proof under a root.
//
// # Example
//
// A passport is created, a vault accepts a strand in it, the passport is updated, and a seal follows. These are the first four
// leaves in testdata/vectors.json. Hashes are shortened to their first bytes, and "epoch" is the timeline number.
//
//	leaf  type  subject    seq  hash
//	0     1     ce43baff…  0    682c8f9b…
//	1     32    847bd0d0…  0    a80f52d7…
//	2     2     ce43baff…  1    02c6f225…
//	3     255   dda3d6e9…  7    7951c6f0…  a seal: root of the map, and epoch
//	root of the log            9a626e8f…
//
//	subject    count  status    chain      value      leaf node
//	847bd0d0…  1      32        51037a2b…  78956c00…  2fd52dd9…
//	ce43baff…  2      1         6eac52a5…  b4931953…  534f66c1…
//	root of the map, an inner node at bit 1        dda3d6e9…
//
// # Storage
//
// A node stores one [Row] for each subject, because it must keep the subject's chain. The tree above the rows is never stored.
// Its upper levels are kept in memory, down to buckets of at most 16 subjects. A bucket is just a range of rows. An update reads
// and rehashes the buckets that have changed, and then rehashes the paths above them. Only each bucket's hash is stored, in a row
// of about 40 bytes, so that a node does not have to read all subjects at startup.
//
// This layout minimises writes. Storing tree nodes or whole buckets would multiply the bytes written for each new passport, since
// keys are random, and the changes in one batch rarely share a bucket. Buckets are split when they grow, and not at a fixed
// depth. With a fixed depth, an attacker could search for thousands of identifiers whose keys share a prefix, and make every
// update among them slow.
//
// While the registry accepts new writes, it must still serve proofs from two older maps: the published map, and the sealed map
// that is waiting for cosignatures. The in-memory tree is immutable, so an older [Map] is just a value that the caller still
// holds. Each row keeps the versions that these maps need. Its other versions are dropped when the row is next written (see
// [Row.WithOpening]). Nothing has to be cleaned up, and nothing waits for a witness. After a restart, [LoadMap] returns the
// newest map. Update can then roll it back to the published map, given the subjects that have changed since.
//
// A registry does this with each batch:
//
//	log, segments := log.Append(leaves...)                       // store the tile segments
//	opening = row.OpeningAt(size).AfterLeaf(leaf)                // for each leaf, in order
//	row = row.WithOpening(newSize, opening, published, sealed)   // once for each subject: store the row
//	m, err = m.Update(newSize, changes, rows, saveBucket)        // all in one database batch
//
// Commit each batch before the next Update, because Update reads the rows that the previous batch wrote. A seal needs an Update
// to compute its map root, so a seal should be the last entry of its batch.
//
// Start reading at leaf.go and opening.go. Then log.go has the log, map.go the map, and prove.go its proofs.
package merkle

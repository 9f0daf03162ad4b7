// Package merkle has the log and the map of a registry. The log has one leaf for each entry of
// the journal, and only grows. The map says of each subject how many leaves it has, what they have come to,
// and which they are. So a registry cannot show different truths to different readers, or leave out the
// newest change, without leaving evidence.
//
// The package computes. It reads through the small interfaces [Tiles] and [Rows], returns what must be
// stored, and has no I/O, clock or goroutine. So a node, an auditor and a verifier run the same code.
//
// What follows specifies every byte. Another implementation can be written from it: scripts/interop/merkle is
// one. testdata/vectors.json has examples of everything, and proofs that must be refused. Integers are
// big-endian, ‖ joins bytes, and hashes are SHA-256.
//
// # Leaves
//
// A leaf has 82 bytes:
//
//	version 1 = 1 ‖ type 1 ‖ subject 32 ‖ seq 8 ‖ time 8 ‖ commitment 32
//
// [Type] has the types. No other type is valid. Seq counts from 0. Time is registry time in ms since 1970,
// below 2^63. The commitment is SHA-256(salt 32 ‖ compact JWS) of the signed object. A seal is a leaf too:
//
//	version 1 = 1 ‖ type 1 = 255 ‖ root of the map 32 ‖ epoch of the log 8 ‖ time 8 ‖ zeros 32
//
// Its map is that of all leaves before it. The subject of any other leaf is a hash of what the leaf is about:
//
//	passport, organisation   SHA-256(identifier)
//	strand                   SHA-256("dcann-strand-v1\n" ‖ identifier of the passport ‖ "\n" ‖ disclosure)
//	credential               SHA-256("dcann-credential-v1\n" ‖ iss ‖ "\n" ‖ sub)
//	policy                   SHA-256("dcann-policy-v1\n" ‖ country)
//	root zone                SHA-256("dcann-zone-v1")
//
// # Log
//
// The log is the Merkle tree of RFC 6962: a leaf hashes to SHA-256(0x00 ‖ leaf), a node to SHA-256(0x01 ‖
// left ‖ right). It is published as C2SP tlog-tiles says. A [Tile] has up to 256 hashes, and an entry bundle
// has the leaves, each after its length in 2 bytes. Proofs are those of RFC 6962: that a leaf is in the log,
// and that the log only grew.
//
// # Openings
//
// The opening of a subject is what its leaves have come to:
//
//	count 8 ‖ status 1 ‖ chain 32
//
// Count is the number of its leaves. The chain is 32 zero bytes at first, and SHA-256(chain ‖ leaf) after
// each leaf. The status of a record changes with the type of each leaf:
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
// Each type changes four bits and leaves the others. All are 0 at first. The status of any other subject is
// the type of its last leaf.
//
// # Map
//
// The map is a binary Patricia tree over subjects. Its leaf nodes are subjects. An inner node stands for all
// subjects whose keys begin with the same bits, and divides them by the first bit in which any two differ: 0
// is left, 1 is right. Bit 0 is the most significant bit of the first byte.
//
//	value        SHA-256(0x01 ‖ opening)
//	leaf node    SHA-256(0x02 ‖ subject ‖ value)
//	inner node   SHA-256(0x03 ‖ number of the bit 2 ‖ left ‖ right)
//	empty map    32 zero bytes
//
// So the root depends on nothing but the openings in the map.
//
// A proof begins with its form. A path follows, unless the map is empty:
//
//	0                             the map is empty
//	1 ‖ opening 41 ‖ path         the subject has this opening
//	2 ‖ key 32 ‖ value 32 ‖ path  the subject is not in the map; the path of its key leads to this other one
//
// The path has one step of 33 bytes for each inner node, from the root down: the number of the bit, 1 byte,
// and the hash of the half that the key is not in. A verifier hashes from the leaf node up. It also checks
// that the numbers rise, that no hash is zero, that a count is not 0, and for form 2 that the two keys
// differ, but not in a bit of the path. Then each subject has one valid proof under a root.
//
// # Example
//
// A passport is created, a vault accepts a strand in it, the passport is updated, and a seal follows. These
// are the first four leaves in testdata/vectors.json. Of each hash, only the first bytes are shown here.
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
// A node stores one [Row] for each subject, which it needs for the chain anyway. The tree above the rows is
// never stored. Its top is in memory, down to buckets of at most 16 subjects. A bucket is no more than a
// range of rows: an update reads the ranges in which something changed, and hashes them and the path above.
// Only the hash of each bucket is stored, in a row of about 40 bytes, so that a node that starts does not
// have to read all subjects.
//
// This layout was chosen for what it writes. Nodes or whole buckets in rows would multiply the bytes that
// each new passport costs, since keys are random, and changes of one batch rarely share a bucket. Buckets are
// divided when they grow, and not at a fixed depth. Otherwise somebody could search for thousands of
// identifiers whose keys begin alike, and make every update among them slow.
//
// While the registry goes on, the published map must stay provable, and so must the sealed one that waits for
// cosignatures. The top is immutable, so an older [Map] is just a value that is still held. Below it, a row
// keeps the versions that these maps need, and drops the others when it is next written (see [Row.With]).
// Nothing has to be cleaned up, and nothing waits for a witness. After a restart, [LoadMap] returns the
// newest map. Update then leads back to the published one, given the subjects that have changed since.
//
// A registry does this with each batch:
//
//	log, pieces := log.Append(leaves...)                    // store the pieces
//	opening = row.At(size).Next(leaf)                       // for each leaf, in order
//	row = row.With(newSize, opening, published, sealed)     // once for each subject: store the row
//	m, err = m.Update(newSize, changes, rows, saveBucket)   // all in one batch of the database
//
// Commit the batch before the next Update, because that reads the rows of this one. So a seal is best the
// last entry of its batch.
//
// Start reading at leaf.go and opening.go. Then log.go has the log, map.go the map, and prove.go its proofs.
package merkle

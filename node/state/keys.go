package state

import (
	"encoding/binary"

	"github.com/dcann/dcann/registry"
)

// This file builds the database keys. All rows of one kind and one record share a prefix, so they can be read as a range.

// The key spaces. A key's space is its first byte. Each comment gives the rest of the key, and after the colon the value. A
// number is a size in bytes, and ‖ means concatenation. "ref" identifies a record (see the type ref). DESIGN.md has the full
// table.
const (
	// In the keys below, "strand" is the digest of the strand's disclosure.
	spaceAcceptance = 'a' // ref ‖ strand ‖ count 8: a provider's acceptance or withdrawal of the strand
	spaceStrand     = 'b' // ref ‖ strand: the acceptance state of a strand whose disclosure has been deleted

	spaceSalt       = 'c' // ref ‖ seq 8: the salt of operation seq, if another country accepted that operation
	spaceDisclosure = 'd' // ref ‖ strand: disclosure of a removed strand, kept while the removal can be undone
	spaceMove       = 'h' // ref ‖ number 1: a move of a passport
	spaceLog        = 'j' // position 8: an entry of the registry's log
	spaceStatement  = 'k' // hash 32: the result of a stored acceptance or status statement, kept to detect duplicates
	// spaceLocal holds rows that are local to this node. They are left out when nodes compare their states. Package trees also
	// uses this space.
	spaceLocal     = 'l'
	spaceMeta      = 'm' // a row name: counters, policies, checkpoints and other registry-wide rows
	spaceOperation = 'o' // ref ‖ seq 8: an operation (signed change), except the one that holds the current record
	spaceRecord    = 'r' // ref: a record
	spaceStatus    = 's' // ref ‖ count 8: a statement about the status of an organisation
	spaceDue       = 't' // time 8 ‖ kind 1 ‖ ref ‖ …: a task that is due after this time
	spaceVersion   = 'v' // ref ‖ hash 32: seq of the spaceOperation row whose operation has this hash
	spaceAway      = 'w' // ref: when to delete the rows of a passport that lives in another country
	spaceIndex     = 'x' // indexes of organisations: see organisation_index.go
	spaceScrub     = 'y' // index 8 ‖ key: a key whose old values await the erasure scrub on this node
)

// The function replicated reports whether the rows of a key space are replicated state. The other spaces are local to the node.
func replicated(space byte) bool { return space != spaceLocal && space != spaceScrub }

// ref is the binary form of a record's identifier in keys: 2 bytes of country and 32 bytes of digest.
type ref [34]byte

// refOf returns the ref of a parsed identifier. ok is false if id has the wrong length or an invalid digest.
func refOf(id registry.ID) (r ref, ok bool) {
	const idLength = 69 // all identifiers have the same length
	if len(id) != idLength {
		return r, false
	}
	d := id.Create().Digest()
	copy(r[:2], id.Country())
	copy(r[2:], d[:])
	return r, d != [32]byte{}
}

func (r ref) id() registry.ID {
	return registry.NewID(registry.Country(r[:2]), registry.OpIDOf([32]byte(r[2:])))
}

func (r ref) key() []byte { return r.keyIn(spaceRecord) }

// keyIn returns space ‖ r ‖ parts. That is the key of a row of the record, or a prefix of such keys.
func (r ref) keyIn(space byte, parts ...[]byte) []byte {
	n := 1 + len(r)
	for _, p := range parts {
		n += len(p)
	}

	k := append(append(make([]byte, 0, n), space), r[:]...)
	for _, p := range parts {
		k = append(k, p...)
	}
	return k
}

// These methods return the keys of a record's rows. The comments on the key spaces describe the layouts.

func (r ref) operation(seq uint64) []byte { return r.keyIn(spaceOperation, be64(seq)) }
func (r ref) salt(seq uint64) []byte      { return r.keyIn(spaceSalt, be64(seq)) }
func (r ref) move(n int) []byte           { return r.keyIn(spaceMove, []byte{byte(n)}) }
func (r ref) status(count uint64) []byte  { return r.keyIn(spaceStatus, be64(count)) }

func (r ref) version(op registry.OpID) []byte {
	d := op.Digest()
	return r.keyIn(spaceVersion, d[:])
}

func (r ref) disclosure(d [32]byte) []byte { return r.keyIn(spaceDisclosure, d[:]) }
func (r ref) strand(d [32]byte) []byte     { return r.keyIn(spaceStrand, d[:]) }

func (r ref) acceptance(d [32]byte, count uint64) []byte {
	return r.keyIn(spaceAcceptance, d[:], be64(count))
}

func logEntryKey(position uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{spaceLog}, position)
}

func statementKey(name registry.OpID) []byte {
	d := name.Digest()
	return append([]byte{spaceStatement}, d[:]...)
}

// The kinds of task in spaceDue. A task runs once the time in its key has passed. The clock is registry time, which is the
// leader's clock as recorded in each Raft entry. All nodes therefore run the task at the same entry.
const (
	dropDisclosure = 1 // drop a disclosure (the task's key ends in the strand's 32-byte digest)
	purgeErased    = 2 // remove the rows of an erased record (the task has time 0, so it is due at once)
	refoldNames    = 3 // rewrite the index of organisation names, starting at ref (time 0, so due at once)
	closeMoved     = 4 // freeze a passport whose transfer to another country can no longer be undone
	purgeAway      = 5 // delete the rows of a passport that has moved away or has not finished arriving; see awayRow
)

// dueKey returns the key of a task of the given kind that is due at time t. Only a dropDisclosure task has a strand digest.
func dueKey(t registry.Millis, what byte, r ref, strand []byte) []byte {
	k := binary.BigEndian.AppendUint64([]byte{spaceDue}, uint64(t))
	k = append(append(k, what), r[:]...)
	return append(k, strand...)
}

// dueParts splits a key of spaceDue. ok is false for a key that this release does not write.
func dueParts(k []byte) (t registry.Millis, what byte, r ref, strand []byte, ok bool) {
	// The space, the time and the kind take the first 10 bytes.
	if len(k) < 10+len(r) || k[0] != spaceDue {
		return 0, 0, r, nil, false
	}

	t = registry.Millis(binary.BigEndian.Uint64(k[1:]))
	what = k[9]
	r = ref(k[10:])
	strand = k[10+len(r):]

	switch what {
	case dropDisclosure:
		ok = len(strand) == 32
	case purgeErased, refoldNames, closeMoved, purgeAway:
		ok = len(strand) == 0
	}
	return t, what, r, strand, ok
}

// scrubKey returns the key that queues k for the erasure scrub. index is the Raft entry that changed or deleted k.
func scrubKey(index uint64, k []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{spaceScrub}, index), k...)
}

// scrubIndex returns the Raft index in a key of spaceScrub.
func scrubIndex(key []byte) uint64 { return binary.BigEndian.Uint64(key[1:]) }

// scrubPrefix is the number of bytes that scrubKey puts before k.
const scrubPrefix = 1 + 8

// The keys of single rows. The first letter is the key space: spaceLocal or spaceMeta.
var (
	keyApplied       = []byte("lapplied")
	keyConfiguration = []byte("lconfiguration")
	keyPassports     = []byte("lpassports")
	keyScrub         = []byte("lscrub")
	keyCounters      = []byte("mcounters")
	keyTimeline      = []byte("mincarnation")
	keyFirstPolicy   = []byte("mfirstpolicy")
)

func timelineKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64(keyTimeline[:len(keyTimeline):len(keyTimeline)], number)
}

func policyKey(version uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte("mpolicy"), version)
}

// policyEntryKey returns the key of a policy by the seq of its log entry, rather than by its version.
func policyEntryKey(seq uint64) []byte { return binary.BigEndian.AppendUint64([]byte("mlogged"), seq) }

func checkpointKey(timeline uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte("mcheckpoint"), timeline)
}

// be64 encodes n as 8 bytes, big-endian, so that keys sort in numeric order.
func be64(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// prefixEnd returns the first key that is greater than all keys with this prefix, or nil if there is none.
func prefixEnd(prefix []byte) []byte {
	end := append([]byte(nil), prefix...)
	for i := len(end) - 1; i >= 0; i-- {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return nil
}

// keyZones is the key of the row that counts the root zone versions in the log. zoneKey returns the key of each version.
var keyZones = []byte("mzones")

func zoneKey(seq uint64) []byte { return binary.BigEndian.AppendUint64([]byte("mfollowed"), seq) }

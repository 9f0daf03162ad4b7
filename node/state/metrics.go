package state

import "github.com/cockroachdb/pebble/v2/vfs"

// Metrics are statistics of the store's database, for monitoring.
type Metrics struct {
	DiskBytes     uint64 // all files, obsolete ones included
	DiskAvailable uint64 // free space on the file system; 0 if unknown
	Flushes       int64
}

// Metrics returns the current statistics. It briefly takes a lock in Pebble.
func (s *Store) Metrics() Metrics {
	m := s.db.Metrics()
	out := Metrics{
		DiskBytes: m.DiskSpaceUsage(),
		Flushes:   m.Flush.Count,
	}
	if u, err := s.usage(); err == nil {
		out.DiskAvailable = u.AvailBytes
	}
	return out
}

// MerkleMapMemoryBytes returns the approximate memory use of the Merkle map, the only structure in memory that grows with the state.
// The call takes longer as the map grows.
func (s *Store) MerkleMapMemoryBytes() int64 { return s.visible.Load().trees.Map.MemoryBytes() }

func (s *Store) usage() (vfs.DiskUsage, error) { return s.fs.GetDiskUsage(s.dir) }

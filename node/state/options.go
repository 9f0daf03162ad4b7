package state

import (
	"cmp"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/pebbledisk"
)

// The defaults of Options. With 10 million passports, Bloom filters and index blocks take about 100 MiB of the cache. A larger
// cache would gain little: within a node's 1 GiB of memory, it could hold only a few per cent of the data blocks. The operating
// system also caches the files in free memory.
const (
	DefaultCacheBytes    = 128 << 20
	DefaultMemTableBytes = 16 << 20
	DefaultOpenFiles     = 4096
)

// Options are settings of one node. No setting changes what ApplyBatch writes. The zero value is a good
// default.
type Options struct {
	FS vfs.FS // nil means the operating system's file system

	// Zone looks up countries in the root zone, the signed list of all registries. Only ValidateAndBuildProposal uses it. If Zone
	// is nil, that method rejects transfers and everything that comes from another country.
	Zone TrustFunc

	// CacheBytes is the size of the cache for decompressed blocks. 0 means DefaultCacheBytes.
	CacheBytes int64

	// MemTableBytes is the size of a memtable. 0 means DefaultMemTableBytes. There are usually two memtables. While a flush is
	// slow, their number can rise to the memTables limit.
	MemTableBytes uint64

	// OpenFiles is how many files of the state are kept open. 0 means DefaultOpenFiles.
	OpenFiles int

	// ReadOnly opens the state only for reading, for example to inspect a snapshot. ApplyBatch then fails.
	ReadOnly bool

	// OnBackgroundError is called when disk writes begin to fail. It may run on any goroutine, and must neither block nor call
	// the Store. It may be nil: the error is also available from DiskError.
	OnBackgroundError func(error)

	// OnBadSignature is called by ApplyBatch for each command whose signature does not verify. It may be nil, and must neither
	// block nor call the Store.
	OnBadSignature func(BadSignature)

	// OnFatal is called when Pebble cannot continue, for example because it cannot write its manifest. It must end
	// the process. The data on disk remains consistent. If OnFatal is nil, the store panics.
	OnFatal func(error)
}

// memTables is how many memtables may wait for a flush before writes block.
const memTables = 4

func (o Options) withDefaults() Options {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Zone == nil {
		o.Zone = noZone
	}
	o.CacheBytes = cmp.Or(o.CacheBytes, DefaultCacheBytes)
	o.MemTableBytes = cmp.Or(o.MemTableBytes, DefaultMemTableBytes)
	o.OpenFiles = cmp.Or(o.OpenFiles, DefaultOpenFiles)
	if o.OnBackgroundError == nil {
		o.OnBackgroundError = func(error) {}
	}
	if o.OnBadSignature == nil {
		o.OnBadSignature = func(BadSignature) {}
	}
	if o.OnFatal == nil {
		o.OnFatal = func(err error) { panic(err) }
	}
	return o
}

// The layout of SSTables. A block holds about three passports. Larger blocks compress better, but make lookups allocate more:
// without cgo, each block that is read is allocated twice on the Go heap, compressed and decompressed. The sizes were measured;
// see BenchmarkDisk.
const (
	blockSize      = 4 << 10
	lastLevelFiles = int64(32 << 20) // kept small, so that scrubbing an erased row rewrites little
)

// flushesPerCompaction is how many flushed memtables are merged into the next level together. Keys are random, so each such
// compaction rewrites that whole level. A higher value reduces disk writes, but slows lookups, which must check one Bloom filter
// for each memtable that is flushed and not yet merged.
const flushesPerCompaction = 4

// The method pebble returns the options for Pebble, which report disk errors to d. The caller must call Unref on the cache in
// these options.
func (o Options) pebble(d *pebbledisk.DiskMonitor) *pebble.Options {
	p := &pebble.Options{
		Cache:                       pebble.NewCache(o.CacheBytes),
		MemTableSize:                o.MemTableBytes,
		MemTableStopWritesThreshold: memTables,
		DisableWAL:                  true, // the Raft log replaces Pebble's write-ahead log
		ReadOnly:                    o.ReadOnly,
		ErrorIfNotExists:            o.ReadOnly,
		FormatMajorVersion:          pebble.FormatTableFormatV6,
		L0CompactionThreshold:       2 * flushesPerCompaction, // doubled, because Pebble compacts at half this many sublevels
		L0StopWritesThreshold:       64,
		LBaseMaxBytes:               64 << 20,
		MaxOpenFiles:                o.OpenFiles,
		Logger:                      pebbleLogger{o.OnFatal},
	}
	d.ConfigurePebble(p)

	// Allow two concurrent compactions. With only one, a slow compaction lets flushes pile up until Pebble stops all writes. The
	// second compaction runs only for an erasure scrub, or when there is a backlog.
	p.CompactionConcurrencyRange = func() (lower, upper int) { return 1, 2 }
	// Disable compactions over three levels, which can be ten times as large as those over two.
	p.Experimental.MultiLevelCompactionHeuristic = pebble.NoMultiLevel{}

	for i := range p.Levels {
		l := &p.Levels[i]
		l.BlockSize = blockSize
		l.FilterPolicy = bloom.FilterPolicy(10) // bits per key
		l.Compression = func() *sstable.CompressionProfile { return sstable.SnappyCompression }
	}
	// The target file size is 4 MiB in the first level, and doubles with each further level, up to lastLevelFiles.
	for i := range p.TargetFileSizes {
		p.TargetFileSizes[i] = min(int64(4<<20)<<i, lastLevelFiles)
	}
	return p
}

// pebbleLogger is Pebble's logger. It logs nothing, because this package leaves logging to package node, and the store learns of
// problems from Pebble's events and errors.
type pebbleLogger struct{ fatal func(error) }

func (pebbleLogger) Infof(string, ...any)  {}
func (pebbleLogger) Errorf(string, ...any) {}

// Fatalf blocks the goroutine until the process ends, because Pebble expects it never to return.
func (q pebbleLogger) Fatalf(format string, args ...any) {
	q.fatal(pebbledisk.WrapFileError(fmt.Errorf(format, args...)))
	select {}
}

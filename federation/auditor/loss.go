package auditor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sort"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// LostEntries describes the entries that a registry lost in a restore. These are the entries of its former log that are missing
// from its new log. A loss is not evidence of misbehaviour. The registry may also have lost later entries that the auditor never
// saw.
type LostEntries struct {
	// Former is the origin of the former log. It is empty if the auditor has no copy of that log, and cannot tell what was lost.
	Former string
	Until  wire.Time // time of the former log's last audited leaf

	// Entries counts the lost entries by type. Seals and root zone versions are excluded, because nobody has to resubmit them.
	Entries map[registry.EntryType]int64
}

// FindLostEntries compares the audited log named by logOrigin with the same country's previous log in the data directory. It reads
// only the leaves after the two logs' common prefix, and does not block audits.
func (a *Auditor) FindLostEntries(ctx context.Context, logOrigin string) (LostEntries, error) {
	former, err := formerLog(a.config.Data, logOrigin)
	if err != nil || former.origin == "" {
		return LostEntries{}, err
	}

	later, err := readStoredLog(witness.LogDir(filepath.Join(a.config.Data, wire.OriginHash(logOrigin))))
	if err != nil {
		return LostEntries{}, err
	}
	return compareLogs(ctx, former, later)
}

// storedLog describes a log in the data directory, as recorded in its auditedFile.
type storedLog struct {
	dir    witness.LogDir
	origin string
	size   int64 // number of audited leaves
}

func readStoredLog(dir witness.LogDir) (storedLog, error) {
	l := storedLog{dir: dir}
	text, err := os.ReadFile(dir.FilePath(auditedFile))
	if err != nil {
		return l, err
	}

	audited, signed, err := parseAudited(string(text))
	if err != nil {
		return l, cause.FileDamaged.Attach(fmt.Errorf("%s is damaged: %w", dir.FilePath(auditedFile), err))
	}
	l.size = audited.Size
	l.origin = originOf(signed)
	return l, nil
}

// formerLog returns the stored log that precedes the log named by origin. Among the same country's logs with a lower timeline
// number, it picks the newest. It returns the zero value if there is none. The two logs' hosts may differ, because another
// operator may have taken the country over.
//
// formerLog skips unreadable directories, which may belong to other countries. It returns their errors in the "skipped" result.
func formerLog(data, origin string) (former storedLog, skipped error) {
	dirs, err := logDirs(data)
	if err != nil {
		return former, err
	}

	country, timeline := proof.SplitOrigin(origin)
	var highest uint64
	for _, dir := range dirs {
		l, err := readStoredLog(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			skipped = errors.Join(skipped, err)
			continue
		}

		itsCountry, itsTimeline := proof.SplitOrigin(l.origin)
		if itsCountry == country && highest <= itsTimeline && itsTimeline < timeline {
			former = l
			highest = itsTimeline
		}
	}
	return former, skipped
}

// compareLogs counts the former log's leaves that the later log lacks. A leaf need not have the same index in both logs, because
// a restore can omit one write and keep the writes after it.
func compareLogs(ctx context.Context, former, later storedLog) (LostEntries, error) {
	formerFile, err := os.Open(former.dir.FilePath(leavesFile))
	if err != nil {
		return LostEntries{}, err
	}
	defer formerFile.Close()

	laterFile, err := os.Open(later.dir.FilePath(leavesFile))
	if err != nil {
		return LostEntries{}, err
	}
	defer laterFile.Close()

	loss := LostEntries{Former: former.origin, Entries: map[registry.EntryType]int64{}}
	from := intactPrefix(formerFile, laterFile, min(former.size-1, later.size))
	kept := leafFinder{rest: bufio.NewReaderSize(section(laterFile, from, later.size), 256<<10)}

	err = readLeaves(formerFile, from, former.size, func(leaves []merkle.Leaf) error {
		for _, leaf := range leaves {
			found, err := kept.has(leaf)
			if err != nil {
				return err
			}

			routine := leaf.Type() == merkle.TypeSeal || leaf.Type() == merkle.TypeZone
			if !routine && !found {
				loss.Entries[registry.EntryType(leaf.Type())]++
			}
			loss.Until = wire.Time(leaf.Time())
		}
		return ctx.Err()
	})
	if err != nil {
		return LostEntries{}, fmt.Errorf("cannot compare %s with %s: %w", formerFile.Name(), laterFile.Name(), err)
	}
	return loss, nil
}

// maxLeavesPerMillisecond bounds a leafFinder's memory. Any further leaves with the same timestamp are counted as lost.
const maxLeavesPerMillisecond = 100_000

// leafFinder searches an audited log for leaves in a single pass. It relies on leaf times never decreasing.
type leafFinder struct {
	rest *bufio.Reader // the unread leaves, all later than the last leaf searched for

	time   int64
	leaves map[merkle.Leaf]bool // the leaves with the same timestamp as the last leaf searched for
}

// The method has reports whether the log contains the given leaf. Successive calls must pass leaves in time order.
func (f *leafFinder) has(leaf merkle.Leaf) (bool, error) {
	if f.leaves == nil || leaf.Time() != f.time {
		f.time = leaf.Time()
		f.leaves = map[merkle.Leaf]bool{}
	}

	for {
		raw, err := f.rest.Peek(merkle.LeafSize)
		if len(raw) == 0 && errors.Is(err, io.EOF) {
			return f.leaves[leaf], nil
		}
		if err != nil {
			return false, err
		}

		next, err := merkle.ParseLeaf(raw)
		if err != nil || next.Time() > f.time {
			return f.leaves[leaf], err
		}
		if next.Time() == f.time && len(f.leaves) < maxLeavesPerMillisecond {
			f.leaves[next] = true
		}
		_, _ = f.rest.Discard(merkle.LeafSize) // cannot fail after Peek
	}
}

// intactPrefix returns the length of a prefix in which two audited logs have the same entries. The length is at most n.
// intactPrefix does a binary search for the logs' last common seal, because a seal's map root covers all earlier entries. A
// common leaf of another type proves nothing, because a dishonest restore can replace one entry and keep the later ones.
func intactPrefix(a, b io.ReaderAt, n int64) int64 {
	return int64(sort.Search(int(n), func(i int) bool { return !agreeUpToSeal(a, b, int64(i), n) }))
}

// agreeUpToSeal reports whether a and b hold the same leaves, starting at index "from" and ending with the next seal. It returns
// false if there is no seal before index "end", or if a leaf is unreadable.
func agreeUpToSeal(a, b io.ReaderAt, from, end int64) bool {
	var rawA, rawB [merkle.LeafSize]byte
	for index := from; index < end; index++ {
		_, errA := a.ReadAt(rawA[:], index*merkle.LeafSize)
		_, errB := b.ReadAt(rawB[:], index*merkle.LeafSize)
		if errA != nil || errB != nil || rawA != rawB {
			return false
		}

		leaf, err := merkle.ParseLeaf(rawA[:])
		if err == nil && leaf.Type() == merkle.TypeSeal {
			return true
		}
	}
	return false
}

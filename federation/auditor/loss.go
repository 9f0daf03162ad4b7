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

// Loss says what a restored registry's log lacks of the log before it. A loss is no evidence of misbehaviour. The registry may
// also have lost later entries, which the auditor never saw.
type Loss struct {
	Former string    // origin of the earlier log; empty if the auditor has none, and the loss is unknown
	Until  wire.Time // of the last audited leaf of that log

	// Entries counts the lost leaves. It leaves out seals and versions of the root zone, which nobody has to sign again.
	Entries map[registry.EntryType]int64
}

// Loss compares the audited log origin with the latest earlier log of its country that the auditor has. It reads only the leaves
// after their shared prefix, and holds up no audit.
func (a *Auditor) Loss(ctx context.Context, origin string) (Loss, error) {
	former, err := formerLog(a.config.Data, origin)
	if err != nil || former.origin == "" {
		return Loss{}, err
	}

	later, err := readStoredLog(witness.Dir(filepath.Join(a.config.Data, wire.OriginHash(origin))))
	if err != nil {
		return Loss{}, err
	}
	return compareLogs(ctx, former, later)
}

// storedLog is what the auditedFile of a directory says.
type storedLog struct {
	dir    witness.Dir
	origin string
	size   int64 // number of audited leaves
}

func readStoredLog(dir witness.Dir) (storedLog, error) {
	l := storedLog{dir: dir}
	text, err := os.ReadFile(dir.File(auditedFile))
	if err != nil {
		return l, err
	}

	audited, signed, err := parseAudited(string(text))
	if err != nil {
		return l, cause.FileDamaged.Attach(fmt.Errorf("%s is damaged: %w", dir.File(auditedFile), err))
	}
	l.size = audited.Size
	l.origin = originOf(signed)
	return l, nil
}

// formerLog returns the country's log with the highest epoch below that of origin, or the zero value. Its host may differ,
// because another operator may have taken the country over.
//
// It skips the directories that it cannot read, which may be those of other countries, and also returns their errors.
func formerLog(data, origin string) (former storedLog, skipped error) {
	dirs, err := logDirs(data)
	if err != nil {
		return former, err
	}

	country, epoch := proof.SplitOrigin(origin)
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

		itsCountry, itsEpoch := proof.SplitOrigin(l.origin)
		if itsCountry == country && highest <= itsEpoch && itsEpoch < epoch {
			former = l
			highest = itsEpoch
		}
	}
	return former, skipped
}

// compareLogs counts the leaves of former that later lacks. Positions do not count, because a restore that leaves out a write
// keeps those after it.
func compareLogs(ctx context.Context, former, later storedLog) (Loss, error) {
	formerFile, err := os.Open(former.dir.File(leavesFile))
	if err != nil {
		return Loss{}, err
	}
	defer formerFile.Close()

	laterFile, err := os.Open(later.dir.File(leavesFile))
	if err != nil {
		return Loss{}, err
	}
	defer laterFile.Close()

	loss := Loss{Former: former.origin, Entries: map[registry.EntryType]int64{}}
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
		return Loss{}, fmt.Errorf("cannot compare %s with %s: %w", formerFile.Name(), laterFile.Name(), err)
	}
	return loss, nil
}

// maxLeavesOfOneTime bounds a leafFinder's memory. Further leaves of the same millisecond count as lost.
const maxLeavesOfOneTime = 100_000

// leafFinder looks for leaves in an audited log, whose times never go backwards.
type leafFinder struct {
	rest *bufio.Reader // the leaves after time

	time   int64
	leaves map[merkle.Leaf]bool // of that time
}

// has reports whether the log has a leaf. That must not be older than the leaf of the previous call.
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
		if next.Time() == f.time && len(f.leaves) < maxLeavesOfOneTime {
			f.leaves[next] = true
		}
		_, _ = f.rest.Discard(merkle.LeafSize) // Peek has buffered them
	}
}

// intactPrefix returns an index, at most n, before which two audited logs have the same entries. It searches for their last shared
// seal, whose root covers all earlier entries. Any other shared leaf proves nothing: a dishonest restore can replace one entry,
// and keep those after it.
func intactPrefix(a, b io.ReaderAt, n int64) int64 {
	return int64(sort.Search(int(n), func(i int) bool { return !agreeUpToSeal(a, b, int64(i), n) }))
}

// agreeUpToSeal reports whether two files have the same leaves from an index up to the next seal, which must come before end.
// An unreadable leaf counts as different.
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

package boltlog

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// logContents is everything that Raft and this package read from a log's file.
type logContents struct {
	First, Last uint64
	Entries     []raft.Log
	Values      []string
}

// The method read opens the log at path, and loads all its contents into h.
func (h *logContents) read(path string) error {
	db, err := Open(path, unsynced(0))
	if err != nil {
		return err
	}
	defer db.Close()
	if h.First, h.Last, err = db.IndexRange(); err != nil {
		return err
	}

	for i := h.First; h.Last > 0 && i <= h.Last; i++ {
		var l raft.Log
		if err := db.GetLog(i, &l); err != nil {
			return err
		}
		l.AppendedAt = time.Time{} // Raft uses this field only for metrics
		if len(l.Data) == 0 {
			l.Data = nil // nil and an empty slice mean the same
		}
		h.Entries = append(h.Entries, l)
	}

	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand", "Restored"} {
		value, err := db.Get([]byte(key))
		if err != nil && !errors.Is(err, ErrKeyNotFound) {
			return err
		}
		h.Values = append(h.Values, fmt.Sprintf("%s %x %v", key, value, err))
	}
	return nil
}

// sampleLog creates a log with entries of all sizes, a term and a vote. Its free pages hold stale versions: fewer entries,
// overwritten entries, and earlier votes. The log ends up with the entries 2 to 13, and a vote for n2 in term 4. The argument
// "restored" is the size in bytes of an extra stable-store value.
func sampleLog(t *testing.T, restored int) (path string) {
	t.Helper()
	db, err := Open(filepath.Join(t.TempDir(), "raft.db"), unsynced(0))
	must(t, err)
	must(t, db.Set([]byte("Restored"), bytes.Repeat([]byte("r"), restored)))

	vote := func(term uint64, candidate string) {
		must(t, db.SetUint64([]byte("CurrentTerm"), term))
		must(t, db.SetUint64([]byte("LastVoteTerm"), term))
		must(t, db.Set([]byte("LastVoteCand"), []byte(candidate)))
	}

	// The function "store" appends one entry of each size, beginning at index.
	store := func(index, term uint64, sizes ...int) {
		for i, size := range sizes {
			data := bytes.Repeat([]byte("signed "), size/7+1)[:size]
			l := &raft.Log{Index: index + uint64(i), Term: term, Type: raft.LogCommand, Data: data, AppendedAt: time.Now()}
			if size < 100 {
				l.Type = raft.LogConfiguration
			}
			must(t, db.StoreLog(l))
		}
	}

	vote(3, "n1")
	store(1, 3, 90, 0, 700, 3, 5000, 1200, 80, 20_000, 400, 900, 600, 30)
	must(t, db.DeleteRange(11, 12))
	must(t, db.DeleteRange(1, 1))

	vote(4, "n2")
	store(11, 4, 600, 2500, 1)
	must(t, db.Close())
	return db.Path()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// corruptor reads corrupted copies of a log file. Each copy must either yield the original contents, or be rejected as damaged.
type corruptor struct {
	t               *testing.T
	dir             string
	whole           []byte // content of the original file
	page            int    // page size in bytes
	want            logContents
	count, detected int
}

func newCorruptor(t *testing.T, path string) *corruptor {
	t.Helper()
	c := &corruptor{t: t, dir: t.TempDir(), whole: contentOf(t, path)}
	head, err := readMeta(bytes.NewReader(c.whole), 0)
	must(t, err)
	c.page = int(head.pageSize)
	must(t, c.want.read(path))
	return c
}

// The method used returns the length of the file without its trailing zeros.
func (c *corruptor) used() int { return len(bytes.TrimRight(c.whole, "\x00")) }

// setByte checks a copy of the file in which one byte is changed.
func (c *corruptor) setByte(at int, to byte) {
	c.count++
	corrupted := filepath.Join(c.dir, fmt.Sprint(c.count)) // use a new file, because Bolt may keep an earlier one open
	defer os.Remove(corrupted)
	b := bytes.Clone(c.whole)
	b[at] = to
	must(c.t, os.WriteFile(corrupted, b, 0o600))

	what := fmt.Sprintf("byte %d of page %d is %#x instead of %#x", at%c.page, at/c.page, to, c.whole[at])
	var got logContents
	switch err := got.read(corrupted); {
	case err == nil && !reflect.DeepEqual(got, c.want):
		c.t.Errorf("%s: the damage is undetected, and the log reads as entries %d to %d with the values %.40q",
			what, got.First, got.Last, got.Values)
	case err != nil && (!IsDamageError(err) || !strings.Contains(err.Error(), ResetAdvice)):
		c.t.Errorf("%s: got %v, want an error that says that the log is damaged, and what to do", what, err)
	case err != nil:
		c.detected++
	}
}

func (c *corruptor) flip(at, bit int) { c.setByte(at, c.whole[at]^1<<bit) }

// A flipped bit in the log file must be either detected or harmless. Bolt does not checksum its data pages. If the node applied a
// corrupt entry, it would serve a wrong record, or lose a record.
func TestBitFlipIsDetectedOrHarmless(t *testing.T) {
	t.Parallel()
	flipBits(t, 5)
}

// flipBits tests copies of a log that each have one flipped bit. It tries one in oneIn of the first bytes of each page, and
// 400/oneIn random non-zero bytes elsewhere.
func flipBits(t *testing.T, oneIn int) {
	for name, path := range map[string]string{"this release": sampleLog(t, 4), "2f6334b": releasedLog(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCorruptor(t, path)
			rng := rand.New(rand.NewPCG(1, 2))
			const heads = 48 // the bytes that hold a page's header and the positions of its first elements
			var written []int
			for at := range c.used() {
				if at%c.page < heads && at%oneIn == 0 {
					c.flip(at, rng.IntN(8))
				} else if c.whole[at] != 0 {
					written = append(written, at)
				}
			}

			for range 400 / oneIn {
				c.flip(written[rng.IntN(len(written))], rng.IntN(8))
			}
			if c.detected < c.count/5 {
				t.Errorf("%d of %d flips were found, want at least a fifth", c.detected, c.count)
			}
			t.Logf("%d of %d flips were found, the others hit what nobody reads", c.detected, c.count)
		})
	}
}

// The vote is stored in the metadata record. A flipped bit in the record or its key must never change the vote unnoticed.
func TestBitFlipCannotSilentlyChangeVote(t *testing.T) {
	t.Parallel()
	c := newCorruptor(t, sampleLog(t, 4))
	rng := rand.New(rand.NewPCG(1, 2))
	root := int(c.head().root) * c.page // a small bucket is stored inline in the root page
	page := bytes.TrimRight(c.whole[root:root+c.page], "\x00")
	if bytes.Count(page, []byte("LastVoteCand")) != 1 {
		t.Fatal("the vote is not in the root page")
	}
	for i := range page {
		c.flip(root+i, rng.IntN(8))
	}
}

// head returns the newer of the file's two meta pages.
func (c *corruptor) head() metaPage {
	first, err := readMeta(bytes.NewReader(c.whole), 0)
	must(c.t, err)
	second, err := readMeta(bytes.NewReader(c.whole), int64(c.page))
	must(c.t, err)
	if second.transaction > first.transaction {
		return second
	}
	return first
}

// One flipped bit can turn a page's element count of 1, 2 or 4 into 0. The page would look consistent, and the log would silently
// lose its first or last entries.
func TestZeroedElementCountInBoltPageIsDetected(t *testing.T) {
	t.Parallel()
	c := newCorruptor(t, sampleLog(t, 4))
	for at := 2 * c.page; at < c.used(); at += c.page {
		c.setByte(at+10, 0) // the element count in the page header
	}
	if c.detected < 3 {
		t.Errorf("%d were found, want one for each page in use", c.detected)
	}
}

// One flipped bit can make a page reference point to an older version of the page. All entries and values in that older version
// have valid checksums. Page numbers are unpredictable, so the test tries every page.
func TestCorruptPagePointerIsDetected(t *testing.T) {
	t.Parallel()
	c := newCorruptor(t, sampleLog(t, 1500)) // large enough that the values bucket gets its own page
	head := c.head()

	// The function "follow" walks Bolt's tree, and redirects each page reference to every page in turn. A page header has the
	// kind at byte 8 and the element count at byte 10.
	var follow func(number int)
	follow = func(number int) {
		page := number * c.page
		kind := native.Uint16(c.whole[page+8:])
		count := int(native.Uint16(c.whole[page+10:]))
		for i := range count {
			element := page + pageHeader + i*elementSize
			at := element + 8
			if e := c.whole[element:]; kind == leafPage && native.Uint32(e) == 0 {
				continue
			} else if kind == leafPage { // the element is a bucket, and its value begins with the bucket's root page number
				at = element + int(native.Uint32(e[4:])+native.Uint32(e[8:]))
			}
			for other := range byte(head.pages) {
				c.setByte(at, other)
			}
			follow(int(native.Uint64(c.whole[at:])))
		}
	}

	follow(int(head.root))
	if c.detected < 100 {
		t.Errorf("%d of %d wrong references were found, want at least 100", c.detected, c.count)
	}
}

// A small log has all its keys in one page. No parent page limits their range, so the first or the last key can change without
// breaking the key order.
func TestBitFlipInFirstOrLastKeyIsDetected(t *testing.T) {
	t.Parallel()

	// The log holds the indexes [first, last]. One flipped bit changes the key "from" into "to".
	for _, tt := range []struct{ first, last, from, to uint64 }{{1, 1, 1, 0}, {5, 6, 5, 4}, {5, 6, 6, 7}} {
		db, err := Open(filepath.Join(t.TempDir(), "raft.db"), unsynced(0))
		must(t, err)
		for i := tt.first; i <= tt.last; i++ {
			must(t, db.StoreLog(&raft.Log{Index: i, Term: 1}))
		}
		must(t, db.Close())
		// Every encoded entry begins with these bytes. In the file, an entry directly follows its key.
		const entry = "\x86\xaaAppendedAt"
		replaceIn(t, db.Path(), string(bigEndian(tt.from))+entry, string(bigEndian(tt.to))+entry)
		if _, err := Open(db.Path(), unsynced(0)); !IsDamageError(err) {
			t.Errorf("%+v: got %v, want damage", tt, err)
		}
	}
}

// replaceIn overwrites every occurrence of old in a file with text, which must have the same length. The file may be open.
func replaceIn(t *testing.T, path, old, text string) {
	t.Helper()
	content := contentOf(t, path)
	if !bytes.Contains(content, []byte(old)) {
		t.Fatalf("%q is not in the file", old)
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	_, err = f.Write(bytes.ReplaceAll(content, []byte(old), []byte(text)))
	must(t, errors.Join(err, f.Close()))
}

// If an open log loses its last entry, writes must fail. A write would copy the damaged page into a new page, which would pass
// every check.
func TestWritesFailAfterLastEntryIsLost(t *testing.T) {
	t.Parallel()
	db, err := Open(sampleLog(t, 4), unsynced(0))
	must(t, err)
	defer db.Close()
	// Delete the last entry, 13, without this package's bookkeeping.
	must(t, db.store.DeleteRange(13, 13))
	if err := db.GetLog(13, new(raft.Log)); !IsDamageError(err) {
		t.Errorf("reading the last entry: got %v, want damage", err)
	}
	if err := db.StoreLog(&raft.Log{Index: 14, Term: 4}); !IsDamageError(err) {
		t.Errorf("an append: got %v, want damage", err)
	}
}

// BenchmarkLogWrite measures how much this package's checks add to the cost of an append. The baseline is a bare BoltStore that
// writes no freelist. Nothing is synced, because fsync would dominate the result.
func BenchmarkLogWrite(b *testing.B) {
	type file interface {
		raft.LogStore
		Close() error
	}
	for _, size := range []int{700, 40_000} {
		for name, open := range map[string]func(path string) (file, error){
			"ours": func(path string) (file, error) { return Open(path, unsynced(1<<30)) },
			"raft-boltdb": func(path string) (file, error) {
				return raftboltdb.New(raftboltdb.Options{Path: path, NoSync: true, BoltOptions: &bbolt.Options{
					NoFreelistSync: true, FreelistType: bbolt.FreelistMapType, InitialMmapSize: 1 << 30}})
			},
		} {
			b.Run(fmt.Sprintf("%s/%d", name, size), func(b *testing.B) {
				db, err := open(filepath.Join(b.TempDir(), "raft.db"))
				if err != nil {
					b.Fatal(err)
				}
				defer db.Close()

				data := bytes.Repeat([]byte("x"), size)
				index := uint64(0)
				for b.Loop() {
					index++
					if err := db.StoreLogs([]*raft.Log{{Index: index, Term: 1, Data: data, AppendedAt: time.Now()}}); err != nil {
						b.Fatal(err)
					}
					if index%400 == 0 { // mimic log compaction; 400 large entries are 16 MB
						if err := db.DeleteRange(index-400, index-1); err != nil {
							b.Fatal(err)
						}
					}
				}
			})
		}
	}
}

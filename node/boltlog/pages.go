package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math"
	"os"
	"slices"
)

// pageChecker validates the raw pages of a Bolt file, without using Bolt. Bolt trusts its pages. On a corrupt page it
// can miss keys, panic (also in its own goroutines), or read beyond the end of the file, which kills the process.
//
// A page consists of
//
//   - a header: page number (8 bytes), kind (2), count of elements (2), count of overflow pages (4);
//   - the elements, 16 bytes each, which locate the keys and values;
//   - the keys and values, one after another.
type pageChecker struct {
	file io.ReaderAt
	size uint64 // size of a page in bytes
	seen []bool // seen[n] is true once the check has reached page n

	// The field "path" holds a buffer for each level of the tree, from the root down to the current page. The buffers are reused.
	path  [][]byte
	depth int // the current level; the root is 1
}

const (
	pageHeader = 16 // size of a page's header in bytes
	metaPages  = 2  // pages 0 and 1 are meta pages, and belong to neither the tree nor the freelist

	// The kinds of pages.
	branchPage   = 1
	leafPage     = 2
	freelistPage = 16

	noFreelist = math.MaxUint64 // the freelist's page number in a file that has no freelist
)

var native = binary.NativeEndian // Bolt maps its structs in native byte order

// checkPages validates every page of the file at path that Bolt can reach. hasFreelist reports whether the last
// transaction wrote a freelist.
func checkPages(path string) (hasFreelist bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return false, err
	}

	first, err := readMeta(f, 0)
	if err != nil {
		return false, err
	}
	second, err := readMeta(f, int64(first.pageSize))
	if err != nil {
		return false, err
	}
	meta := first
	if second.transaction > first.transaction {
		meta = second
	}
	if uint64(info.Size())/meta.pageSize < meta.pages {
		return false, fmt.Errorf("the Raft log's file has %d bytes: expected at least %d", info.Size(), meta.pages*meta.pageSize)
	}

	p := &pageChecker{file: f, size: meta.pageSize, seen: make([]bool, meta.pages)}
	if err := p.tree(meta.root, nil, nil); err != nil {
		return false, err
	}
	if meta.freelist == noFreelist {
		return false, nil
	}
	return true, p.freelist(meta.freelist)
}

// The method freelist checks that each page is either in use or free. It must run after p.tree has marked all pages in use.
//
// A free page often holds an older version of a live page, and so passes every other check. One flipped bit can make a page
// reference point to such a page, which would undo the last writes or hide a part of the tree.
func (p *pageChecker) freelist(number uint64) error {
	b, err := p.read(number, make([]byte, p.size))
	if err != nil {
		return err
	}

	kind := native.Uint16(b[8:])
	count := uint64(native.Uint16(b[10:]))
	list := b[pageHeader:]
	if count == math.MaxUint16 { // a long list stores its count in the first element
		count = native.Uint64(list)
		list = list[8:]
	}
	if kind != freelistPage || count > uint64(len(list)/8) {
		return fmt.Errorf("page %d of the Raft log's file should hold the list of free pages, but does not", number)
	}

	for i := range count {
		free := native.Uint64(list[8*i:])
		if free < metaPages || free >= uint64(len(p.seen)) || p.seen[free] {
			return fmt.Errorf("page %d of the Raft log's file is listed as free, but is in use or does not exist", free)
		}
		p.seen[free] = true
	}
	if lost := slices.Index(p.seen[metaPages:], false); lost >= 0 {
		return fmt.Errorf("page %d of the Raft log's file is neither in use nor free", metaPages+lost)
	}
	return nil
}

// metaPage is one of Bolt's two meta pages, pages 0 and 1. Transactions write them alternately, and the one with the
// higher transaction ID is current.
type metaPage struct {
	pageSize    uint64 // in bytes
	root        uint64 // page number of the root bucket
	freelist    uint64 // page number of the freelist, or noFreelist
	pages       uint64 // number of pages in the file
	transaction uint64
}

// readMeta reads the meta page at the given byte offset, and verifies its checksum. Both meta pages must be intact: if the newer
// one is corrupt, Bolt silently falls back to the older one and loses the last write. A crash cannot corrupt a meta page, because
// its checksummed part is small enough for a disk to write atomically.
func readMeta(f io.ReaderAt, at int64) (h metaPage, err error) {
	b := make([]byte, 64)
	if _, err := f.ReadAt(b, at+pageHeader); err != nil {
		return h, err
	}
	const summed = 56 // the number of bytes that precede the checksum and are covered by it
	sum := fnv.New64a()
	_, _ = sum.Write(b[:summed])
	if native.Uint64(b[summed:]) != sum.Sum64() {
		return h, errors.New("the checksum of one of the Raft log file's header pages does not match, " +
			"and the last write may be missing")
	}
	return metaPage{
		pageSize:    uint64(native.Uint32(b[8:])),
		root:        native.Uint64(b[16:]),
		freelist:    native.Uint64(b[32:]),
		pages:       native.Uint64(b[40:]),
		transaction: native.Uint64(b[48:]),
	}, nil
}

// The method tree checks a page and all pages below it. Every key must be in the range [from, to). If "to" is nil, there is no
// upper bound.
func (p *pageChecker) tree(number uint64, from, to []byte) error {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > len(p.path) {
		p.path = append(p.path, make([]byte, p.size))
	}

	b, err := p.read(number, p.path[p.depth-1])
	if err == nil {
		p.path[p.depth-1] = b
		err = p.page(b, from, to)
	}
	// Only a bucket's root page has no key bounds. Add context to an error there, instead of at every level of the tree.
	isRoot := from == nil && to == nil
	if err != nil && isRoot {
		return fmt.Errorf("page %d of the Raft log's file, or one of its child pages: %w", number, err)
	}
	return err
}

// The method read returns a page with its overflow pages, and marks them as seen. It reads into b, and grows b if necessary.
func (p *pageChecker) read(number uint64, b []byte) ([]byte, error) {
	end := uint64(len(p.seen))
	if number < metaPages || number >= end {
		return nil, fmt.Errorf("the Raft log's file refers to page %d, which is out of range", number)
	}

	b = b[:p.size]
	if _, err := p.file.ReadAt(b, int64(number*p.size)); err != nil {
		return nil, err
	}
	overflow := uint64(native.Uint32(b[12:]))
	if native.Uint64(b) != number || number+overflow >= end {
		return nil, fmt.Errorf("page %d of the Raft log's file has the wrong page number in its header", number)
	}

	for i := number; i <= number+overflow; i++ {
		if p.seen[i] {
			return nil, fmt.Errorf("page %d of the Raft log's file is referred to twice", i)
		}
		p.seen[i] = true
	}

	if overflow == 0 {
		return b, nil
	}
	b = slices.Grow(b, int(overflow*p.size))[:(1+overflow)*p.size]
	_, err := p.file.ReadAt(b[p.size:], int64((number+1)*p.size))
	return b, err
}

var errElements = errors.New("a page of the Raft log's file has invalid key or value offsets")

const elementSize = 16

// The method page checks the page in b and the pages that it refers to. The keys must be in the range [from, to), as for p.tree.
func (p *pageChecker) page(b, from, to []byte) error {
	if len(b) < pageHeader {
		return errElements
	}

	kind := native.Uint16(b[8:])
	count := int(native.Uint16(b[10:]))
	validKind := kind == leafPage || kind == branchPage && count > 0
	if !validKind {
		return fmt.Errorf("a page of the Raft log's file is invalid: it has type %d with %d elements", kind, count)
	}

	at := pageHeader + count*elementSize // where the next key must begin
	if at > len(b) {
		return errElements
	}
	// The loop below detects a corrupt count, because the first key must begin right after the last element. If the count was
	// corrupted to 0, the loop does not run. To detect that case, check the bytes where the first element would be. In an empty
	// page, they are all zero.
	if count == 0 && len(bytes.Trim(b[at:min(at+elementSize, len(b))], "\x00")) > 0 {
		return errors.New("a page of the Raft log's file is damaged: it has elements, but its count is zero")
	}

	previous := from
	for i := range count {
		e := readElement(b, i, kind)
		end := uint64(at) + e.keySize + e.valueSize
		if e.keyOffset != uint64(at) || e.keySize == 0 || end > uint64(len(b)) {
			return errElements
		}
		key := b[at : at+int(e.keySize)]
		value := b[at+int(e.keySize) : end]

		order := bytes.Compare(previous, key)
		ascending := order < 0 || order == 0 && i == 0 // only the first key may equal the lower bound
		belowLimit := to == nil || bytes.Compare(key, to) < 0
		if !ascending || !belowLimit {
			return errors.New("the keys in a page of the Raft log's file are out of order")
		}

		if e.isBucket {
			if err := p.bucket(value); err != nil {
				return err
			}
		}
		previous = key
		at = int(end)
	}

	if kind == leafPage {
		return nil
	}
	return p.children(b, count, to)
}

// An element holds the location of one key and its value in a page.
type element struct {
	keyOffset          uint64 // the key's offset from the start of the page
	keySize, valueSize uint64 // a branch page has no values
	isBucket           bool   // the value is a nested bucket
}

// readElement decodes element i of the page b, which is of the given kind. A branch element holds the key's relative
// offset and size (4 bytes each), and the child's page number. A leaf element holds flags, the key's relative offset
// and size, and the value's size (4 bytes each).
func readElement(b []byte, i int, kind uint16) element {
	start := pageHeader + i*elementSize
	field := func(n int) uint64 { return uint64(native.Uint32(b[start+4*n:])) }

	if kind == branchPage {
		return element{keyOffset: uint64(start) + field(0), keySize: field(1)}
	}
	return element{isBucket: field(0) != 0, keyOffset: uint64(start) + field(1), keySize: field(2), valueSize: field(3)}
}

// The method children checks the pages that the branch page b refers to. Each element's key is the lower bound of its child page.
func (p *pageChecker) children(b []byte, count int, to []byte) error {
	key := func(i int) []byte {
		if i == count {
			return to
		}
		e := readElement(b, i, branchPage)
		return b[e.keyOffset : e.keyOffset+e.keySize]
	}

	for i := range count {
		child := native.Uint64(b[pageHeader+i*elementSize+8:])
		if err := p.tree(child, key(i), key(i+1)); err != nil {
			return err
		}
	}
	return nil
}

// The method bucket checks a nested bucket. The bucket's value b begins with the number of its root page and a sequence counter,
// 8 bytes each. If the page number is 0, the bucket is inline: its root page follows in the value itself.
func (p *pageChecker) bucket(b []byte) error {
	if len(b) < 16 {
		return errElements
	}
	if root := native.Uint64(b); root != 0 {
		return p.tree(root, nil, nil)
	}
	return p.page(b[16:], nil, nil)
}

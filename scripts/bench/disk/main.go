//go:build linux

// Command disk is the reference of random look-ups (DESIGN 15). Several readers at a time read blocks at
// random places in the tables of a node's state. It prints how many blocks a second they read together.
//
//	disk -readers 64 -reads 100000 DATA
//
// DATA is the node's data directory. The program first takes the tables out of the page cache. With -reads 0
// it does nothing else, so that a measurement of the node begins with the same cache.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// blockSize is the size of a block in the state's tables, in bytes.
const blockSize = 8 << 10

func main() {
	readers := flag.Int("readers", 64, "how many blocks are read at a time")
	reads := flag.Int("reads", 100_000, "how many blocks all readers read together")
	flag.Parse()
	if err := run(flag.Arg(0), *readers, *reads); err != nil {
		fmt.Fprintln(os.Stderr, "disk:", err)
		os.Exit(1)
	}
}

func run(data string, readers, reads int) error {
	blocks, err := open(data)
	if err != nil || reads == 0 {
		return err
	}

	// A goroutine that waits for the disk can keep its processor. So each has one.
	runtime.GOMAXPROCS(readers)
	failed := make([]error, readers)
	start := time.Now()
	var all sync.WaitGroup
	for i := range readers {
		all.Go(func() {
			b := make([]byte, blockSize)
			for n := i; n < reads && failed[i] == nil; n += readers {
				failed[i] = blocks[rand.IntN(len(blocks))].read(b)
			}
		})
	}
	all.Wait()

	fmt.Printf("%.0f\n", float64(reads)/time.Since(start).Seconds())
	return errors.Join(failed...)
}

// block is the place of a block.
type block struct {
	file *os.File
	at   int64
}

func (p block) read(b []byte) error {
	if _, err := p.file.ReadAt(b, p.at); err != io.EOF { // the last block of a file is shorter
		return err
	}
	return nil
}

// open returns the blocks of all tables, and takes the tables out of the page cache.
func open(data string) (blocks []block, err error) {
	names, err := filepath.Glob(filepath.Join(data, "state*", "*.sst"))
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("%q: expected the data directory of a node", data)
	}

	for _, name := range names {
		f, err := os.Open(name)
		if errors.Is(err, os.ErrNotExist) {
			continue // the node has replaced it
		}
		if err != nil {
			return nil, err
		}
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}

		// The second advice is Pebble's: no read-ahead.
		if err := errors.Join(unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_RANDOM)); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		for at := int64(0); at < info.Size(); at += blockSize {
			blocks = append(blocks, block{f, at})
		}
	}
	return blocks, nil
}

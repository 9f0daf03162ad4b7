// Grow adds passports to the state of a stopped single node, many times faster than a node accepts them over
// HTTP. scripts/bench.sh --size makes its large registries with it. It prints a sample of the identifiers.
//
//	grow -data DIR -provider DID -n COUNT [-sample COUNT]
//
// The creates pass through the state's own Apply and a seal, so rows, log and map are those of a real registry.
// Two things differ. The signatures are random bytes, which a node never looks at again but a verifying client
// refuses. And the creates are applied in the order of their identifiers, which saves Pebble most of its
// compactions and leaves the files as they are after one.
package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

func main() {
	data := flag.String("data", "", "data directory of a node that has run alone and is stopped")
	provider := flag.String("provider", "", "DID of the provider that holds the strands")
	n := flag.Int("n", 0, "how many passports to add")
	sample := flag.Int("sample", 1_000_000, "how many of their identifiers to print, at most")
	flag.Parse()
	if *data == "" || *provider == "" || *n < 1 {
		flag.Usage()
		os.Exit(2)
	}
	debug.SetGCPercent(400)
	if err := run(*data, registry.ID(*provider), *n, *sample); err != nil {
		log.Fatal(err)
	}
}

func run(data string, provider registry.ID, n, sample int) (err error) {
	dir := filepath.Join(data, "state")
	if _, err := os.Stat(dir); err != nil {
		return err
	}
	s, err := state.Open(dir, state.Options{CacheBytes: 2 << 30, MemTableBytes: 64 << 20})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if s.Policy() == nil {
		return fmt.Errorf("%s has no policy yet: run the node on it once", data)
	}

	now := time.Now()
	people, err := newPopulation(s.Policy().Country, provider, now.Unix())
	if err != nil {
		return err
	}
	w := &writer{state: s, time: registry.Millis(now.UnixMilli())}
	if err := w.create(people, n, sample); err != nil {
		return err
	}

	log.Print("sealing")
	if _, err := w.apply(state.SealProposal().Command()); err != nil {
		return err
	}
	if err := s.Flush(); err != nil {
		return err
	}
	return fitLog(data, s)
}

// writer applies entries as if Raft had committed them.
type writer struct {
	state *state.Store
	time  registry.Millis
}

// perEntry creates of about 1.6 KB stay within state.MaxBatchBytes.
const perEntry = 256

// create applies n creates, and prints the identifiers of the first sample of them. These are spread evenly over
// the state, since an identifier is a hash.
func (w *writer) create(people *population, n, sample int) error {
	out := bufio.NewWriter(os.Stdout)
	done := 0
	commands := make([]state.Command, perEntry)
	for chunk := range slices.Chunk(people.inOrder(n), perEntry) {
		for i, p := range chunk {
			commands[i] = state.Command{Type: state.OperationCommand, Bytes: people.appendCreate(commands[i].Bytes[:0], p.number)}
		}
		results, err := w.apply(commands[:len(chunk)]...)
		if err != nil {
			return err
		}

		for i, r := range results {
			if chunk[i].number < uint64(sample) {
				fmt.Fprintln(out, r.ID)
			}
		}
		done += len(chunk)
		if done%(2048*perEntry) == 0 {
			log.Printf("%d of %d passports", done, n)
		}
	}
	return out.Flush()
}

// apply applies one entry. A refused command is an error.
func (w *writer) apply(commands ...state.Command) ([]state.Result, error) {
	data, err := (&state.Batch{Time: w.time, Seed: randomSeed(), Commands: commands}).Encode()
	if err != nil {
		return nil, err
	}
	index, term := w.state.Applied()
	results, err := w.state.ApplyBatch([]state.Entry{{Index: index + 1, Term: term, Data: data}})
	if err != nil {
		return nil, err
	}
	for _, r := range results[0] {
		if r.Err != nil {
			return nil, r.Err
		}
	}
	return results[0], nil
}

// fitLog removes the entries of the Raft log that the state has passed, as a node does with a state that it
// receives.
func fitLog(data string, s *state.Store) error {
	open := func(path string) (raftlog.File, error) { return boltlog.Open(path, nil) }
	entries, err := raftlog.Open(filepath.Join(data, "raft", raftlog.FileName), open, func(error) {})
	if err != nil {
		return err
	}
	return errors.Join(entries.FitTo(s.Applied()), entries.Close())
}

// Grow adds passports to the state of a stopped single node, many times faster than a node accepts them over HTTP.
// "scripts/bench.sh --size" uses it to build large registries. Grow prints a sample of the identifiers.
//
//	grow -data DIR -provider DID -n COUNT [-sample COUNT] [-population FILE]
//
// Grow passes the create operations to the state's own Apply method, and then adds a seal. The rows, the log and the map are
// therefore those of a real registry, with two differences. First, the signatures are random bytes. A node serves them unchecked,
// but a verifying client rejects them. Second, most operations are applied in identifier order, so that Pebble needs far fewer
// compactions. The last eighth of the operations is applied in random order, to fill Pebble's upper levels as real traffic does.
package main

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

func main() {
	data := flag.String("data", "", "data directory of a node that has run alone and is stopped")
	provider := flag.String("provider", "", "DID of the provider that holds the strands")
	n := flag.Int("n", 0, "how many passports to add")
	sample := flag.Int("sample", 1_000_000, "how many of their identifiers to print, at most")
	save := flag.String("population", "", "file to write their keys' seed to, for scripts/bench/steady")
	flag.Parse()
	if *data == "" || *provider == "" || *n < 1 {
		flag.Usage()
		os.Exit(2)
	}
	debug.SetGCPercent(400)
	if err := run(*data, registry.ID(*provider), *n, *sample, *save); err != nil {
		log.Fatal(err)
	}
}

func run(data string, provider registry.ID, n, sample int, save string) (err error) {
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

	people, err := population.New(s.Policy().Country, provider, n)
	if err != nil {
		return err
	}
	if save != "" {
		if err := people.Save(save); err != nil {
			return err
		}
	}

	w := &writer{state: s, time: registry.Millis(people.Created * 1000), people: people, sample: sample}
	numbers := make([]int, n)
	for i := range numbers {
		numbers[i] = i
	}
	sorted := numbers[:n-n/8]
	sortByRow(people, sorted)
	if err := w.create(sorted); err != nil {
		return err
	}
	if err := w.create(numbers[len(sorted):]); err != nil {
		return err
	}

	if err := s.Flush(); err != nil {
		return err
	}
	return fitLog(data, s)
}

// sortByRow sorts the passport numbers 0 to len(numbers)-1 by their passports' database keys.
func sortByRow(people *population.Population, numbers []int) {
	hashes := make([]uint64, len(numbers))
	for number := range hashes {
		hash := people.Passport(number).IDHash()
		hashes[number] = binary.BigEndian.Uint64(hash[:])
	}
	slices.SortFunc(numbers, func(a, b int) int { return cmp.Compare(hashes[a], hashes[b]) })
}

// writer applies entries as if Raft had committed them.
type writer struct {
	state  *state.Store
	time   registry.Millis
	people *population.Population
	sample int // how many identifiers to print, at most
}

// perEntry is the number of creates per Raft entry. At about 1.6 KB each, they stay within state.MaxBatchBytes.
const perEntry = 256

// The method create applies the operations that create these passports, followed by a seal. It prints the IDs that are in the
// sample.
func (w *writer) create(numbers []int) error {
	out := bufio.NewWriter(os.Stdout)
	done := 0
	commands := make([]state.Command, perEntry)
	for chunk := range slices.Chunk(numbers, perEntry) {
		for i, number := range chunk {
			commands[i] = state.Command{Type: state.OperationCommand, Bytes: w.people.Passport(number).NewUnsignedCreateOperation()}
		}
		results, err := w.apply(commands[:len(chunk)]...)
		if err != nil {
			return err
		}

		for i, r := range results {
			if w.inSample(chunk[i]) {
				fmt.Fprintln(out, r.ID)
			}
		}
		done += len(chunk)
		if done%(2048*perEntry) == 0 {
			log.Printf("%d of %d passports", done, len(numbers))
		}
	}

	log.Print("sealing")
	if _, err := w.apply(state.SealProposal().Command()); err != nil {
		return err
	}
	return out.Flush()
}

// inSample reports whether a passport number is in the sample, which consists of w.sample evenly spaced numbers.
func (w *writer) inSample(number int) bool { return number*w.sample%w.people.Size < w.sample }

// apply applies the commands as one Raft entry. It fails if any command is rejected.
func (w *writer) apply(commands ...state.Command) ([]state.Result, error) {
	batch := state.Batch{Time: w.time, Commands: commands}
	_, _ = rand.Read(batch.Seed[:])                  // never fails
	data, err := w.state.EncodeAndCacheBatch(&batch) // the state does not check signatures in entries that it has encoded itself
	if err != nil {
		return nil, err
	}
	index, term := w.state.AppliedIndexAndTerm()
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

// fitLog removes the Raft log entries that the state has already applied, as a node does after it receives a snapshot.
func fitLog(data string, s *state.Store) error {
	open := func(path string) (raftlog.File, error) { return boltlog.Open(path, nil) }
	entries, err := raftlog.Open(filepath.Join(data, "raft", raftlog.FileName), open, func(error) {})
	if err != nil {
		return err
	}
	return errors.Join(entries.AlignWithSnapshot(s.AppliedIndexAndTerm()), entries.Close())
}

package benchcmd

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"sort"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
)

// lineLen is the length in bytes of an identifier and its line feed. All identifiers are equally long, so
// a program can seek to the n-th line of a file.
const lineLen = 70

// The type passports holds the content of an identifier file. It is safe for concurrent use.
type passports []byte

func readBenchIDs(path string) (passports, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, errtag.Usage(fmt.Errorf("cannot use the file of identifiers: %w", err))
	}
	if len(b) == 0 || len(b)%lineLen != 0 {
		return nil, errtag.Usagef("%s: expected lines of %d characters, as dcann bench fill writes them", path, lineLen-1)
	}
	if _, err := registry.ParseID(string(b[:lineLen-1])); err != nil {
		return nil, errtag.Usagef("%s: line 1: %v", path, err)
	}
	return b, nil
}

func (ids passports) len() int { return len(ids) / lineLen }

func (ids passports) at(i int) []byte { return ids[i*lineLen : (i+1)*lineLen-1] }

// The distributions for --dist.
const (
	zipf    = "zipf"    // Zipf distribution with exponent 1 over the first hotSet identifiers
	uniform = "uniform" // all identifiers are equally likely
	hotSet  = 10_000
)

// picker chooses among n identifiers at random. It is not safe for concurrent use.
type picker struct {
	random *rand.Rand
	n      int
	sums   []float64 // cumulative weights of Zipf's law; nil for uniform
}

func newPicker(dist string, n, worker int) (*picker, error) {
	p := &picker{random: rand.New(rand.NewPCG(uint64(worker), rand.Uint64())), n: n}
	switch dist {
	case uniform:
		return p, nil
	case zipf:
		p.n = min(n, hotSet)
		p.sums = zipfSums(p.n)
		return p, nil
	}
	return nil, errtag.Usagef("--dist %q: expected %s or %s", dist, zipf, uniform)
}

func zipfSums(n int) []float64 {
	sums := make([]float64, n)
	sum := 0.0
	for i := range sums {
		sum += 1 / float64(i+1)
		sums[i] = sum
	}
	return sums
}

func (p *picker) next() int {
	if p.sums == nil {
		return p.random.IntN(p.n)
	}
	at := p.random.Float64() * p.sums[p.n-1]
	return min(sort.SearchFloat64s(p.sums, math.Nextafter(at, math.Inf(1))), p.n-1)
}

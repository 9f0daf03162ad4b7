package compare

import "math"

// MinGroup is the size of the smallest group in which a rank is given.
const MinGroup = 200

// Group has, for some questions of By, the first and the last index of the ranges that belong to it. For the other
// questions it has all ranges.
type Group map[string][2]int

// Distribution is the sum of a group's cells. Its errors are two standard deviations of the noise.
type Distribution struct {
	Size       int64   `json:"size"`
	SizeError  int64   `json:"sizeError"`
	Counts     []int64 `json:"counts"` // for each range of Value; not cut off at 0, which would bias the sums
	CountError int64   `json:"countError"`

	rows int // how many cells each count adds up
}

// Distribution adds the cells of a group.
func (t *Table) Distribution(g Group) Distribution {
	d := Distribution{Counts: make([]int64, len(t.Edges))}
	by := t.Names()[:len(t.By)]
rows:
	for row := range len(t.Counts) / len(t.Edges) {
		for i, rest := len(by)-1, row; i >= 0; i-- {
			n := len(t.By[by[i]])
			if span, ok := g[by[i]]; ok && (rest%n < span[0] || rest%n > span[1]) {
				continue rows
			}
			rest /= n
		}

		d.rows++
		for v := range d.Counts {
			d.Counts[v] += t.Counts[row*len(t.Edges)+v]
			d.Size += t.Counts[row*len(t.Edges)+v]
		}
	}

	d.SizeError = errorOf(d.rows * len(t.Edges))
	d.CountError = errorOf(d.rows)
	return d
}

// errorOf returns the error of a sum of cells. The noise of one has the variance 4.
func errorOf(cells int) int64 { return int64(math.Ceil(4 * math.Sqrt(float64(cells)))) }

// Rank is the share of a group that has less than a member, in whole percent.
type Rank struct {
	Percent int `json:"percent"` // if she is in the middle of her range

	// Low and High allow for the noise, and for her being the first or the last of her range.
	Low  int `json:"low"`
	High int `json:"high"`
}

// Rank returns the rank of an answer whose Value has this index. It is nil for a group below MinGroup.
func (d Distribution) Rank(value int) *Rank {
	if d.Size < MinGroup {
		return nil
	}

	low, lowError := d.share(value)
	high, highError := d.share(value + 1)
	percent := func(p float64) int { return int(min(max(p, 0), 100)) }
	r := &Rank{Percent: percent(math.Floor((low+high)/2 + 0.5))}
	r.Low = min(percent(math.Floor(low-lowError)), r.Percent)
	r.High = max(percent(math.Ceil(high+highError)), r.Percent)
	return r
}

// share returns the percentage in the first k ranges, and its error. The conversions keep the compiler from fusing
// operations, so that every machine, and the JavaScript client, get the same bits.
func (d Distribution) share(k int) (percent, deviation float64) {
	var below int64
	for _, n := range d.Counts[:k] {
		below += n
	}
	size := float64(d.Size)
	less := float64(below)
	more := float64(d.Size - below)
	spread := float64(float64(k)*more*more) + float64(float64(len(d.Counts)-k)*less*less)
	return 100 * less / size, 400 * math.Sqrt(float64(d.rows)*spread) / size / size
}

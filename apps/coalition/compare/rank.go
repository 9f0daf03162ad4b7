package compare

import "math"

// MinGroupSize is the smallest group for which a rank is computed.
const MinGroupSize = 200

// GroupFilter selects members by their answers. Each key is a question in Questions.By. Each value holds the indexes of the first
// and last range selected for that question. If a question is not in the map, all of its ranges are selected.
type GroupFilter map[string][2]int

// Distribution is a group's histogram over the ranges of the ranked question. SizeError and CountError are the margins of error
// of Size and of each count. Each margin is two standard deviations of the noise.
type Distribution struct {
	Size      int64 `json:"size"`
	SizeError int64 `json:"sizeError"`
	// Counts has one count for each range. A count can be negative, because clamping it to zero would bias sums.
	Counts     []int64 `json:"counts"`
	CountError int64   `json:"countError"`

	rows int // number of table cells summed into each count
}

// DistributionForGroup sums the table's cells for group g.
func (t *Table) DistributionForGroup(g GroupFilter) Distribution {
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

// errorOf returns the margin of error for a sum of cells: two standard deviations of its noise. Each cell's noise has variance 4.
func errorOf(cells int) int64 { return int64(math.Ceil(4 * math.Sqrt(float64(cells)))) }

// PercentileRank is the percentage of a group whose value is lower than a member's.
type PercentileRank struct {
	Percent int `json:"percent"` // assumes that the member is in the middle of their range

	// Low and High bound the rank. They allow for the noise, and for any position of the member within their range.
	Low  int `json:"low"`
	High int `json:"high"`
}

// PercentileRank returns a member's rank, or nil if the group is smaller than MinGroupSize. The argument is the index of the
// range that the member chose for RankedQuestionName.
func (d Distribution) PercentileRank(rangeIndex int) *PercentileRank {
	if d.Size < MinGroupSize {
		return nil
	}

	low, lowError := d.share(rangeIndex)
	high, highError := d.share(rangeIndex + 1)
	percent := func(p float64) int { return int(min(max(p, 0), 100)) }
	r := &PercentileRank{Percent: percent(math.Floor((low+high)/2 + 0.5))}
	r.Low = min(percent(math.Floor(low-lowError)), r.Percent)
	r.High = max(percent(math.Ceil(high+highError)), r.Percent)
	return r
}

// share returns the percentage of the group in the first k ranges, and its margin of error. The float64 conversions stop the
// compiler from fusing multiply-adds, so that every machine and the JavaScript client compute identical results.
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

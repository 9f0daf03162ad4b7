package text

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SummariseCounts returns the most frequent name, the sum of the counts, and a summary such as "3 a, 1 b".
func SummariseCounts(counts map[string]int) (mostFrequent string, total int, summary string) {
	var each []string
	for _, name := range slices.SortedFunc(maps.Keys(counts), func(x, y string) int {
		return cmp.Or(counts[y]-counts[x], strings.Compare(x, y))
	}) {
		mostFrequent = cmp.Or(mostFrequent, name)
		total += counts[name]
		each = append(each, fmt.Sprintf("%d %s", counts[name], name))
	}
	return mostFrequent, total, strings.Join(each, ", ")
}

package input

import (
	"fmt"
	"slices"
	"strings"
)

// fold normalises a name for comparison: it lowercases the name, and removes whitespace, hyphens and underscores.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if isBlank(r) || r == '-' || r == '_' {
			return -1
		}
		return r
	}, lower(TrimSpaceAndQuotes(name)))
}

// ParseChoice returns the valid value that matches userInput, ignoring case, quotes, whitespace, hyphens and underscores. The
// error lists the valid values and suggests the closest, but does not include the input.
func ParseChoice(userInput string, choices ...string) (string, error) {
	if i := slices.IndexFunc(choices, func(v string) bool { return fold(v) == fold(userInput) }); i >= 0 {
		return choices[i], nil
	}
	return "", fmt.Errorf("expected %s%s", list(choices), DidYouMean(userInput, choices))
}

func list(values []string) string {
	if last := len(values) - 1; last > 0 {
		return strings.Join(values[:last], ", ") + " or " + values[last]
	}
	return strings.Join(values, "")
}

// DidYouMean returns an error message suffix that suggests the valid values closest to userInput, or "" if none is close.
func DidYouMean(userInput string, choices []string) string {
	return FormatSuggestions(ClosestMatches(userInput, choices))
}

// FormatSuggestions returns an error message suffix such as ": did you mean resolve?", or "" if values is empty.
func FormatSuggestions(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return ": did you mean " + list(values) + "?"
}

// ClosestMatches returns up to three valid values for which userInput may be a typo or an abbreviation. Only the values that tie
// for the best match are returned.
func ClosestMatches(userInput string, choices []string) (matches []string) {
	word := fold(userInput)
	if word == "" || len(word) > 100 {
		return nil
	}

	// Each match gets a rank, and the lowest rank wins. A prefix match has rank 3, a substring match has rank 5, and a match with
	// typos has twice the number of typos as its rank.
	const begins, contains = 3, 5
	best := 7
	for _, v := range choices {
		name := fold(v)
		rank := best + 1
		if slips := distance(word, name); slips <= max(1, len(word)/3) && slips < len(word) {
			rank = 2 * slips
		}
		typedPrefix := len(word) >= 2 && strings.HasPrefix(name, word)
		typedMore := len(name) >= 3 && strings.HasPrefix(word, name)
		if typedPrefix || typedMore {
			rank = min(rank, begins)
		} else if len(word) >= 4 && strings.Contains(name, word) {
			rank = min(rank, contains)
		}

		if rank < best {
			best = rank
			matches = nil
		}
		if rank == best {
			matches = append(matches, v)
		}
	}

	slices.SortFunc(matches, func(a, b string) int { return 2*(len(a)-len(b)) + strings.Compare(a, b) })
	matches = slices.Compact(matches)
	return matches[:min(len(matches), 3)]
}

// distance returns how many bytes must be inserted, removed, replaced or swapped with a neighbour to turn a into b.
func distance(a, b string) int {
	before := make([]int, len(b)+1)
	above := make([]int, len(b)+1)
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}

	for i := range len(a) {
		before, above, row = above, row, before
		row[0] = i + 1
		for j := range len(b) {
			replaced := above[j]
			if a[i] != b[j] {
				replaced++
			}
			row[j+1] = min(replaced, above[j+1]+1, row[j]+1)
			hasNeighbours := i > 0 && j > 0
			if hasNeighbours && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
	}
	return row[len(b)]
}

package sitetest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// JSONValues decodes one JSON value after the other.
func (s *Site) JSONValues(text string) (values []any) {
	s.T.Helper()
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var v any
		s.Must(d.Decode(&v))
		values = append(values, v)
	}
	if len(values) == 0 {
		s.T.Fatalf("got %q, want JSON", text)
	}
	return values
}

// ExpectPreserved fails the test unless after has all that before has. An object may have gained members. The JSON-LD
// context is left out: it comes from the program, and not from what is stored. A strand's "endpoint", as
// stored samples have it, must be in "endpoints".
func (s *Site) ExpectPreserved(path string, before, after any) {
	s.T.Helper()
	switch was := before.(type) {
	case map[string]any:
		if is, ok := after.(map[string]any); ok {
			for _, name := range slices.Sorted(maps.Keys(was)) {
				switch {
				case name == "@context":
				case name == "endpoint" && is["endpoints"] != nil:
					s.ExpectPreserved(path+" endpoints", asArray(was[name]), is["endpoints"])
				default:
					s.ExpectPreserved(path+" "+name, was[name], is[name])
				}
			}
			return
		}
	case []any:
		if is, ok := after.([]any); ok && len(is) == len(was) {
			for i := range was {
				s.ExpectPreserved(fmt.Sprint(path, " ", i), was[i], is[i])
			}
			return
		}
	default:
		if before == after {
			return
		}
	}
	s.T.Errorf("%s: got %v, want %v as before", path, after, before)
}

// asArray returns a JSON array as it is, and any other value as an array of one.
func asArray(value any) []any {
	if array, ok := value.([]any); ok {
		return array
	}
	return []any{value}
}

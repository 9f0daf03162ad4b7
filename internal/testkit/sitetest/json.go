package sitetest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// DecodeJSONValues decodes a sequence of JSON values, and fails the test if there is none.
func (s *Site) DecodeJSONValues(text string) (values []any) {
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

// ExpectJSONSuperset fails the test unless the JSON value "after" contains everything in "before". Objects may gain members. The
// JSON-LD context is ignored, because it comes from the program and not from stored data. If a strand in "before" has a single
// "endpoint", the same strand in "after" must list that URL among its "endpoints".
func (s *Site) ExpectJSONSuperset(jsonPath string, before, after any) {
	s.T.Helper()
	switch was := before.(type) {
	case map[string]any:
		if is, ok := after.(map[string]any); ok {
			for _, name := range slices.Sorted(maps.Keys(was)) {
				switch {
				case name == "@context":
				case name == "endpoint" && is["endpoints"] != nil:
					s.ExpectJSONSuperset(jsonPath+" endpoints", asArray(was[name]), is["endpoints"])
				default:
					s.ExpectJSONSuperset(jsonPath+" "+name, was[name], is[name])
				}
			}
			return
		}
	case []any:
		if is, ok := after.([]any); ok && len(is) == len(was) {
			for i := range was {
				s.ExpectJSONSuperset(fmt.Sprint(jsonPath, " ", i), was[i], is[i])
			}
			return
		}
	default:
		if before == after {
			return
		}
	}
	s.T.Errorf("%s: got %v, want %v as before", jsonPath, after, before)
}

// asArray returns a JSON array unchanged, and wraps any other value in an array.
func asArray(value any) []any {
	if array, ok := value.([]any); ok {
		return array
	}
	return []any{value}
}

//go:build e2e

package compat

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// This file turns the output of commands and servers into facts (see facts_test.go), which later releases must keep.

// addJSON adds the members of the JSON values at the start of text, with their types. It returns the first value.
func (f facts) addJSON(subject, text string) (first any) {
	values := json.NewDecoder(strings.NewReader(text))
	for {
		var value any
		if values.Decode(&value) != nil {
			return first
		}
		if first == nil {
			first = value
		}
		f.addValue(subject+" ", value)
	}
}

// addValue adds the type of a JSON value, and of everything nested in it.
func (f facts) addValue(subject string, value any) {
	what := fmt.Sprintf("%T", value)
	switch value := value.(type) {
	case nil:
		return
	case object:
		what = "object"
		for name, inner := range value {
			if strings.HasPrefix(name, "did:") { // each run has other identifiers
				name = "{did}"
			}
			f.addValue(subject+"."+name, inner)
		}
	case []any:
		what = "array"
		for _, inner := range value {
			f.addValue(subject+"[]", inner)
		}
	}
	f.add(strings.TrimSpace(subject), what)
}

var (
	metricType  = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`)
	metricValue = regexp.MustCompile(`(?m)^(\w+)\{(.*)\} `)
	metricLabel = regexp.MustCompile(`(\w+)="`)
)

// addMetrics adds the types and the names of the labels of all metrics in text.
func (f facts) addMetrics(text string) {
	for _, m := range metricType.FindAllStringSubmatch(text, -1) {
		f.add(m[1], m[2])
	}
	for _, m := range metricValue.FindAllStringSubmatch(text, -1) {
		for _, label := range metricLabel.FindAllStringSubmatch(m[2], -1) {
			f.add(m[1], "label "+label[1])
		}
	}
}

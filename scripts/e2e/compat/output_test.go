//go:build e2e

package compat

import (
	"encoding/json"
	"fmt"
	"strings"
)

// This file turns the output of commands and servers into items.

// addJSON parses JSON values from text until one fails to parse, and adds their members and types. It returns the first value.
func (s surface) addJSON(owner, text string) (first any) {
	values := json.NewDecoder(strings.NewReader(text))
	for {
		var value any
		if values.Decode(&value) != nil {
			return first
		}
		if first == nil {
			first = value
		}
		s.addValue(item{owner: owner, what: "JSON"}, value)
	}
}

// addValue adds the item i, with the type of the given JSON value. It also adds everything nested in that value.
func (s surface) addValue(i item, value any) {
	switch value := value.(type) {
	case nil:
		return
	case object:
		i.what += " object"
		for name, inner := range value {
			if strings.HasPrefix(name, "did:") { // DIDs differ between runs
				name = "{did}"
			}
			s.addValue(i.member(name, "JSON"), inner)
		}
	case []any:
		i.what += " array"
		for _, inner := range value {
			s.addValue(i, inner)
		}
	default:
		i.what += fmt.Sprintf(" %T", value)
	}
	s[i] = true
}

// Package jsonlog checks that a server's JSON log would be accepted by a log pipeline with a fixed schema.
package jsonlog

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strings"
)

// ValidateLines returns an error for the first invalid line. Each line must be one JSON object with time, level and msg, and no
// duplicate key. A key must have the same type on all lines, except that null is always allowed. Empty lines are skipped.
func ValidateLines(logText string) error {
	types := map[string]jsontext.Kind{}
	for line := range strings.Lines(logText) {
		if line == "\n" {
			continue
		}
		if err := checkLine(line, types); err != nil {
			return fmt.Errorf("%w: %s", err, strings.TrimSpace(line))
		}
	}
	return nil
}

func checkLine(line string, types map[string]jsontext.Kind) error {
	var fields map[string]jsontext.Value
	if err := json.Unmarshal([]byte(line), &fields); err != nil { // also refuses a repeated key
		return err
	}
	for _, key := range []string{"time", "level", "msg"} {
		if fields[key] == nil {
			return fmt.Errorf("the key %q is missing", key)
		}
	}

	for key, value := range fields {
		kind := value.Kind()
		switch kind {
		case 'n':
			continue
		case 'f':
			kind = 't'
		}

		if earlier, seen := types[key]; seen && earlier != kind {
			return fmt.Errorf("the key %q has the type %v, and earlier had %v", key, kind, earlier)
		}
		types[key] = kind
	}
	return nil
}

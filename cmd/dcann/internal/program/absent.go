package program

import (
	"regexp"
	"slices"
	"strings"
)

// MissingCommandHint returns a hint if the messages mention commands that this build lacks, or else nil.
func (s *Session) MissingCommandHint(messages ...string) []string {
	if s.MissingCommands == nil {
		return nil
	}

	text := strings.Join(strings.Fields(strings.Join(messages, " ")), " ")
	named := regexp.MustCompile(`\bdcann (`+strings.Join(s.MissingCommands, "|")+`)\b`).FindAllString(text, -1)
	if named == nil {
		return nil
	}
	slices.Sort(named)
	return []string{"For " + strings.Join(slices.Compact(named), ", ") + ", install the whole program, " +
		"which is built without -tags registry."}
}

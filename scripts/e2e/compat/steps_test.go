package compat

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/dcann/dcann"

// A step is an entry of the changelog's "Upgrade steps" list, reduced to its backquoted text.
type step struct {
	spans []string // each text in backquotes
	terms []string // the spans, and the commands, flags and names within them
}

var (
	heading    = regexp.MustCompile(`(?m)^##+ `)
	listEntry  = regexp.MustCompile(`(?m)^(?:[-*]|\d+\.) `)
	backquoted = regexp.MustCompile("`([^`]+)`")
	term       = regexp.MustCompile(`[\w@/-]+`)
	subcommand = regexp.MustCompile(`^[a-z][a-z-]*$`)
)

// section returns the text between a heading and the next one. It is empty if the page has no such heading.
func section(page, title string) string {
	_, text, _ := strings.Cut(page, "\n"+title+"\n")
	return heading.Split(text, 2)[0]
}

// upgradeSteps returns the steps of the changelog's newest release.
func upgradeSteps(changelog string) []step {
	_, newest, _ := strings.Cut(changelog, "\n## ")
	newest, _, _ = strings.Cut(newest, "\n## ")

	var steps []step
	for _, entry := range listEntry.Split(section(newest, "### Upgrade steps"), -1)[1:] {
		var s step
		for _, m := range backquoted.FindAllStringSubmatch(entry, -1) {
			s.add(m[1])
		}
		steps = append(steps, s)
	}
	return steps
}

func (s *step) add(span string) {
	span = strings.Join(strings.Fields(span), " ") // a span may wrap onto the next line
	span = strings.TrimPrefix(span, module+"/")
	span = strings.TrimPrefix(span, "dcann ")
	s.spans = append(s.spans, span)

	route, _, _ := strings.Cut(span, "?")
	s.terms = append(s.terms, span, route)

	// Find the leading words that form a command. "gate restore" does not count as a mention of the command "gate".
	words := strings.Split(span, " ")
	length := slices.IndexFunc(words, func(word string) bool { return !subcommand.MatchString(word) })
	if length < 0 {
		length = len(words)
	}
	for n := min(2, length); n <= length; n++ { // add each prefix too, because the last words may be arguments
		s.terms = append(s.terms, strings.Join(words[:n], " "))
	}
	s.terms = append(s.terms, term.FindAllString(strings.Join(words[length:], " "), -1)...)
}

// The method "names" reports whether the step mentions the item i. A command, route, metric or library must appear alone in its
// own pair of backquotes. For a flag or a member, the step must contain the item's name, and also its owner or parent.
func (s step) names(i item) bool {
	if i.name == "" {
		return containsAny(s.spans, ownerSpellings(i.owner))
	}
	if !slices.Contains(s.terms, i.name) {
		return false
	}
	if i.owner == "dcann" && i.parent == "" { // a global flag, or a top-level name in Python
		return true
	}

	context := ownerSpellings(i.owner)
	if i.parent != "" {
		context = append(context, i.parent[strings.LastIndex(i.parent, ".")+1:])
	}
	return containsAny(s.terms, context)
}

// ownerSpellings returns the ways in which an upgrade step may write an item's owner. A step may omit "dcann" from a command, the
// method from a route, and the parent directories from a Go package.
func ownerSpellings(owner string) []string {
	if _, rest, ok := strings.Cut(owner, " "); ok {
		return []string{owner, rest}
	}
	if strings.HasPrefix(owner, "@") {
		return []string{owner}
	}
	return []string{owner, path.Base(owner)}
}

func containsAny(texts, wanted []string) bool {
	return slices.ContainsFunc(wanted, func(text string) bool { return slices.Contains(texts, text) })
}

// spelling returns the backquoted text with which an upgrade step can name the item i.
func spelling(i item) string {
	switch {
	case i.name == "":
		return "`" + i.owner + "`"
	case strings.HasPrefix(i.name, "-"):
		return "`" + i.owner + " " + i.name + "`"
	default:
		return "`" + i.path() + "` of `" + i.owner + "`"
	}
}

// unannounced returns a message for each removal that no upgrade step of the changelog names.
func unannounced(changelog string, removals []item) []string {
	steps := upgradeSteps(changelog)
	var messages []string
	for _, i := range removals {
		if slices.ContainsFunc(steps, func(s step) bool { return s.names(i) }) {
			continue
		}
		messages = append(messages, fmt.Sprintf("%s (%s) is gone or has changed. Restore it, or write %[1]s in an entry of "+
			`"### Upgrade steps" under the newest release in CHANGELOG.md, and say what to do instead`, spelling(i), i.what))
	}
	return messages
}

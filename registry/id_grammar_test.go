package registry

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var (
	abnfRule    = regexp.MustCompile(`(?m)^([a-z0-9-]+) +=(.*)$`)
	abnfElement = regexp.MustCompile(`^(\d*)(?:%s"(.*)"|%x(..)-(..)|([a-z0-9-]+))$`)
)

// patternOf translates an ABNF rule into a regular expression. It supports only the ABNF that the DID method's specification
// uses.
func patternOf(t *testing.T, rules map[string]string, name string) string {
	pattern := ""
	for element := range strings.FieldsSeq(rules[name]) {
		switch m := abnfElement.FindStringSubmatch(element); {
		case element == "/":
			pattern += "|"
		case m == nil:
			t.Fatalf("the rule %s has the unknown element %s", name, element)
		case m[2] != "":
			pattern += regexp.QuoteMeta(m[2])
		case m[3] != "":
			pattern += `[\x` + m[3] + `-\x` + m[4] + `]`
		case m[1] != "":
			pattern += patternOf(t, rules, m[5]) + "{" + m[1] + "}"
		default:
			pattern += patternOf(t, rules, m[5])
		}
	}
	return "(?:" + pattern + ")"
}

// The ABNF grammar in did-method.md and ParseID must agree on the page's example, and on every string that differs from the
// example in one character.
func TestDIDMethodGrammarAgreesWithParseID(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../docs/reference/did-method.md")
	if err != nil {
		t.Fatal(err)
	}
	rules := map[string]string{}
	for _, m := range abnfRule.FindAllStringSubmatch(string(page), -1) {
		rules[m[1]] = m[2]
	}
	grammar := regexp.MustCompile("^" + patternOf(t, rules, "did-dcann") + "$")

	example := regexp.MustCompile(`(?m)^did:dcann:\S+$`).FindString(string(page))
	if !grammar.MatchString(example) {
		t.Fatalf("the grammar refuses the example %q", example)
	}

	texts := []string{example + "a", example[:len(example)-1]}
	for i := range example {
		for c := ' '; c <= '~'; c++ {
			texts = append(texts, example[:i]+string(c)+example[i+1:])
		}
	}
	for _, text := range texts {
		if _, err := ParseID(text); grammar.MatchString(text) != (err == nil) {
			t.Errorf("%s: the grammar takes it: %t; ParseID: %v", text, grammar.MatchString(text), err)
		}
	}
}

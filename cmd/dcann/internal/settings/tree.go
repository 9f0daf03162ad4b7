package settings

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/input"
)

// YAMLMapping is a setting whose value is a YAML mapping, given in a file, a flag or an environment variable. It may contain
// secrets, so it must never appear in a message.
type YAMLMapping struct {
	text string
	node *yaml.Node
	dir  string // base directory for relative paths
}

// Set implements pflag.Value. It never fails, because pflag's error message would include the text, which may contain secrets.
func (t *YAMLMapping) Set(text string) error { *t = YAMLMapping{text: text}; return nil }

func (*YAMLMapping) String() string { return "" }

func (*YAMLMapping) Type() string { return "YAML" }

// YAMLEntry is one name and its value in a YAMLMapping.
type YAMLEntry struct {
	YAMLMapping
	Name string
	Line int
}

// Entries returns the mapping's entries in order. An absent or empty setting has none.
func (t *YAMLMapping) Entries() (entries []YAMLEntry, _ error) {
	node := t.node
	if node == nil {
		var document yaml.Node
		if yaml.Unmarshal([]byte(t.text), &document) != nil {
			return nil, errors.New("expected YAML, such as {name: {setting: value}}")
		} else if len(document.Content) == 0 {
			return nil, nil
		}
		node = document.Content[0]
	}
	if node.Tag == "!!null" {
		return nil, nil
	} else if node.Kind != yaml.MappingNode {
		return nil, errors.New(`expected indented lines of the form "name: …", without a leading "-"`)
	}

	for pair := range slices.Chunk(node.Content, 2) {
		name := pair[0]
		value := pair[1]
		if slices.ContainsFunc(entries, func(e YAMLEntry) bool { return e.Name == name.Value }) {
			return nil, fmt.Errorf("%.40q appears twice (line %d): remove one", name.Value, name.Line)
		}
		if value.Alias != nil {
			value = value.Alias
		}
		entries = append(entries, YAMLEntry{YAMLMapping{node: value, dir: t.dir}, name.Value, name.Line})
	}
	return entries, nil
}

// Values returns the entry's scalar value, or the items of its list.
func (e YAMLEntry) Values() (values []string, _ error) {
	switch n := e.node; {
	case n.Kind == yaml.ScalarNode && n.Style == 0 && typographic.MatchString(n.Value):
		return nil, fmt.Errorf(`%.40s: its quotes are typographic: expected straight ones, " (line %d)`, e.Name, e.Line)
	case n.Kind == yaml.ScalarNode && n.Tag != "!!null":
		return []string{n.Value}, nil
	case n.Kind == yaml.SequenceNode && n.Decode(&values) == nil:
		return values, nil
	}
	return nil, fmt.Errorf("%.40s: expected a value or a list of values (line %d)", e.Name, e.Line)
}

// ApplyToFlags uses the mapping to set each flag that has no value yet. Hidden flags are treated as unknown settings.
func (t *YAMLMapping) ApplyToFlags(flags *pflag.FlagSet) error {
	entries, err := t.Entries()
	for _, e := range entries {
		f := flags.Lookup(e.Name)
		if f == nil || f.Hidden {
			return fmt.Errorf("there is no setting %.24q (line %d)%s", e.Name, e.Line, input.DidYouMean(e.Name, program.FlagNames(flags)))
		}

		values, err := e.Values()
		if _, several := f.Value.(pflag.SliceValue); err == nil && !several && len(values) != 1 {
			err = fmt.Errorf("%s: expected one value (line %d)", e.Name, e.Line)
		}
		if err != nil {
			return err
		} else if f.Changed {
			continue
		}

		for _, value := range values {
			if err := setFrom(f, t.dir, value); err != nil {
				return fmt.Errorf("%s: %v (line %d)", e.Name, err, e.Line)
			}
		}
		f.Changed = true
	}
	return err
}

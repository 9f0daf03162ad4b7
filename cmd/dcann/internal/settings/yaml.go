package settings

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
)

// maxConfigFile is the largest size of a configuration file, in bytes.
const maxConfigFile = 1 << 20

// fileValue is a value in a configuration file.
type fileValue struct {
	text string
	line int
	tree *yaml.Node // if the value has a mapping in it
}

var (
	beforeValue = regexp.MustCompile(`(?m)^[\w\p{Zs}\p{Cf}-]*(:[\p{Zs}\p{Cf}]*)?`)
	indentedTab = regexp.MustCompile(`(?m)^ *\t`)
	unspaced    = regexp.MustCompile(`(?m)^[a-z-]+(:[^\s]| *=)`)
	bareIPv6    = regexp.MustCompile(`(?m)^ *(?:[a-z-]+:|-) +(\[[\w:.%]*:[\w:.%]*\]:\d+)`)
	repeatedKey = regexp.MustCompile(`^line (\d+): mapping key (".*") already defined at line (\d+)$`)
	typographic = regexp.MustCompile(`^[“„‘‚«].*[”“’‘»]$`)
)

// readConfig reads a YAML mapping. A list becomes the text that a flag with several values takes.
func readConfig(text io.Reader, path string) (map[string]fileValue, error) {
	all, err := input.NewReader(text).ReadAll("--config "+path, maxConfigFile)
	if err != nil {
		return nil, errtag.Usage(err)
	}
	all = beforeValue.ReplaceAllFunc(all, input.PlainSpaces)

	var nodes map[string]yaml.Node
	documents := yaml.NewDecoder(bytes.NewReader(all))
	err = documents.Decode(&nodes)
	if errors.Is(err, io.EOF) {
		return nil, nil // an empty file sets nothing
	}
	if err != nil {
		return nil, syntaxError(all, path, err)
	}
	if err := documents.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, errtag.Usagef("--config %s: a second YAML document begins after a '---' line, but only one is allowed: "+
			"move all settings above that line, and remove the line", path)
	}

	values := make(map[string]fileValue, len(nodes))
	for name, n := range nodes {
		var items []string
		switch {
		case n.Kind == yaml.ScalarNode && n.Style == 0 && typographic.MatchString(n.Value):
			return nil, errtag.Usagef(`--config %s: %s: its quotes are typographic: expected straight ones, " (line %d)`,
				path, name, n.Line)
		case n.Kind == yaml.ScalarNode && n.Tag != "!!null":
			values[name] = fileValue{text: n.Value, line: n.Line}
		case n.Kind == yaml.SequenceNode && n.Decode(&items) == nil:
			values[name] = fileValue{text: strings.Join(items, ","), line: n.Line}
		case n.Kind == yaml.MappingNode, n.Kind == yaml.SequenceNode:
			values[name] = fileValue{line: n.Line, tree: &n}
		default:
			return nil, errtag.Usagef("--config %s: %s: expected a value or a list of values (line %d)", path, name, n.Line)
		}
	}
	return values, nil
}

// syntaxError names the usual mistakes, for which the parser blames something else or another line.
func syntaxError(text []byte, path string, err error) error {
	line := func(at []int) int { return 1 + bytes.Count(text[:at[0]], []byte("\n")) }
	if at := indentedTab.FindIndex(text); at != nil {
		return errtag.Usagef("--config %s: line %d is indented with a tab: YAML allows only spaces", path, line(at))
	}
	if at := unspaced.FindIndex(text); at != nil {
		return errtag.Usagef("--config %s: line %d: expected a name, a colon, a space and the value", path, line(at))
	}
	if at := bareIPv6.FindSubmatchIndex(text); at != nil {
		return errtag.Usagef("--config %s: line %d: YAML reads [ as the start of a list: put the address in quotes, as in %q",
			path, line(at), text[at[2]:at[3]])
	}

	wrong, ok := errors.AsType[*yaml.TypeError](err)
	if !ok {
		return errtag.Usagef("--config %s: %w", path, err)
	}
	if found := repeatedKey.FindStringSubmatch(wrong.Errors[0]); found != nil {
		return errtag.Usagef("--config %s: the setting %s appears twice, in lines %s and %s: remove one", path, found[2], found[3], found[1])
	}
	where, _, _ := strings.Cut(wrong.Errors[0], ":")
	return errtag.Usagef("--config %s: %s: expected a name, a colon, a space and the value", path, where)
}

package process

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// maxConfigFile is the largest size of a configuration file, in bytes.
const maxConfigFile = 1 << 20

// Configure sets the flags that the command line did not set: first from the environment, then from the YAML
// file of --config or DCANN_CONFIG. An unknown name in the file is an error. An unknown DCANN_ variable is
// only a warning, because other programs may use that prefix.
func Configure(a *cli.Session, flags *pflag.FlagSet) error {
	var err error
	flags.VisitAll(func(f *pflag.Flag) {
		if err == nil && f.Name != "help" {
			err = a.FromEnv(f)
		}
	})
	if err != nil {
		return err
	}
	warnOfUnknown(a, flags)
	path := flags.Lookup("config").Value.String()
	if path == "" {
		return nil
	}
	return SetFromFile(flags, path)
}

// SetFromFile sets the flags that have no value yet from a YAML file.
func SetFromFile(flags *pflag.FlagSet, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return cli.Usage(fmt.Errorf("--config: %w", err))
	}
	defer f.Close()
	return SetFromYAML(flags, f, path)
}

// SetFromYAML does the work of SetFromFile with the text of the file. Relative paths in it start at the
// file's directory. So the node can be started from anywhere, and its directory can be moved.
func SetFromYAML(flags *pflag.FlagSet, text io.Reader, path string) error {
	values, err := readConfig(text, path)
	if err != nil {
		return err
	}
	for name, value := range values {
		f := flags.Lookup(name)
		if f == nil || name == "config" || name == "help" {
			return cli.Usagef("%s: there is no setting %q: the names are those of the command's flags", path, name)
		}
		if f.Changed {
			continue
		}
		if err := f.Value.Set(located(f, filepath.Dir(path), value)); err != nil {
			return cli.Usagef("%s: %s: %q: %v", path, name, value, cli.Expected(f, err))
		}
	}
	return nil
}

// IsPath marks a flag whose value is a path. IsSocket marks a flag whose value may be unix:PATH, and IsKey
// one whose value is [ID=]PATH.
const (
	IsPath   = "dcann_path"
	IsSocket = "dcann_socket"
	IsKey    = "dcann_key"
)

// Mark annotates the flags with these names.
func Mark(flags *pflag.FlagSet, as string, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, as, nil); err != nil {
			panic(err) // there is no such flag
		}
	}
}

// located returns a flag's value from a file in dir, with a relative path resolved from dir.
func located(f *pflag.Flag, dir, value string) string {
	if _, ok := f.Annotations[IsPath]; ok {
		return pathFrom(dir, value)
	}
	if _, ok := f.Annotations[IsKey]; ok {
		if id, path, named := strings.Cut(value, "="); named {
			return id + "=" + pathFrom(dir, path)
		}
		return pathFrom(dir, value)
	}
	if f.Name == "zone" { // URLs and directories
		places := strings.Split(value, ",")
		for i, place := range places {
			if !strings.Contains(place, "://") {
				places[i] = pathFrom(dir, place)
			}
		}
		return strings.Join(places, ",")
	}
	socket, ok := strings.CutPrefix(value, "unix:")
	if _, may := f.Annotations[IsSocket]; may && ok {
		return "unix:" + pathFrom(dir, socket)
	}
	return value
}

func pathFrom(dir, path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// readConfig reads a flat YAML mapping. A list becomes the text that a flag with several values takes.
func readConfig(text io.Reader, path string) (map[string]string, error) {
	all, err := io.ReadAll(io.LimitReader(text, maxConfigFile+1))
	if err != nil {
		return nil, cli.Usage(fmt.Errorf("--config %s: %w", path, err))
	}
	if len(all) > maxConfigFile {
		return nil, cli.Usagef("--config %s: expected at most %d bytes", path, maxConfigFile)
	}
	var nodes map[string]yaml.Node
	documents := yaml.NewDecoder(bytes.NewReader(all))
	err = documents.Decode(&nodes)
	if errors.Is(err, io.EOF) {
		return nil, nil // an empty file sets nothing
	}
	if err != nil {
		return nil, cli.Usage(fmt.Errorf("--config %s: %w", path, err))
	}
	if err := documents.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, cli.Usagef("--config %s: a second YAML document begins after a line ---: expected one; put all settings above that line, and remove it", path)
	}
	values := make(map[string]string, len(nodes))
	for name, n := range nodes {
		switch {
		case n.Kind == yaml.ScalarNode && n.Tag != "!!null":
			values[name] = n.Value
		case n.Kind == yaml.SequenceNode:
			var items []string
			if err := n.Decode(&items); err != nil {
				return nil, cli.Usage(fmt.Errorf("--config %s: %s: %w", path, name, err))
			}
			values[name] = strings.Join(items, ",")
		default:
			return nil, cli.Usagef("--config %s: %s: expected a value or a list of values", path, name)
		}
	}
	return values, nil
}

// warnOfUnknown warns of DCANN_ variables that set nothing, and suggests a similar name.
func warnOfUnknown(a *cli.Session, flags *pflag.FlagSet) {
	var known []string
	flags.VisitAll(func(f *pflag.Flag) { known = append(known, cli.Variable(f.Name)) })
	for _, name := range cli.SharedFlags() {
		known = append(known, cli.Variable(name))
	}
	for _, name := range slices.Sorted(maps.Keys(a.Env)) {
		if !strings.HasPrefix(name, cli.VariablePrefix) || slices.Contains(known, name) {
			continue
		}
		hint := ""
		nearest := slices.MinFunc(known, func(x, y string) int { return distance(name, x) - distance(name, y) })
		if distance(name, nearest) <= 3 {
			hint = ": did you mean " + nearest + "?"
		}
		a.Say("dcann: %s in the environment sets nothing%s", name, hint)
	}
}

// distance returns the Levenshtein distance: how many bytes must be inserted, removed or replaced to turn a
// into b.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		above := row[0] // the value above and to the left
		row[0] = i + 1
		for j := range len(b) {
			replaced := above
			if a[i] != b[j] {
				replaced++
			}
			above = row[j+1]
			row[j+1] = min(replaced, above+1, row[j]+1)
		}
	}
	return row[len(b)]
}

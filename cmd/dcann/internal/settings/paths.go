package settings

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/s3"
)

// Flag annotations for AnnotateFlags. Each marks a flag whose value can contain a path. The value's form is PATH for IsPath, and
// [ID=]PATH for IsKey. With IsSocket, the value contains a path only if it has the form unix:PATH.
const (
	IsPath   = "dcann_path"
	IsSocket = "dcann_socket"
	IsKey    = "dcann_key"

	isPathOrURL = "dcann_path_or_url"
)

// AnnotateFlags adds an annotation, such as IsPath, to the named flags.
func AnnotateFlags(flags *pflag.FlagSet, annotation string, flagNames ...string) {
	for _, name := range flagNames {
		if err := flags.SetAnnotation(name, annotation, nil); err != nil {
			panic(err) // fails only if there is no such flag
		}
	}
}

// setFrom sets a flag to a value from a configuration file. It resolves relative paths against dir, the file's directory.
func setFrom(f *pflag.Flag, dir, value string) error {
	if err := checkPaths(f, dir, value); err != nil {
		return err
	}
	return program.SetFlag(f, mapPaths(f, value, func(path string) string { return pathFrom(dir, path) }))
}

// mapPaths calls the "replace" function on each path in a flag's value, and returns the rewritten value.
func mapPaths(f *pflag.Flag, value string, replace func(path string) string) string {
	if _, ok := f.Annotations[IsPath]; ok {
		return replace(value)
	}

	if _, ok := f.Annotations[isPathOrURL]; ok && !s3.IsURL(value) {
		return replace(value)
	}

	if _, ok := f.Annotations[IsKey]; ok {
		if id, path, named := strings.Cut(value, "="); named {
			return id + "=" + replace(path)
		}
		return replace(value)
	}

	if f.Name == "zone" { // --zone lists both URLs and directories
		sources := strings.Split(value, ",")
		for i, source := range sources {
			if !strings.Contains(source, "://") {
				sources[i] = replace(source)
			}
		}
		return strings.Join(sources, ",")
	}

	socket, ok := strings.CutPrefix(value, "unix:")
	if _, may := f.Annotations[IsSocket]; may && ok {
		return "unix:" + replace(socket)
	}
	return value
}

func pathFrom(dir, path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// The pattern "unexpanded" matches a path's prefix, up to and including the first element that a shell would expand.
var unexpanded = regexp.MustCompile(`^(?:~|(?:.*?/)??\$[A-Za-z_]|.*?\$\{\w+\})[^/]*`)

// checkPaths rejects a path that contains "~" or a shell variable, because the server would create a new, empty directory with
// that literal name. Expanding the path would not be safe either: a service and its operator have different home directories.
//
// The path is accepted if a file with the literal name exists, because earlier releases have stored data under such names.
func checkPaths(f *pflag.Flag, dir, value string) (err error) {
	mapPaths(f, value, func(path string) string {
		start := unexpanded.FindString(path)
		if start == "" {
			return path
		}

		// Look only for the prefix, because the rest of the path, such as a socket, may not exist yet. The data directory is the
		// exception: its whole path must exist.
		literal := start
		if f.Name == "data" {
			literal = path
		}
		if _, missing := os.Lstat(pathFrom(dir, literal)); missing != nil {
			err = cmp.Or(err, fmt.Errorf("%s is not expanded in settings: write the full path", filepath.Base(start)))
		}
		return path
	})
	return err
}

// checkGiven is checkPaths for a value from the command line or the environment.
func checkGiven(f *pflag.Flag) error {
	value := f.Value.String()
	if list, ok := f.Value.(pflag.SliceValue); ok {
		value = strings.Join(list.GetSlice(), ",")
	}
	if err := checkPaths(f, "", value); err != nil && f.Changed {
		return errtag.Usagef("--%s: %w", f.Name, err)
	}
	return nil
}

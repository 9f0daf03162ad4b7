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

// IsPath marks a flag whose value is a path. IsSocket marks a flag whose value may be unix:PATH, and IsKey
// one whose value is [ID=]PATH.
const (
	IsPath   = "dcann_path"
	IsSocket = "dcann_socket"
	IsKey    = "dcann_key"

	isPathOrURL = "dcann_path_or_url"
)

// Annotate sets the annotation as on the flags with these names.
func Annotate(flags *pflag.FlagSet, as string, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, as, nil); err != nil {
			panic(err) // there is no such flag
		}
	}
}

// setFrom sets a flag to a value from a file in dir. Relative paths start at dir.
func setFrom(f *pflag.Flag, dir, value string) error {
	if err := checkPaths(f, dir, value); err != nil {
		return err
	}
	return program.Set(f, mapPaths(f, value, func(path string) string { return pathFrom(dir, path) }))
}

// mapPaths returns a flag's value with each path in it replaced.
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

	if f.Name == "zone" { // URLs and directories
		places := strings.Split(value, ",")
		for i, place := range places {
			if !strings.Contains(place, "://") {
				places[i] = replace(place)
			}
		}
		return strings.Join(places, ",")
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

// unexpanded matches a path up to the end of its first element that a shell would expand.
var unexpanded = regexp.MustCompile(`^(?:~|(?:.*?/)??\$[A-Za-z_]|.*?\$\{\w+\})[^/]*`)

// checkPaths refuses a path with ~ or a variable, which would give the server a new, empty directory of that name.
// Expanding it would not be safe either: a service and its operator have different homes.
//
// A name that exists literally is accepted, because earlier releases have stored data under such names.
func checkPaths(f *pflag.Flag, dir, value string) (err error) {
	mapPaths(f, value, func(path string) string {
		start := unexpanded.FindString(path)
		if start == "" {
			return path
		}

		literal := start // the server may have yet to create the file, such as its socket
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

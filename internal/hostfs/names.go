package hostfs

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// ValidRelativePath reports whether this system can store a file below a directory under exactly the given name. The name may
// contain slashes.
func ValidRelativePath(name string) bool {
	if runtime.GOOS == "windows" && !validOnWindows(name) {
		return false
	}
	return filepath.IsLocal(name) // on Windows, this also refuses devices such as NUL
}

// validOnWindows reports whether Windows can store name unchanged. It returns false for a reserved character, and for a path
// element that ends in a dot or a space, which Windows would drop.
func validOnWindows(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if strings.ContainsAny(part, `<>:"|?*\`) || strings.TrimRight(part, ". ") != part {
			return false
		}
	}
	return true
}

// ExpandWildcards replaces each argument that contains "*" or "?" with the matching files. It does so only on Windows, whose
// shells leave expansion to the program. An argument without a match is kept, so that the command can report it.
func ExpandWildcards(args []string) []string {
	if runtime.GOOS != "windows" {
		return args
	}

	var expanded []string
	for _, arg := range args {
		files := glob(arg)
		if len(files) == 0 {
			files = []string{arg}
		}
		expanded = append(expanded, files...)
	}
	return expanded
}

// glob returns the paths that match a pattern. Unlike filepath.Glob, it ignores case and takes brackets literally, as Windows does.
func glob(pattern string) (paths []string) {
	belowVolume := pattern[len(filepath.VolumeName(pattern)):] // the "?" in a volume's `\\?\` prefix is not a wildcard
	if !strings.ContainsAny(belowVolume, "*?") {
		if _, err := os.Lstat(pattern); err != nil {
			return nil
		}
		return []string{pattern}
	}

	pattern = filepath.Clean(pattern)
	for _, dir := range glob(filepath.Dir(pattern)) {
		entries, _ := ReadDir(dir) // as in a shell, an unreadable directory has no matches
		for _, entry := range entries {
			if matches(filepath.Base(pattern), entry.Name()) {
				paths = append(paths, filepath.Join(dir, entry.Name()))
			}
		}
	}
	return paths
}

// matches reports whether a file name matches a pattern. As in a Unix shell, a wildcard does not match a leading dot.
func matches(pattern, name string) bool {
	if strings.HasPrefix(name, ".") && !strings.HasPrefix(pattern, ".") {
		return false
	}
	pattern = strings.ReplaceAll(pattern, "[", "[[]")
	matched, err := filepath.Match(strings.ToUpper(pattern), strings.ToUpper(name))
	return err == nil && matched
}

// RealPath returns an absolute path, with the symbolic links resolved in the part of it that exists.
func RealPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(RealPath(parent), filepath.Base(path))
	}
	return path
}

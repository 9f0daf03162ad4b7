package copyfile

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

var (
	unsafeCharacter = regexp.MustCompile(`[\p{Cc}<>:"|?*\\]`)
	windowsDevice   = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com[0-9]|lpt[0-9])(\.|$)`)
)

// entryNames assigns ZIP entry names that can be extracted on every operating system without overwriting each other. Its keys are
// the case-folded names of the entries and folders assigned so far. The value is true for a folder.
type entryNames map[string]bool

func (taken entryNames) add(strand, name string) string {
	for n := 1; ; n++ {
		first := strand
		if n > 1 {
			first = fmt.Sprintf("%s~%d", strand, n)
		}
		entry := safeName(first + "/" + name)
		if folded := strings.ToLower(norm.NFC.String(entry)); taken.free(folded) {
			taken[folded] = false
			for folder := path.Dir(folded); folder != "."; folder = path.Dir(folder) {
				taken[folder] = true
			}
			return entry
		}
	}
}

func (taken entryNames) free(folded string) bool {
	if _, used := taken[folded]; used {
		return false
	}
	for folder := path.Dir(folded); folder != "."; folder = path.Dir(folder) {
		if isFolder, used := taken[folder]; used && !isFolder {
			return false
		}
	}
	return true
}

func safeName(name string) string {
	parts := strings.Split(unsafeCharacter.ReplaceAllString(name, "_"), "/")
	for i, part := range parts {
		if windowsDevice.MatchString(part) {
			part = "_" + part
		}
		if part == "" || strings.HasSuffix(part, ".") || strings.HasSuffix(part, " ") {
			part += "_"
		}
		parts[i] = part
	}
	return strings.Join(parts, "/")
}

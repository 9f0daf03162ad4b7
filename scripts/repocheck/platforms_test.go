package repocheck

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// literalText matches here-documents and quoted strings, in which every shell treats # as ordinary text.
var literalText = regexp.MustCompile(`(?ms)<< ?'?(END|EOF)'?.*?^(END|EOF)$|'[^'\n]*'|"[^"\n]*"`)

// zshTraps holds patterns that work in bash, but fail when pasted into zsh, the default shell of macOS. Each key is the advice
// for its pattern.
var zshTraps = map[string]*regexp.Regexp{
	"zsh passes a comment on as arguments: say it in the text":   regexp.MustCompile(`(^|[\s;&])#`),
	"in zsh, jobs prints more than process IDs: save $! instead": regexp.MustCompile(`\$\(jobs\b`),
	"zsh reserves the variables path and status":                 regexp.MustCompile(`(^|;)\s*(path|status)=|\b(for|read -r)( \w+)* (path|status)\b`),
}

// This is a quick static check of the pages. The tests in scripts/e2e/manual paste them into a real zsh.
func TestGuidesAvoidShellSyntaxThatBreaksInZsh(t *testing.T) {
	t.Parallel()
	forLinuxServers := slices.Concat(e2e.ProcedurePages, []string{e2e.ContainersPage, e2e.FirstDayPage})
	for _, page := range e2e.DocPagePaths(t) {
		text := e2e.ReadFile(t, page)
		if slices.Contains(forLinuxServers, page) {
			if !strings.Contains(text, "in bash") {
				t.Errorf("%s must ask the reader to type its commands in bash", page)
			}
			continue
		}

		for _, block := range e2e.ShellBlockPattern.FindAllStringSubmatch(text, -1) {
			for line := range strings.Lines(literalText.ReplaceAllString(block[1], "…")) {
				for advice, trap := range zshTraps {
					if trap.MatchString(line) {
						t.Errorf("%s: %s:\n%s", page, advice, line)
					}
				}
			}
		}
	}
}

// Code that accesses files shared between dcann processes must use hostfs, because the plain os calls fail intermittently on
// Windows.
func TestFilesSharedByProcessesUseWindowsSafeCalls(t *testing.T) {
	t.Parallel()
	plainCall := regexp.MustCompile(`\bos\.(Open|ReadFile|ReadDir|Rename|Remove)\(`)
	packages := []string{
		"federation", "resolver", "internal/durable", "registry/wallet", "apps/holder", "apps/holder/*",
		"registry/walletdir", "internal/outfile", "internal/table",
	}

	for _, dir := range packages {
		files, err := fs.Glob(os.DirFS(e2e.RepoRoot()), dir+"/*.go")
		if len(files) == 0 {
			t.Errorf("%s has no Go files: %v", dir, err)
		}
		for _, file := range files {
			call := plainCall.FindStringSubmatch(e2e.ReadFile(t, file))
			if call != nil && !strings.HasSuffix(file, "_test.go") {
				t.Errorf("%s calls os.%s: use %[2]s of internal/hostfs", file, call[1])
			}
		}
	}
}

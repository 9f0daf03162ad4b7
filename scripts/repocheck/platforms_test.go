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

// literalText finds here-documents and quoted words, in which a # is ordinary text for any shell.
var literalText = regexp.MustCompile(`(?ms)<< ?'?(END|EOF)'?.*?^(END|EOF)$|'[^'\n]*'|"[^"\n]*"`)

// zshTraps work in bash, but not when they are pasted into zsh, the shell of macOS.
var zshTraps = map[string]*regexp.Regexp{
	"zsh passes a comment on as arguments: say it in the text":   regexp.MustCompile(`(^|[\s;&])#`),
	"in zsh, jobs prints more than process IDs: save $! instead": regexp.MustCompile(`\$\(jobs\b`),
	"zsh reserves the variables path and status":                 regexp.MustCompile(`(^|;)\s*(path|status)=|\b(for|read -r)( \w+)* (path|status)\b`),
}

// TestGuidesAvoidZshTraps is a quick check of the pages. The suite manual pastes them into a real zsh.
func TestGuidesAvoidZshTraps(t *testing.T) {
	t.Parallel()
	forLinuxServers := slices.Concat(e2e.ProcedurePages, []string{e2e.Containers, e2e.FirstDay})
	for _, page := range e2e.Pages(t) {
		text := e2e.ReadFile(t, page)
		if slices.Contains(forLinuxServers, page) {
			if !strings.Contains(text, "in bash") {
				t.Errorf("%s must ask the reader to type its commands in bash", page)
			}
			continue
		}

		for _, block := range e2e.ShellBlock.FindAllStringSubmatch(text, -1) {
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

// TestWalletAndCacheUseHostFS keeps calls that fail at random on Windows out of the code for files that commands share.
func TestWalletAndCacheUseHostFS(t *testing.T) {
	t.Parallel()
	plainCall := regexp.MustCompile(`\bos\.(Open|ReadFile|ReadDir|Rename|Remove)\(`)
	packages := []string{
		"federation", "resolver", "internal/durable", "registry/wallet", "apps/holder", "apps/holder/*",
		"registry/walletdir", "internal/outfile", "internal/table",
	}

	for _, dir := range packages {
		files, err := fs.Glob(os.DirFS(e2e.Root()), dir+"/*.go")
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

//go:build e2e

package manual

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
)

const (
	fixtures           = "scripts/e2e/manual/testdata/"
	productionDatabase = "postgres://gate@db.fr.example/vault"
)

var (
	productionPath = regexp.MustCompile(`/(etc/dcann|var/lib/dcann|var/backups|var/tmp|media/|root/)`)
	commentLine    = regexp.MustCompile(`(?m)^ *#.*\n`) // an interactive zsh does not support comments
)

// withFixture adapts a page that is written for production servers. It prepends the commands of testdata/NAME.sh, and replaces
// production paths with paths in a temporary directory. A page called NAME-TOPIC also uses testdata/NAME.sh. If that file does
// not exist, the page is returned unchanged.
func withFixture(t *testing.T, name, text string) string {
	t.Helper()
	name, _, _ = strings.Cut(name, "-")
	fixture := fixtures + name + ".sh"
	if _, err := os.Stat(filepath.Join(e2e.RepoRoot(), fixture)); errors.Is(err, fs.ErrNotExist) {
		return text
	}

	setup := commentLine.ReplaceAllString(e2e.ReadFile(t, fixtures+"machine.sh")+e2e.ReadFile(t, fixture), "")
	text = "```sh\n" + setup + "```\n\n" + text + "\n```sh\nstop_servers\n```\n"

	if strings.Contains(text, productionDatabase) {
		newDatabase := storagetest.StartPostgres(t)
		text = strings.ReplaceAll(text, productionDatabase, newDatabase(t))
	}
	text = strings.ReplaceAll(text, "https://n1.fr.example", "http://"+defaultAddress)
	return productionPath.ReplaceAllString(text, testkit.SocketDir(t)+"/$1")
}

// withExtraCommands inserts commands that a page describes but does not show. The commands come from testdata/extra/NAME.md. The
// first line of that file is a heading of the page, and the commands go before that heading.
func withExtraCommands(t *testing.T, name, text string) string {
	t.Helper()
	file := fixtures + "extra/" + name + ".md"
	if _, err := os.Stat(filepath.Join(e2e.RepoRoot(), file)); errors.Is(err, fs.ErrNotExist) {
		return text
	}

	heading, commands, _ := strings.Cut(e2e.ReadFile(t, file), "\n")
	before, after, found := strings.Cut(text, "\n"+heading+"\n")
	if !found {
		t.Fatalf("%s names the heading %q, which its page does not have", file, heading)
	}
	return before + commands + "\n" + heading + "\n" + after
}

package clitest

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// The storage type simulates the WebDAV server that a provider already has.
type storage struct {
	t         *testing.T
	url, root string
}

func newStorage(t *testing.T) *storage {
	root := t.TempDir()
	server := newServer(&webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()})
	t.Cleanup(server.Close)
	return &storage{t: t, url: server.URL + "/", root: root}
}

// addFolder creates a folder that holds one file, old.txt, whose content is the folder's name. It returns the folder's name.
func (s *storage) addFolder(folder string) string {
	if err := os.MkdirAll(filepath.Join(s.root, folder), 0o700); err != nil {
		s.t.Fatal(err)
	}
	writeText(s.t, filepath.Join(s.root, folder, "old.txt"), folder)
	return folder
}

// readCodes parses the CSV output of "dcann gate invite", and returns the invitation codes by account. It fails the test if an
// account has several rows.
func readCodes(t *testing.T, path string, separator rune) map[string]string {
	t.Helper()
	r := csv.NewReader(strings.NewReader(strings.TrimPrefix(textOf(path), table.BOM)))
	r.Comma = separator
	rows := rogue.Must(r.ReadAll())[1:]
	codes := map[string]string{}
	for _, row := range rows {
		codes[row[0]] = row[len(row)-2]
	}
	if len(codes) != len(rows) {
		t.Fatalf("%s has %d rows for %d accounts", path, len(rows), len(codes))
	}
	return codes
}

// liveProvider is an accredited provider in a test country. Its gate was set up with "dcann gate init", and runs in front of the
// provider's existing storage.
type liveProvider struct {
	*person
	storage      *storage
	registry, id string
	gate         backgroundCommand
}

const inviteAccounts = "gate invite --config ./vault/gate.yaml ./accounts.csv --class PersonalDocuments --out ./codes.csv"

func goLive(t *testing.T) *liveProvider {
	address, accreditation := devNode(t)
	p := &liveProvider{person: newPerson(t, address), storage: newStorage(t), registry: address}
	url := "http://" + onLocalhost(freeAddress(t))
	p.writeFile("trust.txt", p.mustRun("trust")+"\n")
	printed := p.runLine("gate init --dir ./vault --trust ./trust.txt --name Vault --url %s --upstream %s", url, p.storage.url)
	p.id = regexp.MustCompile(`did:\S+`).FindString(printed)

	p.gate = startCommand(t, nil, p.words("gate --config ./vault/gate.yaml --min-free 1MiB --lookups-per-second never")...)
	p.runLine("org status --accreditation-key %s --status active %s", accreditation, p.id)
	testkit.Eventually(t, "the gate is accredited", func() bool { return strings.Contains(p.gate.CapturedOutput(), "standing=active") })
	return p
}

// listAccounts writes accounts.csv, with the accounts 0 to n-1 and a folder for each.
func listAccounts(p *person, s *storage, n int) {
	list := "account,folder\n"
	for i := range n {
		list += fmt.Sprintf("%d,%s\n", i, s.addFolder(fmt.Sprint("accounts/", i)))
	}
	p.writeFile("accounts.csv", list)
}

func (p *liveProvider) newHolder() *person {
	holder := newPerson(p.t, p.registry)
	holder.runLine("wallet init --sheet ./sheet")
	return holder
}

package clitest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/jws"
)

// privateFile writes text to a new file with mode 0600, and returns its path.
func privateFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	rogue.Must(0, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func keyFileOf(t *testing.T, key jws.PrivateKey) string {
	return privateFile(t, string(rogue.Must(key.PEM())))
}

// keyHolder is a holder whose passport has the rotation keys "safe" and "phone", and the private strand "purchases".
type keyHolder struct {
	*person
	id, vault string
}

func newKeyHolder(t *testing.T) keyHolder {
	address, _ := devNode(t)
	orgAdmin := newPerson(t, address, "vault")
	vault := orgAdmin.mustRun("org", "create", "--rotation", orgAdmin.file("vault"), "--name", "Vault One", "--role", "provider",
		"--endpoint", "https://vault.example/")
	p := newPerson(t, address, "safe", "phone", "new", "grant")
	id := p.mustRun("passport", "create", "--rotation", p.file("safe")+","+p.file("phone"), "--key", p.file("phone"),
		"--grant-key", p.file("grant"))
	h := keyHolder{p, id, vault}
	p.mustRun(h.addStrandArgs("purchases", "phone")...)
	return h
}

func (h keyHolder) addStrandArgs(strand, key string, more ...string) []string {
	return append([]string{"strand", "add", "--key", h.file(key), "--id", strand, "--provider", h.vault, "--path", strand, h.id},
		more...)
}

// onNewDevice adds an empty wallet directory to a command line.
func (h keyHolder) onNewDevice(args ...string) []string {
	return append(args, "--wallet", h.t.TempDir())
}

package clitest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node"
)

// backedUpNode is a fixture with a single-node registry, its operator, and a backup directory.
type backedUpNode struct {
	*person
	data, backups string
	flags         []string // passed to every "dcann backup" command
}

func newBackedUpNode(t *testing.T) *backedUpNode {
	sockets := testkit.SocketDir(t)

	admin := "unix:" + sockets + "/node"
	address, accreditation := devNode(t, func(c *node.Config) { c.Admin = admin })
	return &backedUpNode{
		person: newPerson(t, address, "key"), data: filepath.Dir(accreditation), backups: t.TempDir(),
		flags: []string{"--admin", admin, "--min-free", "0"},
	}
}

func (n *backedUpNode) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *backedUpNode) backupArgs(flags ...string) []string {
	return slices.Concat([]string{"backup", "--dir", n.backups}, n.flags, flags)
}

// The backup method runs "dcann backup", and returns the path that the command prints.
func (n *backedUpNode) backup(flags ...string) string {
	n.t.Helper()
	return n.mustRun(n.backupArgs(flags...)...)
}

// writeAndBackUpChanges creates a passport, and backs up the changes.
func (n *backedUpNode) writeAndBackUpChanges() (saved backups.SavedChanges) {
	n.t.Helper()
	time.Sleep(time.Second)
	n.mustRun("passport", "create", "--rotation", n.file("key"))
	n.check(json.Unmarshal([]byte(n.backup("--changes", "--keep", "1", "-o", "json")), &saved))
	return saved
}

// stateHash runs a command with -o json, and returns the state hash in its output.
func (n *backedUpNode) stateHash(args ...string) string {
	n.t.Helper()
	var shown struct{ StateHash string }
	printed := n.mustRun(append(args, "-o", "json")...)
	n.check(json.Unmarshal([]byte(printed), &shown))
	if shown.StateHash == "" {
		n.t.Fatalf("dcann %s gives no state hash", args)
	}
	return shown.StateHash
}

// restoreArgs returns the arguments for running "dcann restore" into a new directory.
func (n *backedUpNode) restoreArgs(args ...string) []string {
	config := filepath.Join(n.t.TempDir(), "node.yaml")
	writeText(n.t, config, "data: data\nadmin: off\nlog-host: localhost\ncheckpoint-key: "+filepath.Join(n.data, node.CheckpointKeyFile)+"\n")
	return append([]string{"restore", "--config", config}, args...)
}

func (n *backedUpNode) read(path string) []byte {
	content, err := os.ReadFile(path)
	n.check(err)
	return content
}

// dirWith returns a new directory that contains copies of the given files.
func (n *backedUpNode) dirWith(paths ...string) string {
	dir := n.t.TempDir()
	for _, path := range paths {
		n.check(os.WriteFile(filepath.Join(dir, filepath.Base(path)), n.read(path), 0o600))
	}
	return dir
}

// The method "forged" writes the content to a new file with the same base name as the given path. It returns the new file's path.
func (n *backedUpNode) forged(path string, content []byte) string {
	forged := filepath.Join(n.t.TempDir(), filepath.Base(path))
	n.check(os.WriteFile(forged, content, 0o600))
	return forged
}

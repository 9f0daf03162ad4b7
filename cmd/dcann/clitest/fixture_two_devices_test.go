package clitest

import (
	"archive/zip"
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// twoDevices is a deployment with two vaults, and a holder who has a laptop, a phone and one grant at oldVault.
type twoDevices struct {
	*deployment
	laptop, phone      *person
	oldVault, newVault *testVault
	grant              grantRef
}

// newTwoDevices starts with "shoes" in purchases/2026.json at the old vault, and a grant for Corner Shop to read it.
func newTwoDevices(t *testing.T) *twoDevices {
	d := &twoDevices{deployment: newDeployment(t)}
	d.oldVault = d.addVault("Old Vault")
	d.newVault = d.addVault("Next Vault")
	d.laptop, _ = d.addHolder(d.oldVault)
	d.phone = newPerson(t, d.address)
	d.phone.mustRun("wallet", "recover", "--yes", "--keep-keys", "--undo", "none", d.laptop.file("sheet"))
	d.grant = d.approve(d.laptop)
	d.phone.expectGrants("live")
	return d
}

// moveArgs returns the command line that moves the strand "purchases" to the new vault.
func (d *twoDevices) moveArgs() []string {
	return []string{"strand", "move", "purchases", "--to", d.newVault.id, "--yes"}
}

// interruptAfterDeposit runs a move or renewal, and makes it fail between depositing the successor grant and ending the old
// grant.
func (d *twoDevices) interruptAfterDeposit(args ...string) {
	d.oldVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method == http.MethodDelete {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	})
	d.laptop.expectExit(program.ExitUnavailable, "To end both: dcann grant revoke "+string(d.grant.name), args...)
	d.oldVault.intercept(nil) // back to normal service
}

// afterStrandsAreRead sets up a race with the laptop's next command. The phone runs the given command after the laptop has read
// the strands, but before the laptop signs its operation.
func (d *twoDevices) afterStrandsAreRead(args ...string) {
	d.laptop.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		answer := httptest.NewRecorder()
		backend.ServeHTTP(answer, r)
		d.laptop.interceptPosts(nil)
		d.phone.expectExit(program.ExitOK, "", args...)
		maps.Copy(w.Header(), answer.Header())
		_, _ = answer.Body.WriteTo(w)
	})
}

// countFolders returns the number of folders in a vault, excluding deleted ones.
func (d *twoDevices) countFolders(v *testVault) (n int) {
	d.check(v.gate.Load().EachFolder(d.t.Context(), gate.FolderFilter{}, func(p gate.FolderInfo) error {
		if !p.Deleted {
			n++
		}
		return nil
	}))
	return n
}

func (d *twoDevices) expectFolders(v *testVault, want int) {
	d.t.Helper()
	if got := d.countFolders(v); got != want {
		d.t.Errorf("the vault at %s has %d places: expected %d", v.url, got, want)
	}
}

// unzip returns the entries of a ZIP file.
func (d *deployment) unzip(path string) map[string]string {
	d.t.Helper()
	archive, err := zip.OpenReader(path)
	d.check(err)
	defer archive.Close()
	entries := map[string]string{}
	for _, e := range archive.File {
		r, err := e.Open()
		d.check(err)
		content, err := io.ReadAll(r)
		d.check(err)
		entries[e.Name] = string(content)
	}
	return entries
}

// rezip repacks a ZIP file with all entries under one top-level directory, as a file manager does, and returns the new path. The
// "change" callback may edit the entries first.
func (d *deployment) rezip(path string, change func(map[string]string)) string {
	entries := d.unzip(path)
	change(entries)
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for name, content := range entries {
		e, err := w.Create("copy/" + name)
		d.check(err)
		_, _ = io.WriteString(e, content)
	}
	d.check(w.Close())
	d.check(os.WriteFile(path+".again", packed.Bytes(), 0o600))
	return path + ".again"
}

// The export method exports the vault on the laptop, and returns the path of the ZIP file.
func (d *twoDevices) export() string {
	d.laptop.mustRun("vault", "export", d.laptop.file("copy.zip"))
	return d.laptop.file("copy.zip")
}

// moveFromCopyArgs returns the command line that moves the strand, taking its files from the export at path.
func (d *twoDevices) moveFromCopyArgs(path string, more ...string) []string {
	return append(append(d.moveArgs(), "--from-copy", path), more...)
}

// moveAndGetSuccessor runs a move from an export. The command prints a new grant for the holder to pass on to the shop, and
// moveAndGetSuccessor returns that grant.
func (d *twoDevices) moveAndGetSuccessor(p *person, args ...string) grantRef {
	d.t.Helper()
	code, _, output := p.run(d.t.Context(), args...)
	name := regexp.MustCompile(`Corner Shop cannot discover .* Tell the company to use grant (\w+) at`).FindStringSubmatch(output)
	if code != program.ExitOK || name == nil {
		d.t.Fatalf("move from a copy: exit code %d, %s: expected success, and the name of a successor", code, output)
	}
	return grantRef{registry.ID(d.newVault.id), grant.Name(name[1])}
}

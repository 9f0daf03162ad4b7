package root

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/dcann/dcann/internal/program"
)

// twoDevices is a holder with a laptop and a phone, two vaults, and one grant at the first.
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
	d.phone.mustRun("wallet", "recover", "--keep-keys", "--undo", "none", d.laptop.file("sheet"))
	d.grant = d.approve(d.laptop)
	d.phone.expectGrants("live")
	return d
}

// moveArgs returns the command line that moves the strand purchases to the new vault.
func (d *twoDevices) moveArgs() []string {
	return []string{"strand", "move", "purchases", "--to", d.newVault.id, "--yes"}
}

// interruptAfterDeposit runs a move or renewal that deposits the successor, and then fails to end the old grant.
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

// afterStrandsAreRead runs a command on the phone after the laptop's next command has read the strands, and before it
// signs.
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

func TestTwoDevicesChangeAStrandAtOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// Edits of different fields are merged.
		d.afterStrandsAreRead("strand", "edit", "purchases", "--tag", "shoes")
		d.laptop.mustRun("strand", "edit", "purchases", "--visibility", "public")
		d.phone.expectStdoutMatches(`(?s)"public".*"shoes"`, "vault", "ls", "-o", "json")

		// Conflicting changes are refused.
		d.afterStrandsAreRead("vault", "add", "notes", "--class", "Health")
		d.laptop.expectExit(program.ExitRefused, "another device has changed strand notes", "vault", "add", "notes", "--class", "Interest")
		d.laptop.expectStdoutMatches(`\ASTRAND.*\nnotes .*Health\npurchases .*\z`, "vault", "ls")

		// The laptop must not remove a strand that the phone has just moved.
		d.afterStrandsAreRead("strand", "move", "notes", "--to", d.newVault.id, "--yes")
		d.laptop.expectExit(program.ExitRefused, "", "vault", "rm", "notes", "--yes")
		d.laptop.expectStdoutMatches(`notes +Next Vault`, "vault", "ls")
	})
}

package clitest

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// This test covers the whole path from the clerk page to the signed decision. Package accreditation tests the page's rules.
func TestDecisionOnClerkPageCanBeSubmitted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Seller")
		a.setStatus(id, "active")
		a.update(id, "--name", "Buyer")
		dir := a.file("desk")
		address := freeAddress(t)

		// The page must listen on loopback only, and its link must stay the same after a restart.
		a.expect(program.ExitUsage, "expected a loopback address", "org", "desk", "--data", dir, "--http", ":0")
		link, stop := startClerkPage(t, a.registryProxy.URL, dir, address)
		stop()
		if again, _ := startClerkPage(t, a.registryProxy.URL, dir, address); again != link {
			t.Errorf("the link has changed to %s: expected %s", again, link)
		}

		// The clerk page's CSV export includes undecided rows, so "org accredit" must not accept it as a list of approvals.
		csv := a.writeFile("queue.csv", browse(t, link+"queue.csv", nil, 200, "Buyer"))
		a.expect(program.ExitUsage, "sign them with dcann sign", "org", "accredit", "--unsigned", a.file("unsigned.json"), csv)

		// approve saves an approval, and downloads the decisions file. The argument says whether the company has the "same" owner
		// or a "new" one.
		approve := func(owner string) (file string) {
			page, form := fillIn(t, link, id, "approved", "checked")
			form.Set("owner", owner)
			browse(t, page, form, 200, "Approved (1)")
			return a.writeFile(owner+".json", browse(t, link+"decisions.json", nil, 200, ""))
		}
		kept := approve("same")
		sold := approve("new")
		a.expect(program.ExitUsage, "add --yes", "sign", "--key", a.key, "--out", a.file("sold.signed"), sold)
		a.expect(program.ExitOK, "epoch rises to 2", "sign", "--yes", "--key", a.key, "--out", a.file("sold.signed"), sold)

		// The company was sold, but the operator submits the "same owner" decision by mistake, so the company keeps its grants.
		// The clerk page then shows an alert with a command that ends those grants.
		a.mustRun("sign", "--yes", "--key", a.key, "--out", a.file("kept.signed"), kept)
		a.mustRun("submit", a.file("kept.signed"))
		_, command, _ := strings.Cut(browse(t, link, nil, 200, "--epoch 2"), "<code>dcann ")
		command, _, _ = strings.Cut(command, "</code>")
		a.mustRun(append(strings.Fields(strings.Replace(command, "KEY_FILE", a.key, 1)), "--yes")...)

		a.expect(program.ExitOK, "active, epoch 2", "org", "show", id)
		if page := browse(t, link+"refresh", nil, 200, ""); strings.Contains(page, `role="alert"`) {
			t.Errorf("want no alarm in\n%s", page)
		}
	})
}

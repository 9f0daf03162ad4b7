package clitest

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// A company with a new name or LEI may have been sold. If the owner is the same, accrediting the change keeps the company's
// grants. If the owner is new, accrediting the change ends those grants. Every command must therefore refuse to accredit the
// change until the operator has said whether the owner is the same.
func TestAccreditingRenamedCompanyRequiresOwnershipDecision(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Seller")
		a.setStatus(id, "active")
		other := a.apply("Tea Shop")
		a.update(id, "--name", "Buyer")

		accredit := []string{"org", "accredit", "--accreditation-key", a.key, "--yes"}
		activate := []string{"org", "status", "--accreditation-key", a.key, "--status", "active"}
		const question = `accredited as "Seller".*--same-owner.*--epoch 2`
		a.expect(program.ExitRefused, question, append(accredit, id)...)
		a.expect(program.ExitRefused, question, append(activate, "--yes", id)...)
		a.expect(program.ExitRefused, question, "org", "accredit", "--unsigned", a.file("unsigned.json"), id)
		a.expect(program.ExitUsage, "only one of them", append(accredit, "--same-owner", "--epoch", "2", id)...)

		// When a list of applicants is accredited, only the renamed company is skipped.
		queue := a.writeFile("queue.csv", a.mustRun("org", "queue", "-o", "csv"))
		a.expect(program.ExitUsage, "not for a list", append(accredit, "--same-owner", queue)...)
		a.expect(program.ExitRefused, question, append(accredit, queue)...)
		a.expect(program.ExitOK, "active, epoch 1", "org", "show", other)
		a.expect(program.ExitOK, "pending, epoch 1", "org", "show", id)

		a.mustRun(append(accredit, "--same-owner", id)...)
		a.expect(program.ExitOK, "active, epoch 1", "org", "show", id)

		// The ownership decision is remembered: lifting a later suspension does not require it again.
		a.setStatus(id, "suspended")
		a.mustRun(append(activate, id)...)

		// A new epoch ends all grants, so it needs --yes.
		a.update(id, "--lei", "529900T8BM49AURSDO55")
		a.expect(program.ExitUsage, "(?s)ends all grants.*add --yes", append(activate, "--epoch", "2", id)...)
		a.mustRun(append(activate, "--epoch", "2", "--yes", id)...)
		a.expect(program.ExitOK, "active, epoch 2", "org", "show", id)
	})
}

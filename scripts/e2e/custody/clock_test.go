//go:build e2e && linux

package custody

import (
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// This file has the scene in which a vault's clock is wrong for a while.

// settableClock is a source patch that sets a gate's clock a year ahead as long as the file DATA.ahead exists.
var settableClock = patch{
	file: "cmd/dcann/internal/apps/gatecmd/run.go",
	line: "resolving := env.Registries.Options\n",
	code: `resolving.Now = func() time.Time {
		if syscall.Access(data+".ahead", 0) == nil {
			return time.Now().AddDate(1, 0, 0)
		}
		return time.Now()
	}
	`,
}

// leaver is an extra customer whose data the provider erases.
type leaver struct {
	id      string
	content digest
}

// jumpClock sets the clocks of a vault's gates a year ahead in the middle of an upload. It then restarts a gate, and corrects the
// clocks. The provider erases one customer before the restart, and another after the restart. Each erasure makes the gate run all
// jobs that appear to be due.
func (r *run) jumpClock(v *vault) {
	s := r.ensureFileAndGrant(r.strandAt(v))
	p := r.liveGrant(s)
	r.read(p)
	deleted := r.putNew(s, small)
	content := s.files[deleted].last().content
	r.deleteFile(s, deleted)
	leavers := []leaver{r.newLeaver(s), r.newLeaver(s)}
	receipts := r.do(p.company.name, "fetch receipts --key %s-sign.pem %s", p.company.name, p.file)

	g := v.gates[0]
	r.breakpoint = &breakpoint{
		moment: halfway,
		wants:  func(body []byte) bool { return len(body) == large },
		onHit: func(*proc.Process, *gate, string) bool {
			r.logf("JUMP a year ahead")
			for _, g := range v.gates {
				r.must(os.WriteFile(r.path(g.name+".ahead"), nil, 0o600))
			}
			r.erase(g, leavers[0])
			r.count("a clock jump")
			return true
		},
	}
	r.putNew(s, large)
	if res := r.try(p.company.name, "fetch ls --retry 1s --key %s-sign.pem %s", p.company.name, p.file); res.code == 0 {
		r.fail(stuck, "%s reads although the vault's clock is past the grant's expiry", p.company.name)
	}

	r.stopGate(g, syscall.SIGTERM)
	r.startGate(g)
	r.erase(g, leavers[1])

	r.logf("CORRECT the clock")
	for _, g := range v.gates {
		r.must(os.Remove(r.path(g.name + ".ahead")))
	}
	r.startGates(v)

	r.audit(s)
	r.expectErased(v, leavers)
	res := r.try(p.company.name, "fetch receipts --key %s-sign.pem %s", p.company.name, p.file)
	if !strings.HasPrefix(res.out, receipts) {
		r.fail(lostByClock, "the receipts of %s were:\n%s\nand are:\n%s%s", p.file, receipts, res.out, res.stderr)
	}
	if res := r.try(p.company.name, "fetch ls --key %s-sign.pem %s", p.company.name, p.file); res.code != 0 {
		r.fail(lostByClock, "%s: %v", p.file, res.err())
	}

	res = r.try(r.device(), "vault undelete %s/%s", s.name, deleted)
	if res.code != 0 {
		r.fail(lostByClock, "%s/%s: %v", s.name, deleted, res.err())
	}
	s.add(deleted, content, res)
	r.audit(s)
}

// newLeaver creates a customer with one file, in the same vault as s.
func (r *run) newLeaver(s *strand) leaver {
	r.count("a further customer")
	who := fmt.Sprint("leaver", r.tally["a further customer"])
	id := r.do(who, "wallet init --sheet %s.txt", who)
	r.do(who, "vault add orders --class %s --provider %s --yes", class, s.at.id)

	content := r.newContent(s, small)
	r.do(who, "vault put orders/file.bin upload")
	return leaver{id, content}
}

func (r *run) erase(g *gate, customer leaver) {
	r.do("operator", "gate customer erase --yes --data %s %s", g.name, customer.id)
}

func (r *run) expectErased(v *vault, leavers []leaver) {
	customers := r.do("operator", "gate customer list -o json --data %s", v.gates[0].name)
	for _, customer := range leavers {
		stored := strings.Contains(customers, customer.id)
		r.must(v.blobs.each(r.t.Context(), func(content []byte) ([]byte, bool) {
			stored = stored || digestOf(content) == customer.content
			return nil, false
		}))
		if stored {
			r.fail(notErased, "%s at %s", customer.id, v.name)
		}
	}
}

//go:build e2e && linux

package custody

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// scene is one fault scenario. It ends with all gates up, and with no move unfinished.
type scene struct {
	name      string
	play      func()
	mustCount []string // keys of run.tally that must increase, to show that the faults took effect
}

var acts = []string{"put", "append", "delete", "grant", "revoke", "move"}

// scenes lists all scenarios. A "lost span" is a period whose writes a store loses in a rollback.
func (r *run) scenes() []scene {
	all := []scene{
		{"her other device and a company write during a move", r.writeDuringMove, []string{"put", "append", "revoke", "move"}},
		{"a move meets a damaged file", r.moveDamaged, []string{"a move that names a damaged file"}},
		{"a store loses the place that a strand has moved to", r.loseArrival, []string{"a strand back at its old place"}},
	}

	for _, v := range r.vaults {
		lose := scene{
			"the store of " + v.name + " goes back",
			func() { r.rollBackStore(v) },
			[]string{
				"a read refused after its revocation",
				"put in a lost span",
				"append in a lost span",
				"delete in a lost span",
				"grant in a lost span",
				"revoke in a lost span",
				"a grant of one device that the other replaces in a lost span",
			},
		}

		if v.blobs != nil {
			lose.mustCount = append(lose.mustCount, "a file lost in a reported span at "+v.name)
			all = append(all, scene{
				"blobs rot at " + v.name,
				func() { r.corruptBlobs(v) },
				[]string{"a flipped bit", "a cut blob", "a missing blob", "a file reported as damaged at " + v.name},
			})
		}
		if v.blobs != nil && os.Getenv("DCANN") == "" { // a binary given in $DCANN lacks the settableClock patch
			all = append(all, scene{"the clock jumps at " + v.name, func() { r.jumpClock(v) }, []string{"a clock jump"}})
		}
		all = append(all, lose)
	}

	for _, act := range acts {
		for _, victim := range []string{"client", "gate"} {
			name := "a " + victim + " dies in a " + act
			all = append(all, scene{name, func() { r.kill(victim, act) }, []string{"a killed " + victim}})
		}
	}
	return all
}

// The method play runs the scenarios whose names contain the given text, in an order that the seed determines, and then checks
// the final state.
func (r *run) play(only string) (failed *failure) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *failure:
			failed = p
		default:
			panic(p)
		}
	}()

	r.open()
	for range *rounds {
		all := slices.DeleteFunc(r.scenes(), func(sc scene) bool { return !strings.Contains(sc.name, only) })
		if len(all) == 0 {
			r.fail(stuck, "no scene has %q in its name", only)
		}

		r.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		for _, sc := range all {
			r.logf("==== %s", sc.name)
			before := maps.Clone(r.tally)
			sc.play()
			for _, kind := range sc.mustCount {
				if r.tally[kind] == before[kind] {
					r.fail(stuck, "the scene %q lacks: %s", sc.name, kind)
				}
			}
		}
	}

	r.finish()
	return nil
}

// finish makes sure that the run has moved a strand into and out of each vault. It then checks all files and grants.
func (r *run) finish() {
	r.logf("==== the end")
	for _, v := range r.vaults {
		if r.tally["move from "+v.name] == 0 {
			s := r.strandAt(v)
			r.move(s, r.otherVault(s))
		}
		if r.tally["move to "+v.name] == 0 {
			r.move(r.strandAway(v), v)
		}
	}

	for _, s := range r.strands {
		r.audit(s)
	}
	for _, p := range r.grants {
		if p.revoked {
			r.expectRefused(p, readRevoked)
		} else {
			r.read(p)
		}
	}
}

// strandAt returns a strand at a vault, and moves one there if need be.
func (r *run) strandAt(v *vault) *strand {
	if there := slices.DeleteFunc(slices.Clone(r.strands), func(s *strand) bool { return s.at != v }); len(there) > 0 {
		return pick(r, there)
	}
	s := pick(r, r.strands)
	r.move(s, v)
	return s
}

// strandAway returns a strand that is not at v, and moves one away if need be.
func (r *run) strandAway(v *vault) *strand {
	if i := slices.IndexFunc(r.strands, func(s *strand) bool { return s.at != v }); i >= 0 {
		return r.strands[i]
	}
	r.move(r.strands[0], r.otherVault(r.strands[0]))
	return r.strands[0]
}

// ensureFileAndGrant makes sure that a strand has a file and a live grant, so that every kind of operation is possible.
func (r *run) ensureFileAndGrant(s *strand) *strand {
	if len(s.names()) == 0 {
		r.put(s)
	}
	if r.liveGrant(s) == nil {
		r.grant(s)
	}
	return s
}

// perform runs an operation on a strand that has a file and a grant.
func (r *run) perform(act string, s *strand) {
	switch act {
	case "put":
		r.put(s)
	case "append":
		r.append(s)
	case "delete":
		r.delete(s)
	case "grant":
		r.grant(s)
	case "revoke":
		if p := r.liveGrant(s); p != nil {
			r.revoke(p)
		}
	case "move":
		r.move(s, r.otherVault(s))
	}
}

// kill kills a client or a gate in the middle of an operation. The holder then finishes the operation.
func (r *run) kill(victim, act string) {
	s := r.ensureFileAndGrant(pick(r, r.strands))
	for struck := false; !struck; {
		var skip atomic.Int32
		if act == "move" { // a move sends one request per file and per grant, plus about seven others
			skip.Store(r.random.Int32N(int32(len(s.names()) + 9)))
		}

		a := &breakpoint{wants: func([]byte) bool { return skip.Add(-1) < 0 }, moment: pick(r, []moment{halfway, answered, answered})}
		if victim == "gate" && r.coin() {
			a.moment = sent
		}

		a.onHit = func(client *proc.Process, at *gate, request string) bool {
			r.logf("KILL the %s %s: %s", victim, a.moment, request)
			struck = true
			if victim == "gate" {
				r.stopGate(at, os.Kill)
			} else {
				client.Close()
			}
			return false
		}

		r.breakpoint = a
		r.perform(act, s)
		r.recoverFromKill(s)
		r.ensureFileAndGrant(s)
	}
	r.count("a killed " + victim)
}

// recoverFromKill restarts killed gates, retries unacknowledged revocations, and finishes or cancels an interrupted move.
func (r *run) recoverFromKill(s *strand) {
	for _, v := range r.vaults {
		r.startGates(v)
	}
	if s.moving != nil {
		r.locate(s)
		for range 2 {
			r.perform(pick(r, []string{"put", "put", "append", "delete", "revoke"}), s)
		}
		if s.at != s.moving && r.random.IntN(3) == 0 {
			r.do(r.device(), "strand move %s --cancel --yes", s.name)
			s.moving = nil
		} else {
			r.move(s, s.moving)
		}
	}

	for _, p := range r.grants {
		if p.revokeTried && !p.revoked {
			r.revoke(p)
		}
	}
	r.audit(s)
}

// writeDuringMove pauses a move between copying the files and freezing the old folder. During the pause, the holder's other
// device and a company write to the strand.
func (r *run) writeDuringMove() {
	s := r.ensureFileAndGrant(pick(r, r.strands))
	overwritten := r.putNew(s, small)
	deleted := r.putNew(s, small)
	ended := r.grant(s)

	r.onlyDevice = "laptop"
	hold := &breakpoint{
		moment: arrived,
		wants:  func(body []byte) bool { return bytes.Contains(body, []byte(`"freeze":true`)) },
		onHit: func(*proc.Process, *gate, string) bool {
			r.logf("HOLD the move")
			r.onlyDevice = "phone"
			r.putAs(s, deleted, small)
			r.deleteFile(s, deleted)
			r.putAs(s, overwritten, r.anySize())
			r.putNew(s, r.anySize())
			r.revoke(ended)
			r.append(s)
			r.logf("RELEASE the move")
			return true
		},
	}

	to := r.otherVault(s)
	r.await(testkit.ConditionAsErrorFunc("a move that freezes the old place", func() bool {
		r.breakpoint = hold
		r.move(s, to)
		return hold.triggered.Load()
	}))

	r.onlyDevice = ""
	if s.moving != nil {
		r.move(s, to)
	}
	r.expectRefused(ended, readRevoked)
}

// rollBackStore makes a vault's store lose recent writes: by restoring a snapshot, or by a failover to a lagging standby.
func (r *run) rollBackStore(v *vault) {
	s := r.ensureFileAndGrant(r.strandAt(v))
	old := r.putNew(s, small)
	ended := r.grant(s)
	leaving := pick(r, slices.DeleteFunc(slices.Clone(r.strands), func(o *strand) bool { return o == s }))
	if leaving.at != v {
		r.move(leaving, v)
	}

	lose := r.snapshot(v)
	v.willRollBack = true
	steps := []func(){
		func() { r.deleteFile(s, old) },
		func() { r.revoke(ended) },
		func() { r.putNew(s, r.anySize()) },
		func() { r.grant(s) },
		func() { r.append(s) },
		func() {
			r.putAs(s, pick(r, slices.DeleteFunc(s.names(), func(name string) bool { return name == old })), small)
		},
		func() { r.moveAway(leaving) },
	}

	if r.coin() {
		steps = append(steps, func() {
			r.stopGate(pick(r, v.gates), os.Kill)
			r.startGates(v)
		})
	}

	for _, i := range r.random.Perm(len(steps)) {
		steps[i]()
	}
	lose()
	v.willRollBack = false

	// Check the companies' access before running the wallet, which would resend a lost revocation. The gate that committed the
	// revocation must never honour the grant. As documented, the vault's other gates may honour it, but only until the committing
	// gate has compared its revocation journal with the store.
	if ended.by != nil {
		v.serving.Store(ended.by)
		r.expectRefused(ended, readAfterLoss)
	}

	r.startGates(v)
	for _, g := range v.gates {
		v.serving.Store(g)
		for _, p := range r.grants {
			if p.revoked && p.at == v && (p == ended || r.readsWithToken(p)) {
				r.expectRefused(p, readAfterLoss)
			}
		}
	}

	r.confirm()
	for _, s := range r.strands {
		r.audit(s)
	}
}

// moveAway moves a strand out of a vault whose store is about to be rolled back. One device issues a grant, and the other device
// replaces that grant during the move. Each company then reads at once, which refers it to the new vault and the replacement
// grant. After the rollback, the old vault could not make that referral.
func (r *run) moveAway(s *strand) {
	devices := pick(r, [][2]string{{"laptop", "phone"}, {"phone", "laptop"}})
	r.onlyDevice = devices[0]
	r.grant(s)
	r.onlyDevice = devices[1]
	r.move(r.ensureFileAndGrant(s), r.otherVault(s))
	r.onlyDevice = ""
	r.count("a grant of one device that the other replaces in a lost span")
	for _, p := range r.grants {
		if p.strand == s && !p.revokeTried {
			r.do(p.company.name, "fetch ls --key %s-sign.pem %s", p.company.name, p.file)
		}
	}
}

// loseArrival moves a strand, and then rolls the new vault back to before the move. The files were written before the move, so
// the old vault still has them. The holder must be able to recover them from there. Grants cannot be recovered, so the holder
// revokes them first.
func (r *run) loseArrival() {
	ends := []*vault{r.own, r.database}
	r.random.Shuffle(2, func(i, j int) { ends[i], ends[j] = ends[j], ends[i] })
	s := r.ensureFileAndGrant(r.strandAt(ends[0]))
	for p := r.liveGrant(s); p != nil; p = r.liveGrant(s) {
		r.revoke(p)
	}

	lose := r.snapshot(ends[1])
	r.onlyDevice = "laptop" // only a device that has seen the old folder can return to it
	r.move(s, ends[1])
	lose()
	r.startGates(ends[1])
	r.do("laptop", "vault undelete %s", s.name)
	s.at = ends[0]
	r.onlyDevice = ""
	r.audit(s)
	r.put(s)
	r.count("a strand back at its old place")
}

// snapshot saves the state of a vault's store, and returns a function that rolls the store back to it.
func (r *run) snapshot(v *vault) (lose func()) {
	if v.pair != nil {
		r.logf("LAG: the standby gets nothing more")
		v.pair.RebuildOldPrimary(r.t)
		v.pair.StopReplication(r.t)
		return func() {
			r.logf("FAILOVER")
			v.pair.Failover(r.t)
		}
	}

	g := v.gates[0]
	r.stopGate(g, os.Kill)
	r.logf("SNAPSHOT of %s", g.name)
	proc.Output(r.t, exec.Command("cp", "-a", r.path(g.name), r.path("snapshot")))
	r.startGates(v)
	return func() {
		r.stopGate(g, pick(r, []os.Signal{os.Kill, syscall.SIGTERM}))
		r.logf("PUT BACK the snapshot of %s", g.name)
		r.must(os.RemoveAll(r.path(g.name)))
		r.must(os.Rename(r.path("snapshot"), r.path(g.name)))
		r.startGates(v)
	}
}

// corruptBlobs applies each kind of corruption to small and large files. The wallet must report the damaged files by name, and
// the holder then uploads them again or deletes them.
func (r *run) corruptBlobs(v *vault) {
	s := r.strandAt(v)
	var names []string
	for i, how := range append([]corruption{corruptions[0]}, corruptions...) {
		size := large
		if i > 0 {
			size = pick(r, []int{small, small, large})
		}
		names = append(names, r.putNew(s, size))
		r.damage(s, names[i], how)
	}

	r.audit(s)
	r.putAs(s, names[0], small)
	for _, name := range names[1:] {
		r.deleteFile(s, name)
	}
}

// moveDamaged moves a strand with a damaged file that has not been read yet. The move must fail and name the file. The holder
// then finishes the move with --abandon.
func (r *run) moveDamaged() {
	s := r.ensureFileAndGrant(r.strandAt(pick(r, []*vault{r.own, r.database})))
	name := r.putNew(s, r.anySize())
	r.damage(s, name, pick(r, corruptions))
	s.moving = r.otherVault(s)
	r.await(func() error {
		res := r.try(r.device(), "strand move %s --to %s --yes", s.name, s.moving.id)
		if namedAsDamaged(res, name) && res.code != 0 {
			return nil
		} else if res.code == 0 {
			r.fail(lostFile, "the move of %s succeeds, and leaves the damaged %s behind", s.name, name)
		}
		return res.err()
	})

	r.count("a move that names a damaged file")
	r.do(r.device(), "strand move %s --to %s --yes --abandon", s.name, s.moving.id)
	s.files[name].writes = append(s.files[name].writes, &write{content: absent, acked: true})
	r.finishMove(s)
}

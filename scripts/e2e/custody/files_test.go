//go:build e2e && linux

package custody

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file has the operations on the holder's files. Each runs a command and records its outcome, so that run.audit can compare
// the vault with what was acknowledged.

// strand is the run's model of one of the holder's strands.
type strand struct {
	name       string
	at         *vault
	moving     *vault // the destination of the strand's unfinished move
	finishWith string // an extra flag that is needed to finish the move
	files      map[string]*file
	// sent holds the digest of every upload. An audit uses it to recognise unacknowledged appends and conflict copies.
	sent map[digest]bool
}

// names returns the files that should exist: those whose last write was acknowledged and was not a deletion.
func (s *strand) names() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.files)), func(name string) bool {
		last := s.files[name].last()
		return !last.acked || last.content == absent
	})
}

// The method add records an attempted write in the history of a file.
func (s *strand) add(name string, content digest, res result) {
	if s.files[name] == nil {
		s.files[name] = new(file)
	}
	s.files[name].writes = append(s.files[name].writes, &write{
		content:      content,
		when:         span{res.began, res.ended},
		acked:        res.code == 0,
		inMove:       s.moving != nil,
		willRollBack: s.at.willRollBack && s.at.blobs != nil,
	})
}

// The method act runs a command, and passes the result of each attempt to the callback. It normally retries until the command
// succeeds. It makes only one attempt if a breakpoint is set, or if a move may have frozen the strand.
func (r *run) act(kind string, s *strand, record func(result), who, format string, args ...any) (res result) {
	a := r.breakpoint
	r.breakpoint = nil
	attempt := func() result {
		if r.onlyDevice == "" { // the gate must not change while another command waits at a breakpoint
			r.database.serving.Store(pick(r, r.database.gates))
		}
		res := r.tryWithBreakpoint(a, who, format, args...)
		record(res)
		return res
	}

	mayBeFrozen := s.moving != nil && r.onlyDevice == "" && kind != "move"
	if a != nil || mayBeFrozen {
		res = attempt()
	} else {
		res = r.retry(attempt)
	}
	if res.code == 0 {
		r.count(kind)
		if s.at.willRollBack {
			r.count(kind + " in a lost span")
		}
	}
	return res
}

// newContent writes random bytes to the file "upload", and returns their digest. For a file larger than 256 KiB, a gate checks
// only the size, and leaves the content check to clients.
func (r *run) newContent(s *strand, size int) digest {
	content := make([]byte, size)
	for i := range content {
		content[i] = byte(r.random.Uint32())
	}
	r.must(os.WriteFile(r.path("upload"), content, 0o600))
	sum := digestOf(content)
	s.sent[sum] = true
	r.logf("upload has %d bytes, %.16s", size, sum)
	return sum
}

// File sizes, in bytes.
const (
	small = 100
	large = 300_000
)

func (r *run) anySize() int { return pick(r, []int{small, small, 20_000, large}) }

// The method put stores a new file, or overwrites one.
func (r *run) put(s *strand) {
	if names := s.names(); len(names) > 0 && r.coin() {
		r.putAs(s, pick(r, names), r.anySize())
	} else {
		r.putNew(s, r.anySize())
	}
}

func (r *run) putNew(s *strand, size int) (name string) {
	name = fmt.Sprintf("file%d.bin", len(s.files))
	r.putAs(s, name, size)
	return name
}

func (r *run) putAs(s *strand, name string, size int) {
	content := r.newContent(s, size)
	r.act("put", s, func(res result) { s.add(name, content, res) }, r.device(), "vault put --yes %s/%s upload", s.name, name)
}

// The method append makes a company add a file, if the strand has a live grant.
func (r *run) append(s *strand) {
	p := r.liveGrant(s)
	if p == nil {
		return
	}
	content := r.newContent(s, r.anySize())
	r.act("append", s, func(res result) {
		if res.code == 0 {
			s.add(strings.TrimSpace(res.out), content, res)
		}
	}, p.company.name, "fetch append --key %s-sign.pem --type application/octet-stream %s upload", p.company.name, p.file)
}

func (r *run) delete(s *strand) {
	if names := s.names(); len(names) > 0 {
		r.deleteFile(s, pick(r, names))
	}
}

func (r *run) deleteFile(s *strand, name string) {
	if s.at == s.moving { // the move has already switched vaults, and would stop to ask whether this file was lost
		s.finishWith = "--keep-deleted"
	}
	r.act("delete", s, func(res result) { s.add(name, absent, res) }, r.device(), "vault rm --yes %s/%s", s.name, name)
}

// move moves a strand, or finishes an interrupted move, and then audits its files.
func (r *run) move(s *strand, to *vault) {
	from := s.at
	s.moving = to
	res := r.act("move", s, func(result) {}, r.device(), "strand move %s --to %s --yes %s", s.name, to.id, s.finishWith)
	if res.code != 0 {
		return
	}
	r.finishMove(s)
	if from != to {
		r.count("move from " + from.name)
		r.count("move to " + to.name)
	}
}

// finishMove records that a move has ended. From then on, a rollback at the old vault does not excuse a missing file.
func (r *run) finishMove(s *strand) {
	s.at = s.moving
	s.moving = nil
	s.finishWith = ""
	for _, f := range s.files {
		for _, w := range f.writes {
			w.willRollBack, w.lost = false, false
		}
	}
	r.audit(s)
}

// otherVault returns a vault to which the strand can move.
func (r *run) otherVault(s *strand) *vault {
	return pick(r, slices.DeleteFunc(slices.Clone(r.vaults), func(v *vault) bool { return v == s.at || v.willRollBack }))
}

// locate sets s.at to the move's destination if the passport already lists the strand there.
func (r *run) locate(s *strand) {
	var listed []struct{ ID, Provider string }
	r.must(json.Unmarshal([]byte(r.do(r.device(), "vault ls -o json")), &listed))
	for _, l := range listed {
		if l.ID == s.name && l.Provider == s.moving.id {
			s.at = s.moving
		}
	}
}

var lostSpan = regexp.MustCompile(`^WARNING: (\w+) has gone back .* between (\S+) and (\S+) may be lost`)

// recordLostSpans looks for warnings of lost writes in a command's output, and records their time spans. It returns the output
// lines, minus any warnings that it has seen before.
func (r *run) recordLostSpans(lines []string) (unseen []string) {
	for _, line := range lines {
		if m := lostSpan.FindStringSubmatch(line); m != nil {
			v := r.vaults[slices.IndexFunc(r.vaults, func(v *vault) bool { return v.name == m[1] })]
			from, _ := time.Parse(time.RFC3339, m[2])
			to, _ := time.Parse(time.RFC3339, m[3])
			if slices.Contains(v.lost, span{from, to}) {
				continue
			}
			v.lost = append(v.lost, span{from, to})
		}
		unseen = append(unseen, line)
	}
	return unseen
}

// namedAsDamaged reports whether the command's stderr reports the named file as damaged.
func namedAsDamaged(res result, name string) bool {
	return slices.ContainsFunc(strings.Split(res.stderr, "\n"), func(line string) bool {
		return strings.Contains(line, name) && strings.Contains(line, "damaged")
	})
}

// fetch gets all files of a strand with the holder's wallet, and returns their digests by name.
func (r *run) fetch(s *strand) (found map[string]digest) {
	who := r.device()
	r.await(func() error {
		r.must(os.RemoveAll(r.path("fetched")))
		res := r.try(who, "vault get %s --out fetched", s.name)
		found = map[string]digest{}
		for name := range s.files {
			if namedAsDamaged(res, name) {
				found[name] = damaged
			}
		}

		if len(found) > 0 && res.code == 0 {
			r.fail(wrongContent, "the exit code is 0 for a strand with a damaged file")
		}
		if res.code == 1 && len(found) > 0 {
			return nil
		}
		return res.err()
	})

	entries, _ := os.ReadDir(r.path("fetched")) // the directory may be missing if the strand is empty
	for _, e := range entries {
		content, err := os.ReadFile(r.path("fetched", e.Name()))
		r.must(err)
		found[e.Name()] = digestOf(content)
	}
	return found
}

// audit fetches a strand, and checks each file against its history.
func (r *run) audit(s *strand) {
	found := r.fetch(s)
	for name, content := range found {
		if s.files[name] == nil && !s.sent[content] {
			r.fail(wrongContent, "%s/%s at %s: found %.16s", s.name, name, s.at.name, content)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		f := s.files[name]
		f.excuse(s.at.lost)
		content, there := found[name]
		if !there {
			content = absent
		}

		w, failed := f.judge(content)
		if failed != nil {
			r.fail(failed.reason, "%s/%s at %s: %s", s.name, name, s.at.name, failed.detail)
		}
		if last := f.last(); last != w && last.acked && last.lost {
			r.count("a file lost in a reported span at " + s.at.name)
		}
		if content == damaged {
			r.count("a file reported as damaged at " + s.at.name)
		}
		f.settle(w)
	}
}

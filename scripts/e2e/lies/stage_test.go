//go:build e2e && linux

package lies

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
)

// stage is one drill's world: the rogue's node, and the real programs of all others. A party has the directory NAME, and the
// trust file NAME.txt.
type stage struct {
	*sitetest.Site
	node    *rogue.Node
	signers string // a trust file without its quorum
	urls    map[party]string
	auditor *sitetest.Process
}

// judge is the third party that checks evidence.
const judge party = "judge"

func newStage(t *testing.T, r *rogue.Registry) *stage {
	s := &stage{Site: sitetest.NewPlain(t, sitetest.Program(t)), node: rogue.NewNode(), urls: map[party]string{}}
	t.Cleanup(s.node.Close)

	s.signers = "log " + r.Key() + " " + s.node.URL + "\n"
	s.startCosigner(witness, "witness")
	s.auditor = s.startCosigner(auditor, "audit "+s.node.URL)
	s.signers += "group both all witness auditor\n"
	for _, p := range []party{company, newcomer, judge} {
		s.demand(p, "both")
	}
	return s
}

// flags make a command that of the party.
func (p party) flags() string { return fmt.Sprintf("--trust %s.txt --wallet %[1]s", p) }

// demand writes the trust file of a party.
func (s *stage) demand(p party, quorum string) { s.Save(string(p)+".txt", s.signers+"quorum "+quorum) }

// startCosigner starts a witness or an auditor, and adds it to the signers.
func (s *stage) startCosigner(p party, command string) *sitetest.Process {
	s.demand(p, "none")
	s.NewKeys(string(p))
	key := fmt.Sprintf("--key %s.pem --name %[1]s.example", p)

	server := s.NewServer(string(p), "%s --data %s %s --http 127.0.0.1:0 %s", command, p, key, p.flags())
	s.urls[p] = server.StartReady()
	s.signers += fmt.Sprintf("witness %s %s %s\n", p, s.Run("witness key %s", key), s.urls[p])
	return server
}

// play tells a lie, and checks what each party makes of it.
func (s *stage) play(l lie, r *rogue.Registry) {
	v := l.tell(s, r)
	parties := []party{witness, auditor, company, newcomer}
	if l.secret {
		s.auditor.Kill() // it would see the fork at the same address
		s.demand(newcomer, "none")
		parties = []party{newcomer}
	}

	for _, p := range parties {
		began := time.Now()
		refusal := s.present(&v, p, r.Alice)
		if want, must := l.refuses[p]; must != (refusal != nil) || must && !strings.Contains(refusal.Error(), want) {
			s.T.Errorf("the %s says %v: expected a refusal: %t, with %q", p, refusal, must, want)
		}
		if refusal == nil {
			s.T.Logf("the %s accepts", p)
			continue
		}

		said, _, _ := strings.Cut(refusal.Error(), ". Anybody")
		s.T.Logf("the %s refuses at first sight, in %s: %s", p, time.Since(began).Round(time.Millisecond), said)
		s.prove(l, p)
	}
}

// honest publishes a branch with all cosignatures, and the company resolves the passport.
func (s *stage) honest(r *rogue.Registry) {
	v := r.Seal()
	for _, p := range []party{witness, auditor, company} {
		s.Must(s.present(&v, p, r.Alice))
	}
}

// present shows a view to a party, and returns its refusal.
func (s *stage) present(v *rogue.View, p party, passport registry.ID) error {
	s.node.Show(*v)
	if p == company || p == newcomer {
		_, err := s.Try("resolve --retry 0 %s %s", passport, p.flags())
		return err
	}

	err := v.Cosign(s.T.Context(), s.urls[p])
	if err == nil || p == witness {
		return err
	}
	// The auditor ends when it finds a lie, so its answer may be lost. What it says at its next start is not.
	s.auditor.Kill()
	_, err = s.Try("audit --once --data %s %s %s", p, s.node.URL, p.flags())
	return err
}

// prove has the third party check the evidence that a party has kept.
func (s *stage) prove(l lie, p party) {
	dir := s.Path(string(p))
	files := slices.Concat(rogue.Must(filepath.Glob(dir+"/*/*.evidence")),
		rogue.Must(filepath.Glob(dir+"/resolver/evidence/[0-9a-f]*")))
	if slices.Contains(l.proves, p) != (len(files) > 0) {
		s.T.Errorf("the %s has the evidence %v: expected evidence of %v", p, files, l.proves)
		return
	}

	for _, file := range files {
		proved := s.Run("evidence %s %s", file, judge.flags())
		if p == l.proves[0] && !strings.Contains(proved, l.proved) {
			s.T.Errorf("the evidence of the %s: %s: expected %q", p, proved, l.proved)
		}
		s.T.Logf("its evidence: %s", proved)
	}
}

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

// stage is the environment of one test case: the dishonest node, and real dcann processes for all other parties. Each party has a
// directory NAME and a trust file NAME.txt.
type stage struct {
	*sitetest.Site
	node    *rogue.Node
	signers string // the lines that all parties' trust files share; each adds its own quorum line
	urls    map[party]string
	auditor *sitetest.Process
}

// judge is the third party that checks evidence.
const judge party = "judge"

func newStage(t *testing.T, r *rogue.Registry) *stage {
	s := &stage{Site: sitetest.NewWithDefaultSettings(t, sitetest.BinaryPath(t)), node: rogue.NewNode(), urls: map[party]string{}}
	t.Cleanup(s.node.Close)

	s.signers = "log " + r.VerifierKey() + " " + s.node.URL + "\n"
	s.startCosigner(witness, "witness")
	s.auditor = s.startCosigner(auditor, "audit "+s.node.URL)
	s.signers += "group both all witness auditor\n"
	for _, p := range []party{company, newcomer, judge} {
		s.requireQuorum(p, "both")
	}
	return s
}

// flags returns the flags that run a command as this party.
func (p party) flags() string { return fmt.Sprintf("--trust %s.txt --wallet %[1]s", p) }

// requireQuorum writes a party's trust file with the given quorum.
func (s *stage) requireQuorum(p party, quorum string) {
	s.WriteFile(string(p)+".txt", s.signers+"quorum "+quorum)
}

// startCosigner starts a witness or an auditor, and adds it to the signers.
func (s *stage) startCosigner(p party, command string) *sitetest.Process {
	s.requireQuorum(p, "none")
	s.CreateKeyFiles(string(p))
	key := fmt.Sprintf("--key %s.pem --name %[1]s.example", p)

	server := s.NewServer(string(p), "%s --data %s %s --http 127.0.0.1:0 %s", command, p, key, p.flags())
	s.urls[p] = server.StartAndAwaitReady()
	s.signers += fmt.Sprintf("witness %s %s %s\n", p, s.Run("witness key %s", key), s.urls[p])
	return server
}

// The method play shows a lie to each party, and checks the party's reaction.
func (s *stage) play(l lie, r *rogue.Registry) {
	v := l.tell(s, r)
	parties := []party{witness, auditor, company, newcomer}
	if l.secret {
		s.auditor.Kill() // a running auditor would fetch the fork from the same address
		s.requireQuorum(newcomer, "none")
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

// The method honest publishes r's log without lying: it seals the log, collects all cosignatures, and makes the company resolve
// the passport.
func (s *stage) honest(r *rogue.Registry) {
	v := r.SealAndSnapshot()
	for _, p := range []party{witness, auditor, company} {
		s.Must(s.present(&v, p, r.Alice))
	}
}

// The method present shows a view to a party. It returns the error with which the party rejects the view, or nil.
func (s *stage) present(v *rogue.Snapshot, p party, passport registry.ID) error {
	s.node.SetHandler(*v)
	if p == company || p == newcomer {
		_, err := s.TryRun("resolve --retry 0 %s %s", passport, p.flags())
		return err
	}

	err := v.FetchCosignature(s.T.Context(), s.urls[p])
	if err == nil || p == witness {
		return err
	}
	// The auditor exits when it finds a lie, so its response may be lost. Run it again to get its error reliably.
	s.auditor.Kill()
	_, err = s.TryRun("audit --once --data %s %s %s", p, s.node.URL, p.flags())
	return err
}

// The method prove checks that the party has saved evidence if and only if the test case expects evidence. The third party then
// verifies that evidence.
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

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// stage is one drill's world: the rogue's node, and the real programs of all others.
type stage struct {
	ctx        context.Context
	dcann, dir string
	node       *rogue.Node
	signers    string // a trust file without its quorum
	urls       map[party]string
	stop       map[party]func()
	err        error // the first thing that went wrong
}

func (s *stage) check(err error) { s.err = cmp.Or(s.err, err) }

// path returns the directory of a party, or with a suffix one of its files.
func (s *stage) path(p party, suffix string) string { return filepath.Join(s.dir, string(p)+suffix) }

func (s *stage) command(p party, args ...string) *exec.Cmd {
	c := exec.Command(s.dcann, append(args, "--trust", s.path(p, ".txt"), "--wallet", s.path(p, ""))...)
	c.Env = []string{} // none of the user's settings
	return c
}

// run runs dcann as a party, and returns what it printed. That is also the text of the error.
func (s *stage) run(p party, args ...string) (string, error) {
	r, err := proc.Exec(s.ctx, s.command(p, args...))
	text := strings.TrimSpace(r.Stdout + r.Stderr)
	if err == nil && r.Code != 0 {
		err = errors.New(cmp.Or(text, r.Err().Error()))
	}
	return text, err
}

// demand writes the trust file of a party.
func (s *stage) demand(p party, quorum string) {
	s.check(os.WriteFile(s.path(p, ".txt"), []byte(s.signers+"quorum "+quorum+"\n"), 0o600))
}

var readyLine = regexp.MustCompile(`msg=ready http=(\S+) key="?([^"\s]+)`)

// start starts a witness or an auditor, and adds it to the signers.
func (s *stage) start(p party, args ...string) {
	s.demand(p, "none")
	s.check(os.WriteFile(s.path(p, ".pem"), rogue.Must(testkit.Key().PEM()), 0o600))
	server, err := proc.Launch(s.command(p, append(args, "--data", s.path(p, ""), "--key", s.path(p, ".pem"),
		"--name", string(p)+".example", "--http", "127.0.0.1:0")...))
	if err != nil {
		s.check(err)
		return
	}
	s.stop[p] = server.Close

	s.check(server.Await(s.ctx, testkit.Condition("the "+string(p), func() bool { return readyLine.MatchString(server.Log()) })))
	if ready := readyLine.FindStringSubmatch(server.Log()); ready != nil {
		s.urls[p] = ready[1]
		s.signers += fmt.Sprintf("witness %s %s %s\n", p, ready[2], ready[1])
	}
}

// judge is the third party that checks evidence.
const judge party = "trust"

// open starts everybody. The caller must call close.
func (s *stage) open(r *rogue.Registry) {
	s.node = rogue.NewNode()
	s.urls = map[party]string{}
	s.stop = map[party]func(){}
	s.signers = "log " + r.Key() + " " + s.node.URL + "\n"
	s.check(os.Mkdir(s.dir, 0o700))
	s.start(witness, "witness")
	s.start(auditor, "audit", s.node.URL)
	s.signers += "group both all witness auditor\n"
	for _, p := range []party{company, newcomer, judge} {
		s.demand(p, "both")
	}
}

func (s *stage) close() {
	for _, stop := range s.stop {
		stop()
	}
	s.node.Close()
}

// honest publishes a branch with all cosignatures, and the company resolves the passport.
func (s *stage) honest(r *rogue.Registry) {
	v := r.Seal()
	for _, p := range []party{witness, auditor, company} {
		s.check(s.present(&v, p, r.Alice))
	}
}

// present shows a view to a party, and returns its refusal.
func (s *stage) present(v *rogue.View, p party, passport registry.ID) error {
	s.node.Show(*v)
	if p == company || p == newcomer {
		_, err := s.run(p, "resolve", "--retry", "0", string(passport))
		return err
	}
	err := v.Cosign(s.ctx, s.urls[p])
	if err == nil || p == witness {
		return err
	}
	// The auditor ends when it finds a lie, so its answer may be lost. What it says at its next start is not.
	s.stop[p]()
	_, err = s.run(p, "audit", "--once", "--data", s.path(p, ""), s.node.URL)
	return err
}

// evidence returns the files of evidence that a party has kept.
func (s *stage) evidence(p party) []string {
	return slices.Concat(rogue.Must(filepath.Glob(s.path(p, "/*/*.evidence"))),
		rogue.Must(filepath.Glob(s.path(p, "/resolver/evidence/[0-9a-f]*"))))
}

//go:build e2e && linux

package custody

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/grant"
)

// This file issues, uses and revokes grants, and checks that a revoked grant never allows another read.

// grantChain is a grant and the successors that replace it, which all share its nonce.
type grantChain struct {
	company     company
	strand      *strand
	file, nonce string // the company's grant file, and the nonce of its request

	revokeTried bool   // the holder has tried to revoke the grant
	revoked     bool   // a vault has acknowledged the revocation
	by          *gate  // the gate that committed the revocation, if known
	at          *vault // the vault at which the grant was revoked
	token       token  // an access token that worked just before the revocation
}

type token struct {
	Token     string   `json:"token"`
	Locations []string `json:"locations"`
}

// liveGrant returns a grant for the strand that the holder has not tried to revoke, or nil.
func (r *run) liveGrant(s *strand) *grantChain {
	live := slices.DeleteFunc(slices.Clone(r.grants), func(p *grantChain) bool { return p.strand != s || p.revokeTried })
	if len(live) == 0 {
		return nil
	}
	return pick(r, live)
}

// The method grant makes a company request a grant, which the holder then approves. It returns nil if the approval fails.
func (r *run) grant(s *strand) *grantChain {
	c := r.companies[len(r.grants)%len(r.companies)]
	link := r.do(c.name, "request --key %s-sign.pem --purpose ServicePersonalisation --class %s --action read,append --life P30D "+
		"--redirect-uri https://%[1]s.example/back %[3]s", c.name, class, c.id)
	res := r.act("grant", s, func(result) {}, r.device(), "grant approve --yes --strand %s %s", s.name, link)
	if res.code != 0 {
		return nil
	}

	text := r.do(c.name, "fetch grant --key %s-sign.pem %s %s", c.name, link, res.out)
	g, err := grant.Parse(text)
	r.must(err)
	p := &grantChain{company: c, strand: s, file: fmt.Sprintf("%s-%d.grant", s.name, len(r.grants)), nonce: g.Nonce}
	r.must(os.WriteFile(r.path(p.file), []byte(text+"\n"), 0o600))
	r.logf("%s is grant %s", p.file, g.Name)
	r.grants = append(r.grants, p)
	return p
}

// listed is a line of the output of "dcann grant list".
type listed struct{ Name, Status, Grant string }

// The method "has" reports whether the listed grant belongs to the chain.
func (p *grantChain) has(l listed) bool {
	g, err := grant.Parse(l.Grant)
	return err == nil && g.Nonce == p.nonce
}

func (r *run) list(device, flags string) (all []listed) {
	r.must(json.Unmarshal([]byte(r.do(device, "grant list -o json %s", flags)), &all))
	return all
}

// revoke revokes a grant. Unless a move is in progress, it first checks that the company can read.
func (r *run) revoke(p *grantChain) {
	who := r.device()
	s := p.strand
	if !p.revokeTried && s.moving == nil {
		r.must(json.Unmarshal([]byte(r.do(p.company.name, "token -o json --key %s-sign.pem %s", p.company.name, p.file)), &p.token))
		if !r.readsWithToken(p) {
			r.fail(stuck, "the live grant of %s does not read", p.file)
		}
	}

	var name string
	for _, l := range r.list(who, "--all") {
		if p.has(l) && (name == "" || l.Status != "replaced") {
			name = l.Name
		}
	}

	r.act("revoke", s, func(res result) {
		p.revoked = res.code == 0
		if p.revoked && !p.revokeTried {
			p.by = s.at.serving.Load()
		}
		p.at = s.at
		p.revokeTried = true
	}, who, "grant revoke %s", name)

	if p.revoked {
		r.expectRefused(p, readRevoked)
	}
}

// readsWithToken reports whether the company can list the strand with the token that it holds.
func (r *run) readsWithToken(p *grantChain) (reads bool) {
	if p.token.Token == "" {
		return false
	}
	r.await(func() error {
		status, body, err := getWithToken(p.token.Locations[0], p.token.Token)
		reads = status == http.StatusOK
		if err == nil && status >= 500 {
			err = fmt.Errorf("a read under %s gets %d: %s", p.file, status, body)
		}
		return err
	})
	return reads
}

// expectRefused checks that the company reads nothing: neither with its old token, nor with a new one.
func (r *run) expectRefused(p *grantChain, why reason) {
	if r.readsWithToken(p) {
		r.fail(why, "%s has read with its token for %s", p.company.name, p.file)
	}
	r.await(func() error {
		res := r.try(p.company.name, "fetch ls --key %s-sign.pem %s", p.company.name, p.file)
		switch {
		case res.code == 0:
			r.fail(why, "%s has read under %s", p.company.name, p.file)
		case res.code == 1 && (strings.Contains(res.stderr, "revoked") || p.strand.moving != nil):
			r.count("a read refused after its revocation")
			return nil
		}
		return res.err()
	})
}

// The method read makes a company fetch a file under a live grant, and checks the content.
func (r *run) read(p *grantChain) {
	s := p.strand
	names := slices.DeleteFunc(s.names(), func(name string) bool { return s.files[name].last().damaged })
	if len(names) == 0 || s.moving != nil {
		return
	}
	name := pick(r, names)
	res := r.act("read", s, func(result) {}, p.company.name, "fetch get --key %s-sign.pem %s %s", p.company.name, p.file, name)
	if _, failed := s.files[name].judge(digestOf([]byte(res.out))); failed != nil {
		r.fail(failed.reason, "%s/%s, as %s has read it: %s", s.name, name, p.company.name, failed.detail)
	}
}

// confirm resends any grants that a vault has lost. It checks both devices, since a grant may be known only to the device that
// issued it.
func (r *run) confirm() {
	for _, device := range []string{"laptop", "phone"} {
		for _, l := range r.list(device, "") {
			if l.Status == "missing" && slices.ContainsFunc(r.grants, func(p *grantChain) bool { return !p.revokeTried && p.has(l) }) {
				r.do(device, "grant confirm --yes %s", l.Name)
			}
		}
	}
}

package main

import (
	"net/url"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/grant"
)

func TestASignInMakesNoSecondGrant(t *testing.T) {
	t.Parallel()
	m := newMarket(t)
	p, _ := m.alice(m.vault("Vault"))
	since := func(month string) string {
		return m.request(func(a *grant.Ask, _ *grant.Signer) { a.SignIn, a.Shapes, a.Since = true, []string{"purchase"}, month })
	}
	signIn := func(link string, flags ...string) grant.Name {
		t.Helper()
		back, err := url.Parse(p.must(append([]string{"grant", "approve", "--yes", link}, flags...)...))
		m.check(err)
		text, err := grant.ParseSignIn(back.Query().Get("signin"))
		m.check(err)
		return text.Grant
	}
	alone := m.request(func(a *grant.Ask, _ *grant.Signer) { a.SignIn, a.Permission, a.Life = true, grant.Permission{}, 0 })
	p.fails(cli.ExitOK, "All companies see the same", "grant", "approve", "--yes", alone)
	p.fails(cli.ExitUsage, "only for a sign-in", "grant", "approve", "--yes", "--strand", "purchases", alone)
	p.hasGrants()

	first := signIn(since("2026-01"), "--since", "2026-06")
	if again := signIn(since("2026-02")); first == "" || again != first {
		t.Errorf("the sign-ins name %q and %q", first, again)
	}
	p.fails(cli.ExitRefused, "revoke grant "+string(first), "grant", "approve", "--yes", "--since", "2026-07", since("2026-02"))
	p.hasGrants("live")
	p.must("grant", "revoke", string(first))
	signIn(since("2026-02"))
	p.hasGrants("live", "revoked")
}

package clitest

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/help"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
)

// nonHolderCommands lists the commands that appear in the holders' section of the help, but are meant for other roles.
var nonHolderCommands = []string{
	"offer add", "offer check", "offer list", "offer renew", "offer take", "offer withdraw", // companies
	"strand accept", "strand withdraw", // providers
	"wallet serve systemd-unit",
}

// holderCommands returns the commands that the help lists for holders, and the subcommands of "dcann strand".
func holderCommands() (names []string) {
	all := documentedCommands()
	groups := help.CommandGroups(all[0])
	holders := groups[slices.IndexFunc(groups, func(g help.CommandGroup) bool { return strings.Contains(g.Heading, "holders") })]

	for _, c := range all {
		name := strings.TrimPrefix(c.CommandPath(), "dcann ")
		top, _, _ := strings.Cut(name, " ")
		listed := top == "strand" || slices.ContainsFunc(holders.Commands, func(c *cobra.Command) bool { return c.Name() == top })
		if listed && !c.HasSubCommands() && !slices.Contains(nonHolderCommands, name) {
			names = append(names, name)
		}
	}
	return names
}

// actionsOf returns the test actions that exercise a command. An action's name is either the command, or "command, variant".
func actionsOf(command string) actionTable {
	found := actionTable{}
	for _, table := range []actionTable{holderActions, coalitionActions, clockActions} {
		maps.Copy(found, table)
	}
	maps.DeleteFunc(found, func(name string, _ func(*proxyFixture) action) bool { return !strings.HasPrefix(name+",", command+",") })
	return found
}

// readOnlyAction returns a table entry for a command that changes no state.
func readOnlyAction(args ...string) func(*proxyFixture) action {
	return func(f *proxyFixture) action { return f.anyCustomer().action(args...) }
}

// thenPrints adds a check that the action took effect: the command line in args must print the given text.
func (a action) thenPrints(text string, args ...string) action {
	return a.verifiedBy(func() bool { return strings.Contains(a.user.mustRun(args...), text) })
}

// withKeyFiles returns a person whose passport has the rotation keys "safe" and "daily". The person also has an unused key file,
// "next".
func withKeyFiles(t *testing.T, registryURL string) (p *person, id string) {
	p = newPerson(t, registryURL, "safe", "daily", "next")
	return p, p.mustRun("passport", "create", "--rotation", p.file("safe")+","+p.file("daily"))
}

// prepareChange writes an unsigned passport update to a file. It returns the command line that signs the update and saves the
// result in the file "signed".
func (p *person) prepareChange(id string) []string {
	p.mustRun("passport", "update", "--unsigned", p.file("change"), "--grant-key", p.file("next"), id)
	return []string{"sign", "--yes", "--key", p.file("safe"), "--out", p.file("signed"), p.file("change")}
}

// clockActions lists the holder's actions that are not in fixture_proxy_actions_test.go. Most of them need no gate.
var clockActions = actionTable{
	"passport history": readOnlyAction("passport", "history"),
	"passport list":    readOnlyAction("passport", "list"),
	"passport show":    readOnlyAction("passport", "show"),
	"strand list":      readOnlyAction("strand", "list"),
	"wallet files":     readOnlyAction("wallet", "files"),
	"wallet show":      readOnlyAction("wallet", "show"),
	"wish list":        readOnlyAction("wish", "list"),

	"grant approve, a sign-in": func(f *proxyFixture) action { return f.signInAction(f.anyCustomer().person) },
	"compare questions": func(f *proxyFixture) action {
		return f.anyCustomer().action("compare", "questions", f.coalition().id)
	},
	"offer find": func(f *proxyFixture) action {
		return f.anyCustomer().action("offer", "find", "--all", "--wallet-url", f.coalition().host)
	},
	"offer show": func(f *proxyFixture) action {
		return f.anyCustomer().action("offer", "show", f.coalition().offer, "--wallet-url", f.coalition().host)
	},
	"wish add": func(f *proxyFixture) action {
		wish := f.uniqueName()
		return f.anyCustomer().action("wish", "add", wish).thenPrints(wish, "wish", "list")
	},
	"wish rm": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.mustRun("wish", "add", "bicycle")
		return c.action("wish", "rm", "bicycle").verifiedBy(func() bool {
			return !strings.Contains(c.mustRun("wish", "list"), "bicycle")
		})
	},
	"wallet init": func(f *proxyFixture) action {
		return newPerson(f.t, f.address).action("wallet", "init").thenPrints("grant-1", "passport", "show")
	},
	"wallet export": func(f *proxyFixture) action {
		out := f.orgAdmin.file(f.uniqueName())
		return f.anyCustomer().action("wallet", "export", "--no-passphrase", out).verifiedBy(func() bool { return textOf(out) != "" })
	},
	"wallet import": func(f *proxyFixture) action {
		out := f.orgAdmin.file(f.uniqueName())
		f.anyCustomer().mustRun("wallet", "export", "--no-passphrase", out)
		return newPerson(f.t, f.address).action("wallet", "import", out).thenPrints("purchases", "vault", "ls")
	},
	"passport check": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		return p.action("passport", "check", id).verifiedBy(func() bool { return textOf(p.proofPath(id)) != "" })
	},
	"passport repair": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		p.mustRun("passport", "check", id)
		return p.action("passport", "repair", "--yes", "--key", p.file("safe"), id)
	},
	"passport create": func(f *proxyFixture) action {
		p := newPerson(f.t, f.address, "safe")
		return p.action("passport", "create", "--rotation", p.file("safe")).thenPrints("did:dcann:", "passport", "list")
	},
	"passport update": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		return p.action("passport", "update", "--key", p.file("daily"), "--grant-key", p.file("next"), id).
			thenPrints("grant-1", "passport", "show", id)
	},
	"passport rotate": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		key := p.mustRun("key", "new", "--out", p.file("new"))
		return p.action("passport", "rotate", "--yes", "--key", p.file("safe"), "--rotation", p.file("new"), id).
			thenPrints(key, "passport", "show", id)
	},
	"passport deactivate": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		return p.action("passport", "deactivate", "--yes", "--key", p.file("daily"), id).thenPrints("deactivate", "passport", "history", id)
	},
	"passport recover": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		p.mustRun("passport", "deactivate", "--yes", "--key", p.file("daily"), id)
		return p.action("passport", "recover", "--keep-keys", "--yes", "--key", p.file("safe"), id).
			thenPrints("undone", "passport", "history", id)
	},
	"strand add": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		return p.action("strand", "add", "--key", p.file("daily"), "--id", "notes", "--provider", f.first.id, "--path", "s/1", id).
			thenPrints("notes", "strand", "list", id)
	},
	"sign": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		// Signing works offline, so a fast clock is detected only when the change is submitted.
		return p.action(p.prepareChange(id)...).verifiedBy(func() bool {
			code, _, stderr := p.run(f.t.Context(), "submit", p.file("signed"))
			return code == 0 || strings.Contains(stderr, "the signing machine's clock")
		})
	},
	"submit": func(f *proxyFixture) action {
		p, id := withKeyFiles(f.t, f.address)
		p.mustRun(p.prepareChange(id)...)
		return p.action("submit", p.file("signed")).thenPrints("grant-1", "passport", "show", id)
	},
}

// wrongClocks lists clock offsets for the holder's machine, each with the text that the resulting error must contain.
var wrongClocks = []struct {
	offset time.Duration
	words  string
}{
	{90 * time.Second, "clock is 90 seconds ahead"},
	{-90 * time.Second, "clock is 90 seconds behind"},
	{7 * time.Minute, "clock is 7 minutes ahead"},
	{-7 * time.Minute, "clock is 7 minutes behind"},
	{2 * time.Hour, "clock is 2 hours ahead"},
	{-2 * time.Hour, "clock is 2 hours behind"},
}

// signInAction returns an action that approves a sign-in. The action succeeds if the shop, whose clock is correct, accepts the
// wallet's response.
func (d *deployment) signInAction(p *person) action {
	link := d.requestLink(func(a *grant.Ask, _ *grant.Signer) { a.SignIn = true })
	return p.action("grant", "approve", "--yes", link).verifiedByOutput(func(stdout, _ string) bool {
		request, err := grant.ParseLink(link)
		d.check(err)
		back, err := url.Parse(stdout)
		d.check(err)
		signIn, err := grant.ParseSignIn(back.Query().Get("signin"))
		return err == nil && signIn.Answers(request, time.Now()) == nil
	})
}

// proofPath returns the file in which the wallet caches the proof of a record.
func (p *person) proofPath(id string) (path string) {
	path, _ = wallet.Dir(p.file("wallet")).ProofFiles(registry.ID(id))
	return path
}

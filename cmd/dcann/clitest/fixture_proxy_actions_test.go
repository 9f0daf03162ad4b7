package clitest

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file has an action for each command that talks to a gate. An action consists of a set-up, a command line, and a check of
// the effect. The tests in program_proxy_faults_test.go run the actions behind a faulty proxy.

func (p *person) action(args ...string) action { return action{user: p, args: args} }

// verifiedBy sets the function that reports whether the action has taken effect.
func (a action) verifiedBy(holds func() bool) action {
	return a.verifiedByOutput(func(_, _ string) bool { return holds() })
}

// verifiedByOutput is like verifiedBy, but passes the command's output to the check.
func (a action) verifiedByOutput(holds func(stdout, stderr string) bool) action {
	a.tookEffect = holds
	return a
}

// orAlreadyDone allows a retry to fail with the given text, because the first attempt may have taken effect.
func (a action) orAlreadyDone(already string) action {
	a.alreadyDoneText = already
	return a
}

// grantingAction returns an action that must add exactly one live grant, and print its ID.
func (c *customer) grantingAction(args ...string) action {
	before := c.liveGrants(c.fixture.first)
	return c.action(append(args, "--yes", "-o", "json")...).verifiedByOutput(func(stdout, _ string) bool {
		added := slices.DeleteFunc(c.liveGrants(c.fixture.first), func(name string) bool { return slices.Contains(before, name) })
		return len(added) == 1 && strings.Contains(stdout, added[0])
	})
}

// hasEnded returns a check that a grant is no longer live.
func (c *customer) hasEnded(name string) func() bool {
	return func() bool { return !slices.Contains(c.liveGrants(c.fixture.first), name) }
}

// readGrantsAction prepares a command that reads a holder's grants.
func readGrantsAction(args ...string) func(*proxyFixture) action {
	return func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.grantToShop()
		return c.action(args...)
	}
}

// zipHas reports whether each of texts occurs in some entry of the ZIP file at path.
func zipHas(path string, texts ...string) bool {
	archive, err := zip.OpenReader(path)
	if err != nil {
		return false
	}
	defer archive.Close()
	var all strings.Builder
	for _, f := range archive.File {
		if content, err := f.Open(); err == nil {
			_, _ = io.Copy(&all, content) // a truncated entry fails the text check below
		}
	}
	return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(all.String(), text) })
}

// holderActions holds the actions for the holder's commands. Each map key is a command, or "command, variant". Each customer
// starts with "shoes" in purchases/2026.json at the vault f.first.
var holderActions = actionTable{
	"grant list": readGrantsAction("grant", "list"),
	"grant show": readGrantsAction("grant", "show", "Corner Shop"),
	"owed":       readGrantsAction("owed"),
	"receipts": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name, file := c.grantToShop()
		f.orgAdmin.mustRun(f.fetchArgs("ls", file)...)
		return c.action("receipts", name).verifiedByOutput(func(stdout, _ string) bool { return strings.Contains(stdout, " read ") })
	},
	"grant approve": func(f *proxyFixture) action {
		return f.anyCustomer().grantingAction("grant", "approve", f.requestLink())
	},
	"grant deny": func(f *proxyFixture) action {
		c := f.anyCustomer()
		link := f.requestLink()
		before := c.liveGrants(f.first)

		// An approval has taken effect, but its response was lost. "grant deny" must end that grant.
		f.try(c.action("grant", "approve", "--yes", link), faultproxy.Rule{Fault: faultproxy.FaultByName("lost"), Match: isDeposit})
		return c.action("grant", "deny", link).verifiedBy(func() bool { return slices.Equal(c.liveGrants(f.first), before) })
	},
	"grant open": func(f *proxyFixture) action {
		c := f.newCustomer()
		c.mustRun("strand", "edit", "purchases", "--visibility", "public")
		return c.grantingAction("grant", "open", "purchases", "--licence", "https://licence.example/")
	},
	"grant revoke": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name, _ := c.grantToShop()
		return c.action("grant", "revoke", name).verifiedBy(c.hasEnded(name))
	},
	"grant renew": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name, _ := c.grantToShop()
		before := len(c.liveGrants(f.first))
		return c.action("grant", "renew", "--yes", name).orAlreadyDone("is replaced").
			verifiedBy(func() bool { return c.hasEnded(name)() && len(c.liveGrants(f.first)) == before })
	},
	"grant confirm": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name := c.addUndepositedGrant()
		return c.action("grant", "confirm", "--yes", name).orAlreadyDone("is live").verifiedBy(func() bool {
			return !c.hasEnded(name)()
		})
	},
	"vault add": func(f *proxyFixture) action {
		c := f.newCustomer()
		return c.action("vault", "add", "health", "--class", "Health").
			verifiedBy(func() bool { return c.folder(f.first, "health").State == vault.Ready })
	},
	"vault join": func(f *proxyFixture) action {
		g := f.gateWithUpstream()
		code := f.orgAdmin.mustRun(g.adminArgs("invite", "--class", "Health", "--folder", f.storage.addFolder(f.uniqueName()))...)
		c := f.newCustomer()
		return c.action("vault", "join", code).verifiedBy(func() bool { return c.folder(g, "files").State == vault.Ready })
	},
	"vault put": func(f *proxyFixture) action {
		c := f.anyCustomer()
		text := f.uniqueName()
		return c.action("vault", "put", "purchases/new", f.tempFile(text)).verifiedBy(func() bool { return c.content("new") == text })
	},
	"vault get": func(f *proxyFixture) action {
		out := f.tempFile("old")
		return f.anyCustomer().action("vault", "get", "purchases/2026.json", "--replace", "--out", out).verifiedBy(func() bool {
			return textOf(out) == "shoes"
		})
	},
	"vault ls": func(f *proxyFixture) action { return f.anyCustomer().action("vault", "ls", "purchases") },
	"vault ls, deleted": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.upload("purchases/versions", "one")
		c.upload("purchases/versions", "two")
		return c.action("vault", "ls", "--deleted")
	},
	"vault rm": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.upload("purchases/old", "socks")
		return c.action("vault", "rm", "purchases/old").orAlreadyDone("not-found").verifiedBy(func() bool {
			return c.content("old") == ""
		})
	},
	"vault rm, a strand": func(f *proxyFixture) action {
		c := f.newCustomer()
		c.grantToShop()
		return c.action("vault", "rm", "--yes", "purchases").verifiedBy(func() bool {
			return len(c.holdings(f.first).Places)+len(c.liveGrants(f.first)) == 0
		})
	},
	"vault undelete": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name := f.uniqueName()
		c.upload("purchases/"+name, "good")
		c.upload("purchases/"+name, "rubbish")
		return c.action("vault", "undelete", "purchases/"+name).verifiedBy(func() bool { return c.content(name) == "good" })
	},
	"vault export": func(f *proxyFixture) action {
		c := f.newCustomer()
		out := f.orgAdmin.file(f.uniqueName() + ".zip")
		_, file := c.grantToShop()
		return c.action("vault", "export", out).verifiedBy(func() bool { return zipHas(out, "shoes", textOf(file)) })
	},
	"strand edit": func(f *proxyFixture) action {
		c := f.newCustomer()
		return c.action("strand", "edit", "purchases", "--tag", "boots").verifiedBy(func() bool {
			place := c.folder(f.first, "purchases")
			d, err := registry.ParseDisclosure(place.Disclosure)
			return err == nil && place.State == vault.Ready && slices.Contains(d.Strand.Tags, "boots")
		})
	},
	"strand remove": removeStrandAction,
	"strand move": func(f *proxyFixture) action {
		c := f.newCustomer()
		c.grantToShop()
		return c.action("strand", "move", "purchases", "--yes", "--to", f.second.id).verifiedBy(func() bool {
			return c.files(f.second, "purchases")["2026.json"] == "shoes" && len(c.liveGrants(f.second)) == 1 &&
				len(c.holdings(f.first).Places)+len(c.liveGrants(f.first)) == 0
		})
	},
	"passport close": func(f *proxyFixture) action {
		c := f.newCustomer()
		c.grantToShop()
		return c.action("passport", "close", "--yes", "--out", c.file("copy.zip")).verifiedBy(func() bool {
			left := c.account()
			return left.Places+left.Grants == 0 && zipHas(c.file("copy.zip"), "shoes")
		})
	},
	"wallet recover": recoverWalletAction,
	"link get": func(f *proxyFixture) action {
		c := f.newCustomer()
		a := c.action("link", "get", f.telecom()).verifiedBy(func() bool { return len(c.files(f.first, holder.LinksStrand)) == 1 })
		a.browser = loginBrowser{f.t, f.uniqueName()}
		return a
	},
	"link add": func(f *proxyFixture) action {
		c := f.newCustomer()
		return c.action("link", "add", c.attestationFile()).verifiedBy(func() bool {
			return len(c.files(f.first, holder.LinksStrand)) == 1
		})
	},
	"link list": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.mustRun("link", "add", c.attestationFile())
		return c.action("link", "list")
	},
	"link remove": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.mustRun("link", "add", c.attestationFile())
		return c.action("link", "remove", "passport").orAlreadyDone("you have no link").
			verifiedBy(func() bool { return len(c.files(f.first, holder.LinksStrand)) == 0 })
	},
}

// addUndepositedGrant adds a grant to the wallet without depositing it at the vault, and returns its ID.
func (c *customer) addUndepositedGrant() string {
	r, err := grant.ParseLink(c.fixture.requestLink())
	c.fixture.check(err)
	content := r.Approve(registry.ID(c.fixture.first.id), []string{c.folder(c.fixture.first, "purchases").Path}, 1, r.Life, time.Now())
	g, err := content.Sign(c.signer("grant"))
	c.fixture.check(err)
	c.fixture.check(os.MkdirAll(c.file("wallet/grants"), 0o700))
	writeText(c.t, c.file("wallet/grants/"+string(g.Name)+".json"), fmt.Sprintf(`{"v":1,"grant":%q}`, g.Text()))
	return string(g.Name)
}

// fetchAction prepares a subcommand of "dcann fetch", which the shop runs with a new grant.
func fetchAction(what string, args ...string) func(*proxyFixture) action {
	return func(f *proxyFixture) action {
		_, file := f.anyCustomer().grantToShop()
		return f.orgAdmin.action(append(f.fetchArgs(what, file), args...)...)
	}
}

var companyActions = actionTable{
	"fetch ls":       fetchAction("ls"),
	"fetch get":      fetchAction("get", "2026.json"),
	"fetch receipts": fetchAction("receipts"),
	"fetch grant": func(f *proxyFixture) action {
		link := f.requestLink()
		return f.orgAdmin.action(f.fetchArgs("grant", link, f.anyCustomer().mustRun("grant", "approve", "--yes", link))...)
	},
	"fetch records": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.upload("purchases/purchase/2026-03.shop.ndjson",
			`{"id":"1","orderDate":"2026-03-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50","priceCurrency":"EUR"}`)
		_, file := c.grantToShop("purchase")
		return f.orgAdmin.action(f.fetchArgs("records", file, "purchase")...)
	},
	"fetch append": func(f *proxyFixture) action {
		c := f.anyCustomer()
		text := f.uniqueName()
		_, file := c.grantToShop()
		before := len(c.files(f.first, "purchases"))
		return f.orgAdmin.action(f.fetchArgs("append", file, f.tempFile(text))...).verifiedByOutput(func(name, _ string) bool {
			files := c.files(f.first, "purchases")
			return len(files) == before+1 && files[name] == text
		})
	},
	"fetch give-up": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name, file := c.grantToShop()
		return f.orgAdmin.action(f.fetchArgs("give-up", file, "--yes")...).verifiedBy(c.hasEnded(name))
	},
	"fetch successor": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name, file := c.grantToShop()
		c.mustRun("grant", "renew", "--yes", name)
		all := c.holdings(f.first).Grants
		next := all[slices.IndexFunc(all, func(h vault.Held) bool { return string(h.Name) == name })].Successor
		return f.orgAdmin.action(f.fetchArgs("successor", file, string(next), f.first.id)...).verifiedByOutput(func(stdout, _ string) bool {
			g, err := grant.Parse(stdout)
			return err == nil && g.Name == next && strings.Contains(textOf(file), stdout)
		})
	},
	"token": func(f *proxyFixture) action {
		c := f.anyCustomer()
		_, file := c.grantToShop()
		return f.orgAdmin.action(append([]string{"token"}, f.shopArgs(file)...)...).verifiedByOutput(func(token, _ string) bool {
			return f.download(f.first.url+c.folder(f.first, "purchases").Path+"/2026.json", token) == "shoes"
		})
	},
}

func (c *club) answerArgs() []string {
	return []string{"compare", "answer", c.id, "age=34", "value=120", "--yes"}
}
func (c *club) acceptArgs() []string {
	return []string{"offer", "accept", c.offer, "--wallet-url", c.host, "--yes"}
}

var coalitionActions = actionTable{
	"bench members": func(f *proxyFixture) action { // a failed run and its retry may each add a new member
		club := f.coalition()
		before := f.countMembers()
		a := f.orgAdmin.action("bench", "members", club.id, "--provider", f.second.id, "-n", "1").
			verifiedBy(func() bool { return f.countMembers() > before })
		a.retriesLong = true
		return a
	},
	"bench customers": func(f *proxyFixture) action {
		before := f.countMembers()
		a := f.orgAdmin.action("bench", "customers", f.requestLink(), "--provider", f.second.id, "-n", "1").
			verifiedBy(func() bool { return f.countMembers() > before })
		a.retriesLong = true
		return a
	},
	"offer accept": func(f *proxyFixture) action { return f.newCustomer().grantingAction(f.coalition().acceptArgs()...) },
	"offer take": func(f *proxyFixture) action {
		answer := f.newCustomer().mustRun(f.coalition().acceptArgs()...)
		return f.orgAdmin.action("offer", "take", "--trust", f.trust, "--key", f.orgAdmin.file("Club sign"),
			"--file", f.club.offers, answer)
	},
	"compare answer": func(f *proxyFixture) action {
		c := f.newCustomer()
		return c.action(f.coalition().answerArgs()...).verifiedBy(func() bool {
			has := c.account()
			return has.Files == 2 && has.Grants == 1
		})
	},
	"compare show": func(f *proxyFixture) action {
		c := f.newCustomer()
		c.mustRun(f.coalition().answerArgs()...)
		return c.action("compare", "show", f.club.id, "-o", "json")
	},
	"compare withdraw": func(f *proxyFixture) action {
		c := f.newCustomer()
		c.mustRun(f.coalition().answerArgs()...)
		return c.action("compare", "withdraw", f.club.id, "--yes").
			verifiedBy(func() bool { return len(c.holdings(f.first).Places) == 1 && len(c.liveGrants(f.first)) == 0 })
	},
}

func (f *proxyFixture) providerAction(args ...string) action {
	return f.orgAdmin.action(f.first.adminArgs(args...)...)
}
func (f *proxyFixture) runAsProvider(args ...string) string {
	return f.orgAdmin.mustRun(f.first.adminArgs(args...)...)
}

// idempotentProviderAction prepares a provider's command that is read-only or idempotent.
func idempotentProviderAction(args ...string) func(*proxyFixture) action {
	return func(f *proxyFixture) action {
		f.anyCustomer()
		return f.providerAction(args...)
	}
}

var providerActions = actionTable{
	"gate customer list":   idempotentProviderAction("customer", "list"),
	"gate invitation list": idempotentProviderAction("invitation", "list"),
	"gate place list":      idempotentProviderAction("place", "list"),
	"gate file damaged":    idempotentProviderAction("file", "damaged", "-o", "json"),
	"gate file orphans":    idempotentProviderAction("file", "orphans", "-o", "json"),
	"gate promote":         idempotentProviderAction("promote", "--yes"),
	"gate rotate-secret":   idempotentProviderAction("rotate-secret"),
	"gate customer show":   func(f *proxyFixture) action { return f.providerAction("customer", "show", f.anyCustomer().id) },
	"gate customer set": func(f *proxyFixture) action {
		c := f.anyCustomer()
		plan := f.uniqueName()
		return f.providerAction("customer", "set", c.id, "--plan", plan).verifiedBy(func() bool { return c.account().Plan == plan })
	},
	"gate customer purge": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.upload("purchases/versions", "one")
		c.upload("purchases/versions", "two")
		return f.providerAction("customer", "purge", "--yes", c.id).verifiedBy(func() bool { return c.account().DeletedBytes == 0 })
	},
	"gate customer erase": func(f *proxyFixture) action {
		c := f.newCustomer()
		return f.providerAction("customer", "erase", "--yes", c.id).verifiedBy(func() bool {
			return !strings.Contains(f.runAsProvider("place", "list"), c.id)
		})
	},
	"gate block": func(f *proxyFixture) action {
		c := f.newCustomer()
		return f.providerAction("block", c.id).verifiedBy(func() bool { return c.account().Status == "blocked" })
	},
	"gate unblock": func(f *proxyFixture) action {
		c := f.anyCustomer()
		f.runAsProvider("block", c.id)
		return f.providerAction("unblock", c.id).verifiedBy(func() bool { return c.account().Status == "active" })
	},
	"gate invite": func(f *proxyFixture) action { // after a lost response, the gate keeps an extra invitation that nobody can use
		return f.providerAction("invite").verifiedByOutput(func(code, stderr string) bool {
			_, id, _ := strings.Cut(stderr, "its id is ")
			return code != "" && id != "" && strings.Contains(f.runAsProvider("invitation", "list"), id)
		})
	},
	"gate invitation cancel": func(f *proxyFixture) action {
		_, id, _ := strings.Cut(f.try(f.providerAction("invite"), faultproxy.Rule{}).stderr, "its id is ")
		return f.providerAction("invitation", "cancel", id).orAlreadyDone("no invitation has this id").
			verifiedBy(func() bool { return !strings.Contains(f.runAsProvider("invitation", "list"), id) })
	},
	"gate place add": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name := f.uniqueName()
		return f.providerAction("place", "add", c.id, name, "accounts/"+name).verifiedBy(func() bool {
			return c.folder(f.first, name).Path != ""
		})
	},
	"gate place remove": func(f *proxyFixture) action {
		c := f.anyCustomer()
		name := f.uniqueName()
		f.runAsProvider("place", "add", c.id, name, "accounts/"+name)
		return f.providerAction("place", "remove", "--yes", "accounts/"+name).orAlreadyDone("there is no folder").verifiedBy(func() bool {
			return c.folder(f.first, name).Path == ""
		})
	},
	"gate file remove": func(f *proxyFixture) action {
		c := f.anyCustomer()
		c.upload("purchases/old", "socks")
		return f.providerAction("file", "remove", "--yes", c.folder(f.first, "purchases").Path+"/old").orAlreadyDone("no such file").
			verifiedBy(func() bool { return c.content("old") == "" })
	},
	"gate backup": func(f *proxyFixture) action {
		f.anyCustomer()
		to := f.orgAdmin.file(f.uniqueName())
		return f.providerAction("backup", "--to", to).verifiedBy(func() bool {
			return strings.Contains(f.orgAdmin.mustRun("backup", "show", to), "verified")
		})
	},
}

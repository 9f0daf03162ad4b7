package main

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file has an action for each command that talks to a gate: its set-up, its command line, and a check of its effect.
// proxy_faults_test.go runs them behind a faulty proxy.

func (p *person) action(args ...string) action { return action{user: p, args: args} }

// verifiedBy sets the check of whether the action has taken effect.
func (a action) verifiedBy(holds func() bool) action {
	return a.verifiedByOutput(func(_, _ string) bool { return holds() })
}

// verifiedByOutput is verifiedBy for a check that needs the command's output.
func (a action) verifiedByOutput(holds func(stdout, stderr string) bool) action {
	a.tookEffect = holds
	return a
}

// orAlreadyDone allows a retry to fail with this text, if the first attempt has taken effect.
func (a action) orAlreadyDone(already string) action {
	a.alreadyDoneText = already
	return a
}

// grantingAction must add exactly one live grant, and print its name.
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
	return func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.grantToShop()
		return c.action(args...)
	}
}

// zipHas reports whether a ZIP file has each text in one of its files.
func zipHas(path string, texts ...string) bool {
	archive, err := zip.OpenReader(path)
	if err != nil {
		return false
	}
	defer archive.Close()
	var all strings.Builder
	for _, f := range archive.File {
		if content, err := f.Open(); err == nil {
			_, _ = io.Copy(&all, content) // what is cut off lacks its text
		}
	}
	return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(all.String(), text) })
}

var holderActions = actionTable{
	"grant list": readGrantsAction("grant", "list"),
	"grant show": readGrantsAction("grant", "show", "Corner Shop"),
	"owed":       readGrantsAction("owed"),
	"receipts": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name, file := c.grantToShop()
		w.orgAdmin.mustRun(w.fetchArgs("ls", file)...)
		return c.action("receipts", name).verifiedByOutput(func(stdout, _ string) bool { return strings.Contains(stdout, " read ") })
	},
	"grant approve": func(w *proxyFixture) action {
		return w.anyCustomer().grantingAction("grant", "approve", w.requestLink())
	},
	"grant deny": func(w *proxyFixture) action {
		c := w.anyCustomer()
		link := w.requestLink()
		before := c.liveGrants(w.first)
		w.try(c.action("grant", "approve", "--yes", link), faultproxy.Rule{Fault: faultproxy.Named("lost"), Match: isDeposit})
		return c.action("grant", "deny", link).verifiedBy(func() bool { return slices.Equal(c.liveGrants(w.first), before) })
	},
	"grant open": func(w *proxyFixture) action {
		c := w.newCustomer()
		c.mustRun("strand", "edit", "purchases", "--visibility", "public")
		return c.grantingAction("grant", "open", "purchases", "--licence", "https://licence.example/")
	},
	"grant revoke": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name, _ := c.grantToShop()
		return c.action("grant", "revoke", name).verifiedBy(c.hasEnded(name))
	},
	"grant renew": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name, _ := c.grantToShop()
		before := len(c.liveGrants(w.first))
		return c.action("grant", "renew", "--yes", name).orAlreadyDone("is replaced").
			verifiedBy(func() bool { return c.hasEnded(name)() && len(c.liveGrants(w.first)) == before })
	},
	"grant confirm": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name := c.addUndepositedGrant()
		return c.action("grant", "confirm", "--yes", name).orAlreadyDone("is live").verifiedBy(func() bool {
			return !c.hasEnded(name)()
		})
	},
	"vault add": func(w *proxyFixture) action {
		c := w.newCustomer()
		return c.action("vault", "add", "health", "--class", "Health").
			verifiedBy(func() bool { return c.place(w.first, "health").State == vault.Ready })
	},
	"vault put": func(w *proxyFixture) action {
		c := w.anyCustomer()
		text := w.uniqueName()
		return c.action("vault", "put", "purchases/new", w.tempFile(text)).verifiedBy(func() bool { return c.content("new") == text })
	},
	"vault get": func(w *proxyFixture) action {
		out := w.tempFile("old")
		return w.anyCustomer().action("vault", "get", "purchases/2026.json", "--out", out).verifiedBy(func() bool {
			return textOf(out) == "shoes"
		})
	},
	"vault ls": func(w *proxyFixture) action { return w.anyCustomer().action("vault", "ls", "purchases") },
	"vault ls, deleted": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.upload("purchases/versions", "one")
		c.upload("purchases/versions", "two")
		return c.action("vault", "ls", "--deleted")
	},
	"vault rm": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.upload("purchases/old", "socks")
		return c.action("vault", "rm", "purchases/old").orAlreadyDone("not-found").verifiedBy(func() bool {
			return c.content("old") == ""
		})
	},
	"vault rm, a strand": func(w *proxyFixture) action {
		c := w.newCustomer()
		c.grantToShop()
		return c.action("vault", "rm", "--yes", "purchases").verifiedBy(func() bool {
			return len(c.holdings(w.first).Places)+len(c.liveGrants(w.first)) == 0
		})
	},
	"vault undelete": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name := w.uniqueName()
		c.upload("purchases/"+name, "good")
		c.upload("purchases/"+name, "rubbish")
		return c.action("vault", "undelete", "purchases/"+name).verifiedBy(func() bool { return c.content(name) == "good" })
	},
	"vault export": func(w *proxyFixture) action {
		c := w.newCustomer()
		out := w.orgAdmin.file(w.uniqueName() + ".zip")
		_, file := c.grantToShop()
		return c.action("vault", "export", out).verifiedBy(func() bool { return zipHas(out, "shoes", textOf(file)) })
	},
	"strand edit": func(w *proxyFixture) action {
		c := w.newCustomer()
		return c.action("strand", "edit", "purchases", "--tag", "boots").verifiedBy(func() bool {
			place := c.place(w.first, "purchases")
			d, err := registry.ParseDisclosure(place.Disclosure)
			return err == nil && place.State == vault.Ready && slices.Contains(d.Strand.Tags, "boots")
		})
	},
	"strand remove": removeStrandAction,
	"strand move": func(w *proxyFixture) action {
		c := w.newCustomer()
		c.grantToShop()
		return c.action("strand", "move", "purchases", "--yes", "--to", w.second.id).verifiedBy(func() bool {
			return c.files(w.second, "purchases")["2026.json"] == "shoes" && len(c.liveGrants(w.second)) == 1 &&
				len(c.holdings(w.first).Places)+len(c.liveGrants(w.first)) == 0
		})
	},
	"passport close": func(w *proxyFixture) action {
		c := w.newCustomer()
		c.grantToShop()
		return c.action("passport", "close", "--yes", "--out", c.file("copy.zip")).verifiedBy(func() bool {
			left := c.account()
			return left.Places+left.Grants == 0 && zipHas(c.file("copy.zip"), "shoes")
		})
	},
	"wallet recover": recoverWalletAction,
	"link get": func(w *proxyFixture) action {
		c := w.newCustomer()
		a := c.action("link", "get", w.telecom()).verifiedBy(func() bool { return len(c.files(w.first, holder.LinksStrand)) == 1 })
		a.browser = loginBrowser{w.t, w.uniqueName()}
		return a
	},
	"link add": func(w *proxyFixture) action {
		c := w.newCustomer()
		return c.action("link", "add", c.attestationFile()).verifiedBy(func() bool {
			return len(c.files(w.first, holder.LinksStrand)) == 1
		})
	},
	"link list": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.mustRun("link", "add", c.attestationFile())
		return c.action("link", "list")
	},
	"link remove": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.mustRun("link", "add", c.attestationFile())
		return c.action("link", "remove", "passport").orAlreadyDone("you have no link").
			verifiedBy(func() bool { return len(c.files(w.first, holder.LinksStrand)) == 0 })
	},
}

// addUndepositedGrant writes a grant to the wallet that the vault does not have, and returns its name.
func (c *customer) addUndepositedGrant() string {
	r, err := grant.ParseLink(c.fixture.requestLink())
	c.fixture.check(err)
	content := r.Approve(registry.ID(c.fixture.first.id), []string{c.place(c.fixture.first, "purchases").Path}, 1, r.Life, time.Now())
	g, err := content.Sign(c.signer("grant"))
	c.fixture.check(err)
	c.fixture.check(os.MkdirAll(c.file("wallet/grants"), 0o700))
	writeText(c.t, c.file("wallet/grants/"+string(g.Name)+".json"), fmt.Sprintf(`{"v":1,"grant":%q}`, g.Text()))
	return string(g.Name)
}

// fetchAction prepares a command of the shop that reads under a grant.
func fetchAction(what string, args ...string) func(*proxyFixture) action {
	return func(w *proxyFixture) action {
		_, file := w.anyCustomer().grantToShop()
		return w.orgAdmin.action(append(w.fetchArgs(what, file), args...)...)
	}
}

var companyActions = actionTable{
	"fetch ls":       fetchAction("ls"),
	"fetch get":      fetchAction("get", "2026.json"),
	"fetch receipts": fetchAction("receipts"),
	"fetch grant": func(w *proxyFixture) action {
		link := w.requestLink()
		return w.orgAdmin.action(w.fetchArgs("grant", link, w.anyCustomer().mustRun("grant", "approve", "--yes", link))...)
	},
	"fetch records": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.upload("purchases/purchase/2026-03.shop.ndjson",
			`{"id":"1","orderDate":"2026-03-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50","priceCurrency":"EUR"}`)
		_, file := c.grantToShop("purchase")
		return w.orgAdmin.action(w.fetchArgs("records", file, "purchase")...)
	},
	"fetch append": func(w *proxyFixture) action {
		c := w.anyCustomer()
		text := w.uniqueName()
		_, file := c.grantToShop()
		before := len(c.files(w.first, "purchases"))
		return w.orgAdmin.action(w.fetchArgs("append", file, w.tempFile(text))...).verifiedByOutput(func(name, _ string) bool {
			files := c.files(w.first, "purchases")
			return len(files) == before+1 && files[name] == text
		})
	},
	"fetch give-up": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name, file := c.grantToShop()
		return w.orgAdmin.action(w.fetchArgs("give-up", file)...).verifiedBy(c.hasEnded(name))
	},
	"fetch successor": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name, file := c.grantToShop()
		c.mustRun("grant", "renew", "--yes", name)
		all := c.holdings(w.first).Grants
		next := all[slices.IndexFunc(all, func(h vault.Held) bool { return string(h.Name) == name })].Successor
		return w.orgAdmin.action(w.fetchArgs("successor", file, string(next), w.first.id)...).verifiedByOutput(func(stdout, _ string) bool {
			g, err := grant.Parse(stdout)
			return err == nil && g.Name == next && strings.Contains(textOf(file), stdout)
		})
	},
	"token": func(w *proxyFixture) action {
		c := w.anyCustomer()
		_, file := c.grantToShop()
		return w.orgAdmin.action(append([]string{"token"}, w.shopArgs(file)...)...).verifiedByOutput(func(token, _ string) bool {
			return w.download(w.first.url+c.place(w.first, "purchases").Path+"/2026.json", token) == "shoes"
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
	"bench members": func(w *proxyFixture) action { // each run makes up new people, so a failed one may leave a member too
		club := w.coalition()
		before := w.countMembers()
		a := w.orgAdmin.action("bench", "members", club.id, "--provider", w.second.id, "-n", "1").
			verifiedBy(func() bool { return w.countMembers() > before })
		a.retriesLong = true
		return a
	},
	"bench customers": func(w *proxyFixture) action {
		before := w.countMembers()
		a := w.orgAdmin.action("bench", "customers", w.requestLink(), "--provider", w.second.id, "-n", "1").
			verifiedBy(func() bool { return w.countMembers() > before })
		a.retriesLong = true
		return a
	},
	"offer accept": func(w *proxyFixture) action { return w.newCustomer().grantingAction(w.coalition().acceptArgs()...) },
	"offer take": func(w *proxyFixture) action {
		answer := w.newCustomer().mustRun(w.coalition().acceptArgs()...)
		return w.orgAdmin.action("offer", "take", "--trust", w.trust, "--key", w.orgAdmin.file("Club sign"), "--file", w.club.offers, answer)
	},
	"compare answer": func(w *proxyFixture) action {
		c := w.newCustomer()
		return c.action(w.coalition().answerArgs()...).verifiedBy(func() bool {
			has := c.account()
			return has.Files == 2 && has.Grants == 1
		})
	},
	"compare show": func(w *proxyFixture) action {
		c := w.newCustomer()
		c.mustRun(w.coalition().answerArgs()...)
		return c.action("compare", "show", w.club.id, "-o", "json")
	},
	"compare withdraw": func(w *proxyFixture) action {
		c := w.newCustomer()
		c.mustRun(w.coalition().answerArgs()...)
		return c.action("compare", "withdraw", w.club.id, "--yes").
			verifiedBy(func() bool { return len(c.holdings(w.first).Places) == 1 && len(c.liveGrants(w.first)) == 0 })
	},
}

func (w *proxyFixture) providerAction(args ...string) action {
	return w.orgAdmin.action(w.first.adminArgs(args...)...)
}
func (w *proxyFixture) runAsProvider(args ...string) string {
	return w.orgAdmin.mustRun(w.first.adminArgs(args...)...)
}

// idempotentProviderAction prepares a provider's command that changes nothing, or the same each time.
func idempotentProviderAction(args ...string) func(*proxyFixture) action {
	return func(w *proxyFixture) action {
		w.anyCustomer()
		return w.providerAction(args...)
	}
}

var providerActions = actionTable{
	"gate customer list":   idempotentProviderAction("customer", "list"),
	"gate invitation list": idempotentProviderAction("invitation", "list"),
	"gate place list":      idempotentProviderAction("place", "list"),
	"gate file damaged":    idempotentProviderAction("file", "damaged", "-o", "json"),
	"gate file orphans":    idempotentProviderAction("file", "orphans", "-o", "json"),
	"gate promote":         idempotentProviderAction("promote", "--yes"),
	"gate upgrade":         idempotentProviderAction("upgrade"),
	"gate customer show":   func(w *proxyFixture) action { return w.providerAction("customer", "show", w.anyCustomer().id) },
	"gate customer set": func(w *proxyFixture) action {
		c := w.anyCustomer()
		plan := w.uniqueName()
		return w.providerAction("customer", "set", c.id, "--plan", plan).verifiedBy(func() bool { return c.account().Plan == plan })
	},
	"gate customer purge": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.upload("purchases/versions", "one")
		c.upload("purchases/versions", "two")
		return w.providerAction("customer", "purge", "--yes", c.id).verifiedBy(func() bool { return c.account().DeletedBytes == 0 })
	},
	"gate customer erase": func(w *proxyFixture) action {
		c := w.newCustomer()
		return w.providerAction("customer", "erase", "--yes", c.id).verifiedBy(func() bool {
			return !strings.Contains(w.runAsProvider("place", "list"), c.id)
		})
	},
	"gate block": func(w *proxyFixture) action {
		c := w.newCustomer()
		return w.providerAction("block", c.id).verifiedBy(func() bool { return c.account().Status == "blocked" })
	},
	"gate unblock": func(w *proxyFixture) action {
		c := w.anyCustomer()
		w.runAsProvider("block", c.id)
		return w.providerAction("unblock", c.id).verifiedBy(func() bool { return c.account().Status == "active" })
	},
	"gate invite": func(w *proxyFixture) action { // nobody has the code of an invitation whose answer was lost
		return w.providerAction("invite").verifiedByOutput(func(code, stderr string) bool {
			_, id, _ := strings.Cut(stderr, "its id is ")
			return code != "" && id != "" && strings.Contains(w.runAsProvider("invitation", "list"), id)
		})
	},
	"gate invitation cancel": func(w *proxyFixture) action {
		_, id, _ := strings.Cut(w.try(w.providerAction("invite"), faultproxy.Rule{}).stderr, "its id is ")
		return w.providerAction("invitation", "cancel", id).orAlreadyDone("no invitation has this id").
			verifiedBy(func() bool { return !strings.Contains(w.runAsProvider("invitation", "list"), id) })
	},
	"gate place add": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name := w.uniqueName()
		return w.providerAction("place", "add", c.id, name, "accounts/"+name).verifiedBy(func() bool {
			return c.place(w.first, name).Path != ""
		})
	},
	"gate place remove": func(w *proxyFixture) action {
		c := w.anyCustomer()
		name := w.uniqueName()
		w.runAsProvider("place", "add", c.id, name, "accounts/"+name)
		return w.providerAction("place", "remove", "accounts/"+name).orAlreadyDone("no place").verifiedBy(func() bool {
			return c.place(w.first, name).Path == ""
		})
	},
	"gate file remove": func(w *proxyFixture) action {
		c := w.anyCustomer()
		c.upload("purchases/old", "socks")
		return w.providerAction("file", "remove", c.place(w.first, "purchases").Path+"/old").orAlreadyDone("no such file").
			verifiedBy(func() bool { return c.content("old") == "" })
	},
	"gate backup": func(w *proxyFixture) action {
		w.anyCustomer()
		to := w.orgAdmin.file(w.uniqueName())
		return w.providerAction("backup", "--to", to).verifiedBy(func() bool {
			return strings.Contains(w.orgAdmin.mustRun("backup", "show", to), "verified")
		})
	},
}

package main

import (
	"archive/zip"
	"fmt"
	"io"
	"net/http"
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

func (p *person) act(args ...string) act { return act{by: p, args: args} }

func (a act) so(holds func() bool) act {
	return a.saying(func(_, _ string) bool { return holds() })
}

func (a act) saying(holds func(stdout, stderr string) bool) act {
	a.holds = holds
	return a
}

func (a act) or(already string) act {
	a.already = already
	return a
}

// gives is an act after which she has exactly one more live grant, which the output names.
func (c *customer) gives(args ...string) act {
	before := c.live(c.w.first)
	return c.act(append(args, "--yes", "-o", "json")...).saying(func(stdout, _ string) bool {
		added := slices.DeleteFunc(c.live(c.w.first), func(name string) bool { return slices.Contains(before, name) })
		return len(added) == 1 && strings.Contains(stdout, added[0])
	})
}

func (c *customer) hasEnded(name string) func() bool {
	return func() bool { return !slices.Contains(c.live(c.w.first), name) }
}

// readsGrants prepares a command that reads her grants.
func readsGrants(args ...string) func(*proxied) act {
	return func(w *proxied) act {
		c := w.anyCustomer()
		c.grants()
		return c.act(args...)
	}
}

func isDeposit(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, vault.PathGrants) }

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

func textOf(path string) string {
	text, _ := os.ReadFile(path) // a missing file has none
	return string(text)
}

var holderActs = acts{
	"grant list": readsGrants("grant", "list"),
	"grant show": readsGrants("grant", "show", "Corner Shop"),
	"owed":       readsGrants("owed"),
	"receipts": func(w *proxied) act {
		c := w.anyCustomer()
		name, file := c.grants()
		w.office.must(w.fetch("ls", file)...)
		return c.act("receipts", name).saying(func(stdout, _ string) bool { return strings.Contains(stdout, " read ") })
	},
	"grant approve": func(w *proxied) act {
		return w.anyCustomer().gives("grant", "approve", w.request())
	},
	"grant deny": func(w *proxied) act {
		c, link := w.anyCustomer(), w.request()
		before := c.live(w.first)
		w.try(c.act("grant", "approve", "--yes", link), faultproxy.Rule{Fault: faultproxy.Named("lost"), Match: isDeposit})
		return c.act("grant", "deny", link).so(func() bool { return slices.Equal(c.live(w.first), before) })
	},
	"grant open": func(w *proxied) act {
		c := w.newCustomer()
		c.must("strand", "edit", "purchases", "--visibility", "public")
		return c.gives("grant", "open", "purchases", "--licence", "https://licence.example/")
	},
	"grant revoke": func(w *proxied) act {
		c := w.anyCustomer()
		name, _ := c.grants()
		return c.act("grant", "revoke", name).so(c.hasEnded(name))
	},
	"grant renew": func(w *proxied) act {
		c := w.anyCustomer()
		name, _ := c.grants()
		before := len(c.live(w.first))
		return c.act("grant", "renew", "--yes", name).or("is replaced").
			so(func() bool { return c.hasEnded(name)() && len(c.live(w.first)) == before })
	},
	"grant confirm": func(w *proxied) act {
		c := w.anyCustomer()
		name := c.keepsALostGrant()
		return c.act("grant", "confirm", "--yes", name).or("is live").so(func() bool { return !c.hasEnded(name)() })
	},
	"vault add": func(w *proxied) act {
		c := w.newCustomer()
		return c.act("vault", "add", "health", "--class", "Health").
			so(func() bool { return c.place(w.first, "health").State == vault.Ready })
	},
	"vault put": func(w *proxied) act {
		c, text := w.anyCustomer(), w.name()
		return c.act("vault", "put", "purchases/new", w.saved(text)).so(func() bool { return c.content("new") == text })
	},
	"vault get": func(w *proxied) act {
		out := w.saved("old")
		return w.anyCustomer().act("vault", "get", "purchases/2026.json", "--out", out).so(func() bool { return textOf(out) == "shoes" })
	},
	"vault ls": func(w *proxied) act { return w.anyCustomer().act("vault", "ls", "purchases") },
	"vault ls, deleted": func(w *proxied) act {
		c := w.anyCustomer()
		c.put("purchases/versions", "one")
		c.put("purchases/versions", "two")
		return c.act("vault", "ls", "--deleted")
	},
	"vault rm": func(w *proxied) act {
		c := w.anyCustomer()
		c.put("purchases/old", "socks")
		return c.act("vault", "rm", "purchases/old").or("not-found").so(func() bool { return c.content("old") == "" })
	},
	"vault rm, a strand": func(w *proxied) act {
		c := w.newCustomer()
		c.grants()
		return c.act("vault", "rm", "--yes", "purchases").so(func() bool { return len(c.held(w.first).Places)+len(c.live(w.first)) == 0 })
	},
	"vault undelete": func(w *proxied) act {
		c, name := w.anyCustomer(), w.name()
		c.put("purchases/"+name, "good")
		c.put("purchases/"+name, "rubbish")
		return c.act("vault", "undelete", "purchases/"+name).so(func() bool { return c.content(name) == "good" })
	},
	"vault export": func(w *proxied) act {
		c, out := w.newCustomer(), w.office.file(w.name()+".zip")
		_, file := c.grants()
		return c.act("vault", "export", out).so(func() bool { return zipHas(out, "shoes", textOf(file)) })
	},
	"strand edit": func(w *proxied) act {
		c := w.newCustomer()
		return c.act("strand", "edit", "purchases", "--tag", "boots").so(func() bool {
			place := c.place(w.first, "purchases")
			d, err := registry.ParseDisclosure(place.Disclosure)
			return err == nil && place.State == vault.Ready && slices.Contains(d.Strand.Tags, "boots")
		})
	},
	"strand remove": removesStrand,
	"strand move": func(w *proxied) act {
		c := w.newCustomer()
		c.grants()
		return c.act("strand", "move", "purchases", "--yes", "--to", w.second.id).so(func() bool {
			return c.files(w.second, "purchases")["2026.json"] == "shoes" && len(c.live(w.second)) == 1 &&
				len(c.held(w.first).Places)+len(c.live(w.first)) == 0
		})
	},
	"passport close": func(w *proxied) act {
		c := w.newCustomer()
		c.grants()
		return c.act("passport", "close", "--yes", "--out", c.file("copy.zip")).so(func() bool {
			left := c.account()
			return left.Places+left.Grants == 0 && zipHas(c.file("copy.zip"), "shoes")
		})
	},
	"wallet recover": recovers,
	"link get": func(w *proxied) act {
		c := w.newCustomer()
		a := c.act("link", "get", w.telecom()).so(func() bool { return len(c.files(w.first, holder.LinksStrand)) == 1 })
		a.browser = loginBrowser{w.t, w.name()}
		return a
	},
	"link add": func(w *proxied) act {
		c := w.newCustomer()
		return c.act("link", "add", c.attested()).so(func() bool { return len(c.files(w.first, holder.LinksStrand)) == 1 })
	},
	"link list": func(w *proxied) act {
		c := w.anyCustomer()
		c.must("link", "add", c.attested())
		return c.act("link", "list")
	},
	"link remove": func(w *proxied) act {
		c := w.anyCustomer()
		c.must("link", "add", c.attested())
		return c.act("link", "remove", "passport").or("you have no link").
			so(func() bool { return len(c.files(w.first, holder.LinksStrand)) == 0 })
	},
}

// keepsALostGrant puts a grant into her wallet that her vault does not have, and returns its name.
func (c *customer) keepsALostGrant() string {
	r, err := grant.ParseLink(c.w.request())
	c.w.check(err)
	content := r.Approve(registry.ID(c.w.first.id), []string{c.place(c.w.first, "purchases").Path}, 1, r.Life, time.Now())
	g, err := content.Sign(c.signer("grant"))
	c.w.check(err)
	c.w.check(os.MkdirAll(c.file("wallet/grants"), 0o700))
	writeText(c.t, c.file("wallet/grants/"+string(g.Name)+".json"), fmt.Sprintf(`{"v":1,"grant":%q}`, g.Text()))
	return string(g.Name)
}

// fetches prepares a command of the shop that reads under a grant.
func fetches(what string, args ...string) func(*proxied) act {
	return func(w *proxied) act {
		_, file := w.anyCustomer().grants()
		return w.office.act(append(w.fetch(what, file), args...)...)
	}
}

var companyActs = acts{
	"fetch ls":       fetches("ls"),
	"fetch get":      fetches("get", "2026.json"),
	"fetch receipts": fetches("receipts"),
	"fetch grant": func(w *proxied) act {
		link := w.request()
		return w.office.act(w.fetch("grant", link, w.anyCustomer().must("grant", "approve", "--yes", link))...)
	},
	"fetch records": func(w *proxied) act {
		c := w.anyCustomer()
		c.put("purchases/purchase/2026-03.shop.ndjson",
			`{"id":"1","orderDate":"2026-03-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50","priceCurrency":"EUR"}`)
		_, file := c.grants("purchase")
		return w.office.act(w.fetch("records", file, "purchase")...)
	},
	"fetch append": func(w *proxied) act {
		c, text := w.anyCustomer(), w.name()
		_, file := c.grants()
		before := len(c.files(w.first, "purchases"))
		return w.office.act(w.fetch("append", file, w.saved(text))...).saying(func(name, _ string) bool {
			files := c.files(w.first, "purchases")
			return len(files) == before+1 && files[name] == text
		})
	},
	"fetch give-up": func(w *proxied) act {
		c := w.anyCustomer()
		name, file := c.grants()
		return w.office.act(w.fetch("give-up", file)...).so(c.hasEnded(name))
	},
	"fetch successor": func(w *proxied) act {
		c := w.anyCustomer()
		name, file := c.grants()
		c.must("grant", "renew", "--yes", name)
		all := c.held(w.first).Grants
		next := all[slices.IndexFunc(all, func(h vault.Held) bool { return string(h.Name) == name })].Successor
		return w.office.act(w.fetch("successor", file, string(next), w.first.id)...).saying(func(stdout, _ string) bool {
			g, err := grant.Parse(stdout)
			return err == nil && g.Name == next && strings.Contains(textOf(file), stdout)
		})
	},
	"token": func(w *proxied) act {
		c := w.anyCustomer()
		_, file := c.grants()
		return w.office.act(append([]string{"token"}, w.as(file)...)...).saying(func(token, _ string) bool {
			return w.download(w.first.url+c.place(w.first, "purchases").Path+"/2026.json", token) == "shoes"
		})
	},
}

func (c *club) answer() []string {
	return []string{"compare", "answer", c.id, "age=34", "value=120", "--yes"}
}
func (c *club) accept() []string {
	return []string{"offer", "accept", c.offer, "--wallet-url", c.host, "--yes"}
}

var coalitionActs = acts{
	"bench members": func(w *proxied) act { // each run makes up new people, so a failed one may leave a member too
		club, before := w.coalition(), w.members()
		a := w.office.act("bench", "members", club.id, "--provider", w.second.id, "-n", "1").
			so(func() bool { return w.members() > before })
		a.patient = true
		return a
	},
	"bench customers": func(w *proxied) act {
		before := w.members()
		a := w.office.act("bench", "customers", w.request(), "--provider", w.second.id, "-n", "1").
			so(func() bool { return w.members() > before })
		a.patient = true
		return a
	},
	"offer accept": func(w *proxied) act { return w.newCustomer().gives(w.coalition().accept()...) },
	"offer take": func(w *proxied) act {
		answer := w.newCustomer().must(w.coalition().accept()...)
		return w.office.act("offer", "take", "--trust", w.trust, "--key", w.office.file("Club sign"), "--file", w.club.offers, answer)
	},
	"compare answer": func(w *proxied) act {
		c := w.newCustomer()
		return c.act(w.coalition().answer()...).so(func() bool {
			has := c.account()
			return has.Files == 2 && has.Grants == 1
		})
	},
	"compare show": func(w *proxied) act {
		c := w.newCustomer()
		c.must(w.coalition().answer()...)
		return c.act("compare", "show", w.club.id, "-o", "json")
	},
	"compare withdraw": func(w *proxied) act {
		c := w.newCustomer()
		c.must(w.coalition().answer()...)
		return c.act("compare", "withdraw", w.club.id, "--yes").
			so(func() bool { return len(c.held(w.first).Places) == 1 && len(c.live(w.first)) == 0 })
	},
}

func (w *proxied) operator(args ...string) act   { return w.office.act(w.first.operates(args...)...) }
func (w *proxied) operate(args ...string) string { return w.office.must(w.first.operates(args...)...) }

// operatorReads prepares a provider's command that changes nothing, or the same each time.
func operatorReads(args ...string) func(*proxied) act {
	return func(w *proxied) act {
		w.anyCustomer()
		return w.operator(args...)
	}
}

var providerActs = acts{
	"gate customer list":   operatorReads("customer", "list"),
	"gate invitation list": operatorReads("invitation", "list"),
	"gate place list":      operatorReads("place", "list"),
	"gate file damaged":    operatorReads("file", "damaged", "-o", "json"),
	"gate file orphans":    operatorReads("file", "orphans", "-o", "json"),
	"gate promote":         operatorReads("promote", "--yes"),
	"gate upgrade":         operatorReads("upgrade"),
	"gate customer show":   func(w *proxied) act { return w.operator("customer", "show", w.anyCustomer().id) },
	"gate customer set": func(w *proxied) act {
		c, plan := w.anyCustomer(), w.name()
		return w.operator("customer", "set", c.id, "--plan", plan).so(func() bool { return c.account().Plan == plan })
	},
	"gate customer purge": func(w *proxied) act {
		c := w.anyCustomer()
		c.put("purchases/versions", "one")
		c.put("purchases/versions", "two")
		return w.operator("customer", "purge", "--yes", c.id).so(func() bool { return c.account().DeletedBytes == 0 })
	},
	"gate customer erase": func(w *proxied) act {
		c := w.newCustomer()
		return w.operator("customer", "erase", "--yes", c.id).so(func() bool { return !strings.Contains(w.operate("place", "list"), c.id) })
	},
	"gate block": func(w *proxied) act {
		c := w.newCustomer()
		return w.operator("block", c.id).so(func() bool { return c.account().Status == "blocked" })
	},
	"gate unblock": func(w *proxied) act {
		c := w.anyCustomer()
		w.operate("block", c.id)
		return w.operator("unblock", c.id).so(func() bool { return c.account().Status == "active" })
	},
	"gate invite": func(w *proxied) act { // nobody has the code of an invitation whose answer was lost
		return w.operator("invite").saying(func(code, stderr string) bool {
			_, id, _ := strings.Cut(stderr, "its id is ")
			return code != "" && id != "" && strings.Contains(w.operate("invitation", "list"), id)
		})
	},
	"gate invitation cancel": func(w *proxied) act {
		_, id, _ := strings.Cut(w.try(w.operator("invite"), faultproxy.Rule{}).stderr, "its id is ")
		return w.operator("invitation", "cancel", id).or("no invitation has this id").
			so(func() bool { return !strings.Contains(w.operate("invitation", "list"), id) })
	},
	"gate place add": func(w *proxied) act {
		c, name := w.anyCustomer(), w.name()
		return w.operator("place", "add", c.id, name, "accounts/"+name).so(func() bool { return c.place(w.first, name).Path != "" })
	},
	"gate place remove": func(w *proxied) act {
		c, name := w.anyCustomer(), w.name()
		w.operate("place", "add", c.id, name, "accounts/"+name)
		return w.operator("place", "remove", "accounts/"+name).or("no place").so(func() bool { return c.place(w.first, name).Path == "" })
	},
	"gate file remove": func(w *proxied) act {
		c := w.anyCustomer()
		c.put("purchases/old", "socks")
		return w.operator("file", "remove", c.place(w.first, "purchases").Path+"/old").or("no such file").
			so(func() bool { return c.content("old") == "" })
	},
	"gate backup": func(w *proxied) act {
		w.anyCustomer()
		to := w.office.file(w.name())
		return w.operator("backup", "--to", to).so(func() bool { return strings.Contains(w.office.must("backup", "show", to), "verified") })
	},
}

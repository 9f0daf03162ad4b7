package main

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/help"
)

// notHolders has the commands in the holder's groups that others type.
var notHolders = []string{
	"offer add", "offer check", "offer list", "offer renew", "offer take", "offer withdraw", // companies
	"strand accept", "strand withdraw", // providers
	"wallet serve systemd-unit",
}

// holderCommands returns the commands that the help lists for holders, and those of dcann strand.
func holderCommands() (names []string) {
	all := documented()
	groups := help.Groups(all[0])
	hers := groups[slices.IndexFunc(groups, func(g help.Group) bool { return strings.Contains(g.Heading, "holders") })]

	for _, c := range all {
		name := strings.TrimPrefix(c.CommandPath(), "dcann ")
		top, _, _ := strings.Cut(name, " ")
		listed := top == "strand" || slices.ContainsFunc(hers.Commands, func(c *cobra.Command) bool { return c.Name() == top })
		if listed && !c.HasSubCommands() && !slices.Contains(notHolders, name) {
			names = append(names, name)
		}
	}
	return names
}

// actsOf returns a command's acts, with their variants.
func actsOf(command string) acts {
	found := acts{}
	for _, table := range []acts{holderActs, coalitionActs, clockActs} {
		maps.Copy(found, table)
	}
	maps.DeleteFunc(found, func(name string, _ func(*proxied) act) bool { return !strings.HasPrefix(name+",", command+",") })
	return found
}

func TestEveryHolderCommandHasWrongClockCase(t *testing.T) {
	t.Parallel()
	commands := holderCommands()
	for _, command := range commands {
		if len(actsOf(command)) == 0 && federatedActs[command] == nil {
			t.Errorf("no test runs dcann %s with a wrong clock: give it an act in holder_clock_acts_test.go", command)
		}
	}
	for name := range clockActs {
		if command, _, _ := strings.Cut(name, ","); !slices.Contains(commands, command) {
			t.Errorf("dcann %s is not found as a holder's command", command)
		}
	}
}

// typedByAny prepares a command that changes nothing.
func typedByAny(args ...string) func(*proxied) act {
	return func(w *proxied) act { return w.anyCustomer().act(args...) }
}

// thenPrints makes an act hold if another command prints a text afterwards.
func (a act) thenPrints(text string, args ...string) act {
	return a.so(func() bool { return strings.Contains(a.by.must(args...), text) })
}

// withKeyFiles returns a person whose passport belongs to her keys "safe" and "daily".
func withKeyFiles(t *testing.T, registryURL string) (p *person, id string) {
	p = newPerson(t, registryURL, "safe", "daily", "next")
	return p, p.must("passport", "create", "--rotation", p.file("safe")+","+p.file("daily"))
}

// preparesChange returns the command line that signs a prepared change of her passport into the file "signed".
func (p *person) preparesChange(id string) []string {
	p.must("passport", "update", "--unsigned", p.file("change"), "--grant-key", p.file("next"), id)
	return []string{"sign", "--yes", "--key", p.file("safe"), "--out", p.file("signed"), p.file("change")}
}

// clockActs has the holder's acts that proxy_acts_test.go lacks. Most need no gate.
var clockActs = acts{
	"passport history": typedByAny("passport", "history"),
	"passport list":    typedByAny("passport", "list"),
	"passport show":    typedByAny("passport", "show"),
	"strand list":      typedByAny("strand", "list"),
	"wallet files":     typedByAny("wallet", "files"),
	"wallet show":      typedByAny("wallet", "show"),
	"wish list":        typedByAny("wish", "list"),

	"grant approve, a sign-in": func(w *proxied) act { return w.signsIn(w.anyCustomer().person) },
	"compare questions":        func(w *proxied) act { return w.anyCustomer().act("compare", "questions", w.coalition().id) },
	"offer find": func(w *proxied) act {
		return w.anyCustomer().act("offer", "find", "--all", "--wallet-url", w.coalition().host)
	},
	"offer show": func(w *proxied) act {
		return w.anyCustomer().act("offer", "show", w.coalition().offer, "--wallet-url", w.coalition().host)
	},
	"wish add": func(w *proxied) act {
		wish := w.name()
		return w.anyCustomer().act("wish", "add", wish).thenPrints(wish, "wish", "list")
	},
	"wish rm": func(w *proxied) act {
		c := w.anyCustomer()
		c.must("wish", "add", "bicycle")
		return c.act("wish", "rm", "bicycle").so(func() bool { return !strings.Contains(c.must("wish", "list"), "bicycle") })
	},
	"wallet init": func(w *proxied) act {
		return newPerson(w.t, w.address).act("wallet", "init").thenPrints("grant-1", "passport", "show")
	},
	"wallet export": func(w *proxied) act {
		out := w.office.file(w.name())
		return w.anyCustomer().act("wallet", "export", "--no-passphrase", out).so(func() bool { return textOf(out) != "" })
	},
	"wallet import": func(w *proxied) act {
		out := w.office.file(w.name())
		w.anyCustomer().must("wallet", "export", "--no-passphrase", out)
		return newPerson(w.t, w.address).act("wallet", "import", out).thenPrints("purchases", "vault", "ls")
	},
	"passport check": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		return p.act("passport", "check", id).so(func() bool { return textOf(p.keptProof(id)) != "" })
	},
	"passport repair": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		p.must("passport", "check", id)
		return p.act("passport", "repair", "--key", p.file("safe"), id)
	},
	"passport create": func(w *proxied) act {
		p := newPerson(w.t, w.address, "safe")
		return p.act("passport", "create", "--rotation", p.file("safe")).thenPrints("did:dcann:", "passport", "list")
	},
	"passport update": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		return p.act("passport", "update", "--key", p.file("daily"), "--grant-key", p.file("next"), id).
			thenPrints("grant-1", "passport", "show", id)
	},
	"passport rotate": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		key := p.must("key", "new", "--out", p.file("new"))
		return p.act("passport", "rotate", "--key", p.file("safe"), "--rotation", p.file("new"), id).
			thenPrints(key, "passport", "show", id)
	},
	"passport deactivate": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		return p.act("passport", "deactivate", "--key", p.file("daily"), id).thenPrints("deactivate", "passport", "history", id)
	},
	"passport recover": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		p.must("passport", "deactivate", "--key", p.file("daily"), id)
		return p.act("passport", "recover", "--key", p.file("safe"), id).thenPrints("undone", "passport", "history", id)
	},
	"strand add": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		return p.act("strand", "add", "--key", p.file("daily"), "--id", "notes", "--provider", w.first.id, "--path", "s/1", id).
			thenPrints("notes", "strand", "list", id)
	},
	"sign": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		return p.act(p.preparesChange(id)...).so(func() bool { // offline, so a fast clock shows only when it is sent
			code, _, stderr := p.types(w.t.Context(), "submit", p.file("signed"))
			return code == 0 || strings.Contains(stderr, "the signing machine's clock")
		})
	},
	"submit": func(w *proxied) act {
		p, id := withKeyFiles(w.t, w.address)
		p.must(p.preparesChange(id)...)
		return p.act("submit", p.file("signed")).thenPrints("grant-1", "passport", "show", id)
	},
}

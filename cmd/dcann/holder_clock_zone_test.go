package main

import (
	"os"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/client"
)

// twoCountries is a market in xa, where an operation is final after a second, and the registry of xb. It needs real time.
type twoCountries struct {
	*market
	provider *testVault
	xb       string // a URL
	zone     string // a directory
}

func newTwoCountries(t *testing.T) *twoCountries {
	addresses := map[string]string{"xa": freeAddress(t), "xb": freeAddress(t)}
	office := newPerson(t, "http://"+addresses["xa"], "member", "online")
	for country, address := range addresses {
		office.must("cluster", "init", "--dir", office.file(country), "--country", country, "--log-host", country+".example",
			"--node", "n1="+freeAddress(t)+","+address, "--recovery-window", "1s")
		office.saves(country+".json", office.must("zone", "entry", "--cluster", office.file(country), "--operator", "o", "--contact", "c"))
	}

	proposal := office.file("proposal")
	office.must("zone", "init", "--test", "--member", "m="+office.file("member"), "--threshold", "1", "--out", proposal,
		"--online-key", office.file("online"), "--country", office.file("xa.json"), "--country", office.file("xb.json"),
		"--reason", "founders", "--decision", "1")
	office.must("zone", "sign", "--key", office.file("member"), proposal)
	office.must("zone", "publish", "--dir", office.file("zone"), "--key", office.file("online"), proposal)

	for country, address := range addresses {
		startCommand(t, nil, "serve", "--config", office.file(country+"/n1/node.yaml"), "--http", address, "--admin", "off",
			"--min-free", "32MiB", "--zone", office.file("zone"), "--zone-root", office.file("zone/1.root.json"), "--zone-refresh", "1s")
		c, err := client.New("http://"+address, client.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		testkit.Eventually(t, country+" has joined the zone", func() bool {
			about, err := c.Registry(t.Context())
			return err == nil && about.Federated && about.CheckpointKey != ""
		})
	}

	m := marketAt(t, "http://"+addresses["xa"], office.file("xa/accreditation.pem"))
	return &twoCountries{m, m.vault("Vault"), "http://" + addresses["xb"], office.file("zone")}
}

// federatedActs has the acts with a wrong clock that need a root zone, or a short recovery window.
var federatedActs = map[string]func(*twoCountries) act{
	"passport erase": func(w *twoCountries) act {
		p, id := withKeyFiles(w.t, w.address)
		p.must("passport", "deactivate", "--key", p.file("safe"), id)
		time.Sleep(1100 * time.Millisecond) // the recovery window
		return p.act("passport", "erase", "--key", p.file("safe"), id).thenPrints("erased", "passport", "check", id)
	},
	"passport move": func(w *twoCountries) act {
		p, id := withKeyFiles(w.t, w.address)
		return p.act("passport", "move", "--key", p.file("safe"), "--to", "xb", "--retry", "1m", id).
			thenPrints(id, "passport", "show", "--registry", w.xb, id)
	},
	"grant revoke": func(w *twoCountries) act {
		p, _ := w.alice(w.provider)
		p.env = []string{"DCANN_ZONE=" + w.zone, "DCANN_ZONE_ROOT=" + w.zone + "/1.root.json"}
		g := w.approve(p)
		w.check(os.RemoveAll(p.file("wallet/zones"))) // a slow clock refuses a zone that it has to fetch
		return p.act("grant", "revoke", "Corner Shop").thenPrints("Status: revoked", "grant", "show", string(g.name))
	},
}

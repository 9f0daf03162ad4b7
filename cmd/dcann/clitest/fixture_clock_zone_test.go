package clitest

import (
	"os"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/client"
)

// twoCountries is a federation of the registries xa and xb, with a deployment in xa. Both have a recovery window of one second.
// The fixture does not work in virtual time.
type twoCountries struct {
	*deployment
	provider *testVault
	xb       string // the URL of xb's registry
	zone     string // the directory of the published root zone
}

func newTwoCountries(t *testing.T) *twoCountries {
	addresses := map[string]string{"xa": freeAddress(t), "xb": freeAddress(t)}
	orgAdmin := newPerson(t, "http://"+addresses["xa"], "member", "online")
	for country, address := range addresses {
		orgAdmin.mustRun("cluster", "init", "--dir", orgAdmin.file(country), "--country", country, "--log-host", country+".example",
			"--node", "n1="+freeAddress(t)+","+address, "--recovery-window", "1s")
		orgAdmin.writeFile(country+".json",
			orgAdmin.mustRun("zone", "entry", "--cluster", orgAdmin.file(country), "--operator", "o", "--contact", "c"))
	}

	// Publish a root zone with both countries.
	proposal := orgAdmin.file("proposal")
	orgAdmin.mustRun("zone", "init", "--test", "--member", "m="+orgAdmin.file("member"), "--threshold", "1", "--out", proposal,
		"--online-key", orgAdmin.file("online"), "--country", orgAdmin.file("xa.json"), "--country", orgAdmin.file("xb.json"),
		"--reason", "founders", "--decision", "1")
	orgAdmin.mustRun("zone", "sign", "--key", orgAdmin.file("member"), proposal)
	orgAdmin.mustRun("zone", "publish", "--dir", orgAdmin.file("zone"), "--key", orgAdmin.file("online"), proposal)

	for country, address := range addresses {
		startCommand(t, nil, "serve", "--config", orgAdmin.file(country+"/n1/node.yaml"), "--http", address, "--admin", "off",
			"--min-free", "32MiB", "--zone", orgAdmin.file("zone"), "--zone-root", orgAdmin.file("zone/1.root.json"), "--zone-refresh", "1s")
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

	d := newDeploymentAt(t, "http://"+addresses["xa"], orgAdmin.file("xa/accreditation.pem"))
	return &twoCountries{
		deployment: d,
		provider:   d.addVault("Vault"),
		xb:         "http://" + addresses["xb"],
		zone:       orgAdmin.file("zone"),
	}
}

// federatedActions lists the commands that need a root zone or a short recovery window. The clock skew tests run each of them
// while the holder's clock is wrong.
//
// thenPrints(text, command...) names the command whose output shows that the action took effect. withKeyFiles creates a passport
// with a rotation key in the file "safe".
var federatedActions = map[string]func(*twoCountries) action{
	"passport erase": func(f *twoCountries) action {
		p, id := withKeyFiles(f.t, f.address)
		p.mustRun("passport", "deactivate", "--yes", "--key", p.file("safe"), id)
		time.Sleep(1100 * time.Millisecond) // wait for the recovery window to end
		return p.action("passport", "erase", "--yes", "--key", p.file("safe"), id).thenPrints("erased", "passport", "check", id)
	},
	"passport move": func(f *twoCountries) action {
		p, id := withKeyFiles(f.t, f.address)
		return p.action("passport", "move", "--yes", "--key", p.file("safe"), "--to", "xb", "--retry", "1m", id).
			thenPrints(id, "passport", "show", "--registry", f.xb, id)
	},
	"grant revoke": func(f *twoCountries) action {
		p, _ := f.addHolder(f.provider)
		p.env = []string{"DCANN_ZONE=" + f.zone, "DCANN_ZONE_ROOT=" + f.zone + "/1.root.json"}
		g := f.approve(p)

		// Drop the cached root zone, so that the wallet must fetch it while the clock is wrong. That is the harder case, because
		// a wallet with a slow clock rejects a newly fetched zone.
		f.check(os.RemoveAll(p.file("wallet/zones")))
		return p.action("grant", "revoke", "Corner Shop").thenPrints("Status: revoked", "grant", "show", string(g.name))
	},
}

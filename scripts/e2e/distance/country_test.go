//go:build e2e && linux

package distance

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
)

// ZoneFlags make a command follow the root zone, which the board serves at its own site.
const ZoneFlags = " --zone https://board.example/zone --zone-root zone/1.root.json"

const (
	keeperPort   = 443
	nodePort     = 7400 // port of a country's first node
	cosignerPort = 7410
	raftPort     = 7500
)

// A Country is a registry, whose nodes share one site.
type Country struct {
	Code  registry.Country
	Site  *Site
	Nodes []*Server
	Vault *Provider

	world   *World
	size    int // the number of nodes
	witness *Server
	client  *client.Client // connects over loopback, which is exempt from rate limits
}

// URL returns the address of the first node, for other sites.
func (c *Country) URL() string { return c.Site.url(nodePort) }

// The method found creates the root zone, starts all its servers, and waits until each country has published a provider's record.
func (w *World) found() {
	w.Countries = []*Country{w.newCountry("xa", w.config.Nodes), w.newCountry("xb", 1), w.newCountry("xc", 1)}

	board := w.Site("board")
	board.Run("key new --out member.pem")
	board.Run("key new --out online.pem")
	board.Run("zone init --test --member anna=member.pem --threshold 1 --online-key online.pem --reason founders --decision 1 "+
		"--country xa.json --country xb.json --country xc.json --need-witnesses 2 --need-auditors 1 --auditor %s --out 1.json",
		board.newCosigner())
	board.Run("zone sign --key member.pem 1.json")
	board.Run("zone publish --dir zone --key online.pem 1.json")

	keeper := board.serve("keeper", board.url(keeperPort), "zone keep --dir zone --data keeper --key online.pem --http :%d"+tlsFlags,
		keeperPort)
	keeper.awaitReady()
	board.startCosigner("audit")

	w.RunInParallel(len(w.Countries), func(i int) {
		c := w.Countries[i]
		c.witness = c.Site.startCosigner("witness")
		c.startNodes()
		c.Vault = c.NewProvider("vault-" + string(c.Code))
		c.awaitCosigner(board)
		c.AwaitPublication()
	})
}

// newCountry writes the files of a country and its witness. It writes the country's root zone entry to CODE.json.
func (w *World) newCountry(code registry.Country, nodes int) *Country {
	site := w.Site(string(code))
	var members, endpoints string
	for i := range nodes {
		members += fmt.Sprintf(" --node n%d=127.0.0.1:%d,0.0.0.0:%d", i, raftPort+i, nodePort+i)
		endpoints += " --endpoint " + site.url(nodePort+i)
	}
	site.Run("cluster init --dir %s --country %[1]s --log-host %s %s"+tlsFlags, code, site.host(), members)

	entry := site.Run("zone entry --offline --cluster %s --operator %[1]s --contact ops@%s --cosigner %s %s",
		code, site.host(), site.newCosigner(), endpoints)
	w.WriteFile(string(code)+".json", entry)
	return &Country{Code: code, Site: site, world: w, size: nodes}
}

func (c *Country) startNodes() {
	var urls []string
	for i := range c.size {
		url := fmt.Sprintf("https://127.0.0.1:%d", nodePort+i)
		urls = append(urls, url)
		node := c.Site.serve(fmt.Sprintf("%s-n%d", c.Code, i), url, "serve --config %s/n%d/node.yaml"+ZoneFlags, c.Code, i)
		c.Nodes = append(c.Nodes, node)
	}
	for _, node := range c.Nodes {
		node.awaitReady()
	}

	var err error
	c.client, err = client.New(strings.Join(urls, ","),
		client.Options{Transport: c.Site.Client.Transport, Retry: testkit.WaitTimeout, Consistency: wire.Linearizable})
	c.world.Must(err)
}

func (s *Site) cosignerName() string { return s.host() + "/cosigner" }

// newCosigner makes the key of the site's witness or auditor, and returns KEY@URL.
func (s *Site) newCosigner() string {
	s.Run("key new --out %s-cosigner.pem", s.name)
	key := s.Run("witness key --key %s-cosigner.pem --name %s", s.name, s.cosignerName())
	return key + "@" + s.url(cosignerPort)
}

// startCosigner starts "dcann witness" or "dcann audit", with the key that newCosigner created.
func (s *Site) startCosigner(command string) *Server {
	name := s.name + "-cosigner"
	return s.serve(name, s.url(cosignerPort), "%s --data %s --key %[2]s.pem --name %s --http :%d"+tlsFlags+ZoneFlags,
		command, name, s.cosignerName(), cosignerPort)
}

// awaitCosigner waits until the country publishes a checkpoint with a cosignature from the given site.
func (c *Country) awaitCosigner(at *Site) {
	c.world.Await("a cosignature of "+at.name, func() error {
		checkpoint, err := c.client.Checkpoint(c.world.Ctx)
		if err == nil && !strings.Contains(checkpoint, at.cosignerName()) {
			return fmt.Errorf("the checkpoint is %s", checkpoint)
		}
		return err
	})
}

// AwaitPublication waits until every node serves proofs for all writes that the country has acknowledged.
func (c *Country) AwaitPublication() {
	for _, node := range c.Nodes {
		at, err := client.New(node.URL, client.Options{Transport: c.Site.Client.Transport, Consistency: wire.Linearizable})
		c.world.Must(err)
		c.world.Await("a checkpoint at "+node.Name, func() error {
			_, err := at.SubjectBundle(c.world.Ctx, merkle.Key{}, true)
			return err
		})
	}
}

// BundleRequestCount returns the number of requests for record proofs that the country's nodes have served.
func (c *Country) BundleRequestCount() (sum int) {
	for _, node := range c.Nodes {
		single, _ := node.metric("dcann_http_requests_total", wire.PathRecords, wire.SuffixBundle)
		bulk, _ := node.metric("dcann_http_requests_total", wire.PathBundles)
		sum += int(single + bulk)
	}
	return sum
}

// StartWriteLoad creates perSecond passports a second in the background, until the returned function is called.
func (c *Country) StartWriteLoad(perSecond int) (stop func()) {
	stopped := make(chan struct{})
	c.world.Work.Go(func() {
		ticks := time.Tick(time.Second / time.Duration(perSecond))
		for {
			select {
			case <-ticks:
				c.world.Work.Go(func() { c.newPerson(c.Vault, 1) })
			case <-stopped:
				return
			case <-c.world.Ctx.Done():
				return
			}
		}
	})
	return func() { close(stopped) }
}

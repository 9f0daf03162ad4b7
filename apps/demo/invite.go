package demo

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"

	"github.com/dcann/dcann/internal/text"
	"golang.org/x/sync/errgroup"
)

// handover prepares the running demo for the user to explore.
type handover struct {
	sh      *shell
	servers *servers
	orders  *orders
}

// run starts the remaining servers, writes the settings file, and keeps everything running until ctx ends.
func (h *handover) run(ctx context.Context, env string) error {
	if err := h.prepare(ctx); err != nil {
		return err
	}
	stop, err := h.startWebsite()
	if err != nil {
		return err
	}
	defer stop()

	if err := h.invite(env); err != nil {
		return err
	}
	defer os.Remove(env)
	defer os.Remove(env + jsonSuffix)
	return h.servers.fleet.watch(ctx)
}

// prepare starts the remaining servers and creates the shop's sample customer. The two tasks run concurrently, because both
// mostly wait for the registry to publish their changes.
func (h *handover) prepare(ctx context.Context) error {
	customer := newCustomer(h.sh, h.orders)
	var made map[string]string

	work, ctx := errgroup.WithContext(ctx)
	work.Go(func() (err error) {
		made, err = customer.create(ctx)
		return err
	})
	work.Go(func() error {
		if err := h.servers.startSites(ctx, "wallet", "explorer"); err != nil {
			return err
		}
		return h.servers.startConnector(ctx)
	})
	if err := work.Wait(); err != nil {
		return err
	}

	maps.Copy(h.sh.vars, made)
	return nil
}

// startWebsite serves two things under $domain: the directory $www, and the application at $APP_URL. With this website, the user
// can prove that a newly registered organisation owns the domain.
func (h *handover) startWebsite() (stop func(), _ error) {
	app, err := url.Parse(h.sh.vars["app"])
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(h.sh.path("www", ".well-known"), 0o700); err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	h.sh.vars["www"] = h.sh.path("www")
	h.sh.vars["domain"] = localhost(listener.Addr().String())
	return serveOn(listener, website(http.Dir(h.sh.vars["www"]), app)), nil
}

// The method invite writes the settings for a new holder to a file, and prints the URLs to open. The settings point to a wallet
// in the demo's directory, so that the user's real wallet is not touched.
func (h *handover) invite(file string) error {
	h.sh.vars["resolver"] = urlOf(h.sh.vars["explorer"])
	h.sh.vars["wallet_url"] = h.servers.walletURL()
	if err := writeEnv(h.sh, file); err != nil {
		return err
	}

	explorer := "http://" + localhost(h.sh.vars["explorer"]) + "/explorer/"
	node := h.sh.vars["registry"] + "/"

	closing := closingHead
	if alice := h.sh.vars["alice"]; alice != "" { // without the story, there is no Alice
		closing += fmt.Sprintf(closingLookup, explorer, alice, h.sh.vars["resolver"], alice)
	}
	closing += fmt.Sprintf(closingRegistry, explorer, node+"docs/", node)
	closing += fmt.Sprintf(closingApps, h.sh.vars["site"]+"/", h.servers.walletURL(), h.sh.vars["orders"], text.ShellQuote(file))
	fmt.Fprint(h.sh.out, closing)
	return nil
}

// The demo's closing text lists the URLs to open: first the registry's, and then the applications'. The README repeats the lookup
// command from closingLookup, and shows its response.
const (
	closingHead = `
The demo keeps running until you press Ctrl-C.
`
	closingLookup = `
Start here: look up Alice's passport in your browser, or from another terminal.
   %srecord?id=%s
   curl -s %s/v1/records/%s
`
	closingRegistry = `
Explore the registry:
   explorer  %-34s browse countries and organisations at the resolver
   API       %-34s read the reference, and try its requests
   node      %-34s see a registry node's health
`
	closingApps = `
Try the applications built on it:
   shop      %-34s create a passport and share your purchases (needs a passkey)
   wallet    %-34s import your data, and see who has accessed it

Sample orders to import into the wallet: %s
For a terminal (docs/apps/holders.md): . %s
   Then check the Raft nodes with: dcann health "$nodes"
   That file also has the connector's settings and secrets, for your own application (docs/apps/companies.md).
`
)

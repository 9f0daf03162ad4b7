package demo

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// The type servers starts the processes that a story needs: two registries under a root zone, two vaults, a shop, and others as
// the scenes need them.
type servers struct {
	sh      *shell
	browser *browser // used to wait until a server responds
	fleet   *fleet   // the running registry nodes and other servers
	env     []string // environment variables for those processes

	policyAbroad string // extra flags for the foreign country's "dcann cluster init"
}

// The codes of the two countries. Alice and the shop are at home, and the vaults are abroad.
const (
	home   = string(node.DefaultDevCountry)
	abroad = "xy"
)

func (s *servers) nodesOf(country string) []*process {
	return slices.DeleteFunc(slices.Clone(s.fleet.nodes), func(n *process) bool {
		return filepath.Dir(filepath.Dir(n.config)) != s.sh.path(country)
	})
}

// The method open starts both countries and the shop, and returns a function that stops all of the story's servers. The home
// registry gets the given number of nodes.
func (s *servers) open(ctx context.Context, listen string, nodes int) (stop func(), err error) {
	defer func() {
		if err != nil {
			s.fleet.stop()
		}
	}()

	if err := s.startCountries(ctx, listen, nodes); err != nil {
		return nil, err
	}
	stopShop, err := s.startShop(ctx)
	if err != nil {
		return nil, err
	}
	return func() {
		stopShop()
		s.fleet.stop()
	}, nil
}

// startCountries starts the home registry with the given number of nodes, and the foreign registry with one. The first home node
// serves clients at the listen address, and $registry is set to its URL.
func (s *servers) startCountries(ctx context.Context, listen string, nodes int) error {
	free, err := freeAddresses(addressesOfNode * (nodes + 1))
	if err != nil {
		return err
	}
	here := free[addressesOfNode:]
	there := free[:addressesOfNode]
	if _, port, _ := net.SplitHostPort(listen); port == "0" {
		listen = here[1]
	}
	s.sh.vars["registry"] = urlOf(listen)

	if err := s.initCountry(ctx, home, listen, here); err != nil {
		return err
	}
	if err := s.initCountry(ctx, abroad, there[1], there); err != nil {
		return err
	}
	if err := s.foundZone(ctx); err != nil {
		return err
	}

	if err := start(ctx, s.fleet.nodes...); err != nil {
		return err
	}
	return s.awaitZone(ctx) // a node can refer to another country only after loading the root zone
}

// awaitZone waits until all nodes serve the newest version of the root zone.
func (s *servers) awaitZone(ctx context.Context) error {
	newest, err := os.ReadFile(filepath.Join(s.sh.vars["zone"], federation.TimestampFile))
	if err != nil {
		return err
	}

	for url := range strings.SplitSeq(s.sh.expand("$xz,$xy"), ",") {
		_, err := s.browser.awaitText(ctx, url+wire.PathZone+federation.TimestampFile, strings.TrimSpace(string(newest)))
		if err != nil {
			return err
		}
	}
	return nil
}

// addressesOfNode is the number of addresses that a node listens on: for peers, for clients, and the admin socket.
const addressesOfNode = 3

// initCountry writes the config files of a country's nodes, and the country's root zone entry. The first node serves clients at
// the listen address. The URLs of all nodes are stored in a shell variable that is named after the country code.
func (s *servers) initCountry(ctx context.Context, code, listen string, free []string) error {
	found := fmt.Sprintf("cluster init --dir $dir/%s --country %[1]s --log-host %[1]s.localhost %s", code, withoutSocket)
	if code == abroad {
		found += s.policyAbroad
	}

	var urls, operators []string
	for at := range slices.Chunk(free, addressesOfNode) {
		name := fmt.Sprintf("n%d", len(urls)+1)
		if len(urls) > 0 {
			listen = at[1]
		}
		found += fmt.Sprintf(" --node %s=%s,%s", name, at[0], at[1])
		urls = append(urls, urlOf(listen))
		operators = append(operators, at[2])

		n := s.newFollower(code+"-"+name, "--http", listen)
		n.config = s.sh.path(code, name, nodeFile)
		// If the country has several nodes, use the Raft name, so that it can be compared with the leader that Raft reports.
		if len(free) > addressesOfNode {
			n.name = name
		}
		s.fleet.nodes = append(s.fleet.nodes, n)
	}

	if err := s.sh.runAll(ctx, found); err != nil {
		return err
	}
	if err := setAdminAddresses(s.sh.path(code), operators); err != nil {
		return err
	}

	s.sh.vars[code] = strings.Join(urls, ",")
	return s.sh.runAll(ctx, fmt.Sprintf(
		"zone entry --cluster $dir/%s --operator Registry-%[1]s --contact ops@example.org --endpoint %s > $dir/%[1]s.json",
		code, strings.Join(urls, " --endpoint ")))
}

// urlOf returns the URL at which this machine reaches a listener.
func urlOf(listen string) string {
	host, port, _ := net.SplitHostPort(listen)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return "http://" + net.JoinHostPort(host, port)
}

func (s *servers) foundZone(ctx context.Context) error {
	return s.sh.runAll(ctx,
		"zone key --out $dir/anna.pem", "zone key --out $dir/ben.pem", "zone key --out $dir/cleo.pem", "zone key --out $dir/online.pem",
		"zone init --test --member anna=$dir/anna.pem --member ben=$dir/ben.pem --member cleo=$dir/cleo.pem --threshold 2 "+
			"--online-key $dir/online.pem --country $dir/xz.json --country $dir/xy.json "+
			"--decision 1 --reason founders --out $dir/first.json",
		"zone sign --key $dir/anna.pem $dir/first.json",
		"zone sign --key $dir/ben.pem $dir/first.json",
		"zone publish --dir $zone --key $dir/online.pem $dir/first.json")
}

// newProcess prepares a server process that follows the root zone, and has no admin socket.
func (s *servers) newProcess(name string, args ...string) *process {
	return s.newFollower(name, slices.Concat(args, []string{"--admin", "off"})...)
}

// newFollower prepares a server process that follows the root zone.
func (s *servers) newFollower(name string, args ...string) *process {
	return &process{name: name, ready: s.sh.path(name + ".ready"), log: s.sh.path(name + ".log"), env: s.env,
		args: slices.Concat(args, []string{"--zone", s.sh.vars["zone"], "--zone-root", s.sh.vars["root"]})}
}

// The method register creates and accredits an organisation. The value of "id" names the shell variable that receives the
// organisation's DID. The method returns once the registry can prove the accreditation.
func (s *servers) register(ctx context.Context, id, name, country, flags string) (err error) {
	at := " --registry $" + country + patiently
	if err := s.sh.runAll(ctx, "key new --out $dir/"+id+".pem", "key new --out $dir/"+id+"-sign.pem"); err != nil {
		return err
	}

	s.sh.vars["name"] = name
	create := fmt.Sprintf("org create --rotation $dir/%s.pem --sign-key $dir/%[1]s-sign.pem --name $name ", id)
	s.sh.vars[id], err = s.sh.run(ctx, create+flags+at)
	if err != nil {
		return err
	}
	if strings.Contains(flags, "--domain") {
		return s.accredit(ctx, withoutDomainCheck, s.sh.vars[id], country)
	}
	return s.accredit(ctx, "org accredit --yes", s.sh.vars[id], country)
}

// withoutDomainCheck is the command that accredits an organisation whose website is not running yet. The usual "org accredit"
// would fail, because it checks the domain.
const withoutDomainCheck = "org status --status active"

// accredit runs the given accreditation command as the operator, and waits until the registry can prove the accreditation.
func (s *servers) accredit(ctx context.Context, command, id, country string) error {
	at := " --registry $" + country + patiently
	return s.sh.runAll(ctx,
		fmt.Sprintf("%s --accreditation-key $dir/%s/%s %s", command, country, node.AccreditationKeyFile, id)+at,
		"prove "+id+at)
}

// startVaults registers two providers and starts their gates. It sets $vault, $vault2, $vault_pid and $vault2_pid.
func (s *servers) startVaults(ctx context.Context) error {
	free, err := freeAddresses(2)
	if err != nil {
		return err
	}

	for i, v := range []struct{ id, name string }{{"vault", "Vault One"}, {"vault2", "Vault Two"}} {
		s.sh.vars[v.id+"_url"] = "http://" + localhost(free[i]) + "/"
		if err := s.register(ctx, v.id, v.name, abroad, "--role provider --endpoint $"+v.id+"_url"); err != nil {
			return err
		}
		s.fleet.others = append(s.fleet.others, s.newProcess(v.id, "gate", "--provider", s.sh.vars[v.id], "--http", free[i],
			"--sign-key", "sign-1="+s.sh.path(v.id+"-sign.pem"), "--data", s.sh.path(v.id), "--ready-file", s.sh.path(v.id+".ready"),
			"--refresh", "1s", "--min-free", minFree, "--price", "free"))
	}
	if err := start(ctx, s.fleet.others...); err != nil {
		return err
	}

	for _, gate := range s.fleet.others {
		s.sh.vars[gate.name+"_pid"] = strconv.Itoa(gate.cmd.Process.Pid)
	}
	return nil
}

// The function localhost replaces "127.0.0.1" with "localhost", the only form of a loopback address that a record may contain.
func localhost(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

// startShop registers the shop and serves its site in this process, until stop is called. It sets $shop and $site,
// and chooses the addresses $wallet and $explorer.
func (s *servers) startShop(ctx context.Context) (stop func(), err error) {
	free, err := freeAddresses(2)
	if err != nil {
		return nil, err
	}
	s.sh.vars["wallet"] = free[0]
	s.sh.vars["explorer"] = free[1]

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	site, closeShop, err := s.openShop(ctx, localhost(listener.Addr().String()))
	if err != nil {
		listener.Close()
		return nil, err
	}

	s.sh.vars["site"] = site.URL
	id := s.sh.vars["shop"]
	mux := http.NewServeMux()
	mux.Handle("/", site.Handler())
	mux.HandleFunc("GET /.well-known/dcann-organisation", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, id) })
	stopServer := serveOn(listener, mux)
	return func() {
		stopServer()
		closeShop()
	}, nil
}

// serveOn serves h on listener in this process, until stop is called.
func serveOn(listener net.Listener, h http.Handler) (stop func()) {
	server := &http.Server{Handler: http.TimeoutHandler(h, patience, ""), ReadHeaderTimeout: patience}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = server.Serve(listener)
	}()
	return func() {
		_ = server.Close()
		<-ended
	}
}

func (s *servers) openShop(ctx context.Context, domain string) (_ *shop.Shop, closeShop func(), _ error) {
	// The second signing key is for the user's own code, because many JWT libraries cannot sign with Ed25519.
	if err := s.sh.runAll(ctx, "key new --alg ES256 --out $dir/shop-p256.pem"); err != nil {
		return nil, nil, err
	}

	flags := fmt.Sprintf("--role recipient --domain %s --use %s:%s", domain, shop.Purpose, shop.Class)
	flags += " --sign-key $dir/shop-p256.pem"
	flags += " --use " + shop.NumberPurpose + ":" + shop.NumberClass
	if err := s.register(ctx, "shop", shop.Name, home, flags); err != nil {
		return nil, nil, err
	}

	key, err := wallet.ReadKey(s.sh.path("shop-sign.pem"))
	if err != nil {
		return nil, nil, err
	}
	root, err := os.ReadFile(s.sh.vars["root"])
	if err != nil {
		return nil, nil, err
	}
	zone, err := federation.NewFollower(federation.Config{
		Root: root, Sources: []string{s.sh.vars["zone"]}, Dir: federation.Dir(s.sh.path("shop-zone")), Now: time.Now})
	if err != nil {
		return nil, nil, err
	}
	if err := zone.Refresh(ctx); err != nil {
		zone.Close()
		return nil, nil, err
	}

	r := resolver.New(zone, resolver.Options{})
	c := company.New(grant.Signer{ID: registry.ID(s.sh.vars["shop"]), KeyID: "sign-1", Key: key}, r, company.Options{})
	return &shop.Shop{URL: "http://" + domain, Wallet: s.walletURL(), Company: c, Resolver: r, Show: showPage}, func() {
		c.Close()
		r.Close()
		zone.Close()
	}, nil
}

// walletURL returns the URL of the demo's wallet. The host is plain "localhost", which every browser resolves. That host also
// keeps the demo's passkeys separate from those of a real wallet.
func (s *servers) walletURL() string { return "http://" + localhost(s.sh.vars["wallet"]) + "/" }

// startSites starts the named sites, unless they are already running: "wallet" is the wallet's host, and "explorer" is a
// resolver.
func (s *servers) startSites(ctx context.Context, names ...string) error {
	commands := map[string][]string{
		"wallet":   {"wallet", "serve", "--offers-refresh", "2s", "--suggest-vault", s.sh.vars["vault"]},
		"explorer": {"resolver", "--follow", "all"},
	}

	for _, name := range names {
		if slices.ContainsFunc(s.fleet.others, func(p *process) bool { return p.name == name }) {
			continue
		}
		args := append(commands[name], "--listen", s.sh.vars[name], "--data", s.sh.path(name), "--refresh", "1s",
			"--min-free", minFree, "--zone", s.sh.vars["zone"], "--zone-root", s.sh.vars["root"])
		p := &process{name: name, log: s.sh.path(name + ".log"), env: s.env, args: args}
		s.fleet.others = append(s.fleet.others, p)
		if err := p.start(); err != nil {
			return err
		}
	}

	for _, name := range names {
		if _, err := s.browser.await(ctx, urlOf(s.sh.vars[name])+wire.PathReady, http.StatusOK); err != nil {
			return fmt.Errorf("the %s failed to start: %w", name, err)
		}
	}
	return nil
}

const attestorName = "Example Telecom"

// startAttestor registers an attestor for all kinds of identity link, and starts it with a fake OpenID Connect login. It sets
// $telecom.
func (s *servers) startAttestor(ctx context.Context) error {
	issuer, err := ServeFakeIdentityProvider(ctx, "localhost:0")
	if err != nil {
		return err
	}

	free, err := freeAddresses(1)
	if err != nil {
		return err
	}
	if err := s.register(ctx, "telecom", attestorName, home, "--role attestor --domain "+localhost(free[0])); err != nil {
		return err
	}

	p := s.newProcess("telecom", "attestor", "--attestor", s.sh.vars["telecom"], "--http", free[0],
		"--data", s.sh.path("telecom"), "--sign-key", s.sh.path("telecom-sign.pem"), "--ready-file", s.sh.path("telecom.ready"),
		"--kind", "mobile,passport,broadband,bank", "--wallet-url", s.walletURL(),
		"--oidc-issuer", issuer, "--oidc-client-id", "attestor")
	s.fleet.others = append(s.fleet.others, p)
	return start(ctx, p)
}

package program

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/listretry"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// Network creates the clients and transports of one run. It is configured by --registry, --ca, --insecure and --proxy-all. The
// clients and transports share their connections, which stay open until Close.
type Network struct {
	session *Session
	tls     *pemfile.WatchedFile[*tls.Config] // the cached result of TLSConfig; nil until TLSConfig is first called
	refused atomic.Bool

	mu      sync.Mutex
	shared  *sharedTransports        // nil before first use
	windows *listretry.OutageTracker // nil before first use

	life       context.Context // the context for goroutines that Network.Go starts
	end        context.CancelFunc
	background sync.WaitGroup
}

// Go runs the given function in the background, with a context that Close cancels.
func (n *Network) Go(work func(context.Context)) {
	n.background.Go(func() { work(n.life) })
}

// Close cancels the work that Network.Go has started, waits for it to end, and closes idle connections.
func (n *Network) Close() {
	n.end()
	n.background.Wait()

	n.mu.Lock()
	defer n.mu.Unlock()
	if n.shared != nil {
		outbound.CloseIdleConnections(n.shared.unguarded)
		outbound.CloseIdleConnections(n.shared.guarded)
	}
}

// descriptionAge is how long a command caches the registry's self-description. Most steps of a write need that description.
const descriptionAge = 10 * time.Second

// RegistryClient returns a new client for --registry.
func (n *Network) RegistryClient() (*client.Client, error) { return n.ClientWithConsistency("") }

// ClientWithConsistency returns a new client for --registry that reads with the given consistency. An empty value selects the
// registry's default.
func (n *Network) ClientWithConsistency(consistency wire.Consistency) (*client.Client, error) {
	return n.ClientWithOptions(client.Options{Timeout: n.session.Timeout, Retry: n.session.Retry, Consistency: consistency,
		DescriptionAge: descriptionAge})
}

// ClientWithOptions returns a new client for --registry with the options o, to which it adds the transport and the user agent.
func (n *Network) ClientWithOptions(o client.Options) (*client.Client, error) {
	return n.ClientForURL(n.session.Registry, "--registry", o)
}

// ClientForURL is like ClientWithOptions, but connects to baseURL. flagName names the flag that supplied the URL. The client
// follows referrals to other countries. A referral must lead to a public https address, unless the referring registry is on this
// machine.
func (n *Network) ClientForURL(baseURL, flagName string, o client.Options) (*client.Client, error) {
	t, err := n.Transport()
	if err != nil {
		return nil, err
	}

	o.Transport = t
	o.UserAgent = "dcann/" + n.session.Version
	o.Abroad = t
	if slices.ContainsFunc(strings.Split(baseURL, ","), isRemote) {
		if o.Abroad, err = n.PublicOnlyTransport(); err != nil {
			return nil, err
		}
	}

	c, err := client.New(baseURL, o)
	if err != nil {
		return nil, errtag.Usage(fmt.Errorf("%s: %w", flagName, err))
	}
	return c, nil
}

func isRemote(base string) bool {
	u, err := url.Parse(base)
	return err != nil || u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}

// FetchRegistryInfo fetches the registry's self-description, which includes its country and its policy.
func (n *Network) FetchRegistryInfo(ctx context.Context) (wire.Registry, error) {
	c, err := n.RegistryClient()
	if err != nil {
		return wire.Registry{}, err
	}
	defer c.Close()
	return c.Registry(ctx)
}

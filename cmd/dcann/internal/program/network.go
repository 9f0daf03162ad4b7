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

// Network makes the clients and transports of one run, as --registry, --ca, --insecure and --proxy-all say. They share their
// connections, which stay open until Close.
type Network struct {
	session *Session
	tls     *pemfile.Watched[*tls.Config] // the result of TLS; nil before its first call
	refused atomic.Bool

	mu      sync.Mutex
	shared  *sharedTransports  // nil before the first use
	windows *listretry.Windows // the same

	life       context.Context // of the work that Go starts
	end        context.CancelFunc
	background sync.WaitGroup
}

// Go starts requests that run beside the command, at most until Close.
func (n *Network) Go(work func(context.Context)) {
	n.background.Go(func() { work(n.life) })
}

// Close ends what Go has started, and closes the idle connections.
func (n *Network) Close() {
	n.end()
	n.background.Wait()

	n.mu.Lock()
	defer n.mu.Unlock()
	if n.shared != nil {
		outbound.CloseIdle(n.shared.unguarded)
		outbound.CloseIdle(n.shared.guarded)
	}
}

// descriptionAge is how long a command uses the registry's description of itself. Most steps of a write need it.
const descriptionAge = 10 * time.Second

// Client makes a client of the registry that --registry names.
func (n *Network) Client() (*client.Client, error) { return n.ClientThatReads("") }

// ClientThatReads makes a client whose reads have this consistency. An empty one means the registry's
// default.
func (n *Network) ClientThatReads(how wire.Consistency) (*client.Client, error) {
	return n.ClientWith(client.Options{Timeout: n.session.Timeout, Retry: n.session.Retry, Consistency: how,
		DescriptionAge: descriptionAge})
}

// ClientWith makes a client with these options. It adds the transport and the user agent.
func (n *Network) ClientWith(o client.Options) (*client.Client, error) {
	return n.ClientAt(n.session.Registry, "--registry", o)
}

// ClientAt is ClientWith for the URL in another flag. The client follows a registry to other countries. Only
// a registry on this machine may refer to an address that is not public, or not https.
func (n *Network) ClientAt(base, flag string, o client.Options) (*client.Client, error) {
	t, err := n.Transport()
	if err != nil {
		return nil, err
	}

	o.Transport = t
	o.UserAgent = "dcann/" + n.session.Version
	o.Abroad = t
	if slices.ContainsFunc(strings.Split(base, ","), isRemote) {
		if o.Abroad, err = n.GuardedTransport(); err != nil {
			return nil, err
		}
	}

	c, err := client.New(base, o)
	if err != nil {
		return nil, errtag.Usage(fmt.Errorf("%s: %w", flag, err))
	}
	return c, nil
}

func isRemote(base string) bool {
	u, err := url.Parse(base)
	return err != nil || u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}

// Describe fetches the registry's description of itself: its country, its policy, and what else is in force.
func (n *Network) Describe(ctx context.Context) (wire.Registry, error) {
	c, err := n.Client()
	if err != nil {
		return wire.Registry{}, err
	}
	defer c.Close()
	return c.Registry(ctx)
}

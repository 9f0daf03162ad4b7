package client

import (
	"cmp"
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/listretry"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry/wire"
)

// Options are the settings of a Client. The zero value of each field means its default.
type Options struct {
	// Transport makes the requests. Default: what NewTransport returns. If no public authority has signed the
	// registry's certificate, set RootCAs in its TLSClientConfig. Only the default moves on to another
	// address of a DNS name after a 503: with a transport of your own, list the nodes.
	Transport http.RoundTripper

	// Abroad makes the requests to other countries that a registry refers to. With it, Record, Resolve and
	// ResolveDID follow status 421 and passports that have moved. A node chooses these addresses, so take a
	// guarded transport, such as that of package federation/fetch. Default: nothing is followed.
	Abroad http.RoundTripper

	// Timeout is how long one request may take until its answer is read. For a stream it is how long the
	// stream may be silent; a live one may be silent for at least two heartbeats. Default 30 s.
	Timeout time.Duration

	// Retry is how long a call is repeated if the registry is unavailable or a quota is used up. The pauses
	// between tries grow, and are at least as long as Retry-After says. Repeating is safe: operations and
	// statements are idempotent. Default 0: no node is asked twice, except while another one is silent. If all
	// fail, the error is that of the last node that answered.
	Retry time.Duration

	// Consistency is the consistency of reads. Default: the registry's default, bounded.
	Consistency wire.Consistency

	// Long is called when the pages of a bundle have grown beyond proof.MaxBundle, and done when all are
	// fetched. With it, a caller bounds the memory of many fetches. Its error ends the fetch. It may be nil.
	Long func(context.Context) (done func(), err error)

	// DescriptionAge is how long the registry's description of itself is used again, by Registry and by the calls that need it.
	// Callers must then not modify it. Default 0: each call fetches it.
	DescriptionAge time.Duration

	// UserAgent is sent with every request. Default "dcann".
	UserAgent string
}

// DefaultTimeout is the default of Options.Timeout.
const DefaultTimeout = 30 * time.Second

// Limits on how much of an answer is read, in bytes. Except for a problem, a longer answer is an error of
// kind Unverifiable.
const (
	maxAnswer  = 1 << 20  // one record, one result
	maxPage    = 40 << 20 // a page of history or organisations, wire.MaxPage operations at most
	maxLine    = 1 << 20  // one line of a stream
	maxProblem = 64 << 10
)

// Client is a client of one registry.
type Client struct {
	baseURLs baseURLs
	http     *http.Client
	options  Options
	clock    skew.Clock
	hops     int // how many registries have referred to the next one

	description description
	outages     *listretry.Windows // of the countries behind a resolver: see Resolve

	// index is the highest Dcann-Index of this client's own writes. Its reads wait for it. nil: no writes.
	index atomic.Pointer[wire.Cursor]
}

// New makes a client of the registry at baseURL, an http or https URL with a host and perhaps a path. It
// opens no connection. The error's kind is Invalid.
//
// baseURL may name several nodes of one registry, separated by commas. If a node cannot be reached, or says
// that it cannot answer now, the client asks the next node at once. If a node is silent for 2 s, the client asks
// the next one too, and takes the first answer. Later calls begin with the node that answered.
//
// Reads see what this client wrote, whichever node answers. If the registry was restored from a backup
// without these writes, the next read fails with an error of kind Conflict, once.
func New(baseURL string, o Options) (*Client, error) {
	urls, err := parseBases(baseURL)
	if err != nil {
		return nil, err
	}

	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	o.UserAgent = cmp.Or(o.UserAgent, "dcann")
	if o.Transport == nil {
		o.Transport = outbound.Failover(NewTransport())
	}

	return &Client{
		baseURLs:    baseURLs{urls: urls},
		options:     o,
		outages:     listretry.New(o.Retry),
		description: description{lock: make(chan struct{}, 1)},
		http: &http.Client{
			Transport: o.Transport,
			// A registry redirects none of these requests. What is signed for one host must not go to
			// another.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// NewTransport returns a transport with the proxy and the TLS settings of http.DefaultTransport. It keeps up to 128
// idle connections to a registry, and drops a connection that has gone silent.
func NewTransport() *http.Transport {
	t := outbound.New(nil)
	if standard, ok := http.DefaultTransport.(*http.Transport); ok {
		standard = standard.Clone()
		t.Proxy = standard.Proxy
		t.TLSClientConfig = standard.TLSClientConfig
	}
	return t
}

// Base is the URL to which paths are appended. With several nodes, it is the URL of the node that the next
// call asks first.
func (c *Client) Base() string { return c.baseURLs.current() }

// Now returns the registry's time, as the header Date of its latest response has stated it. known is false before the first
// response. Date is not signed, so never judge the age of a proof by this time.
func (c *Client) Now() (now time.Time, known bool) { return c.clock.Now() }

// Close closes the idle connections.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
	if c.options.Abroad != nil {
		(&http.Client{Transport: c.options.Abroad}).CloseIdleConnections()
	}
}

// wrote returns the index from which a write is visible, and makes later reads of this client wait for it. It
// returns the zero Cursor if the registry did not state an index.
func (c *Client) wrote(h http.Header) wire.Cursor {
	index := indexOf(h)
	if index == (wire.Cursor{}) {
		return index
	}

	for {
		seen := c.index.Load()
		if seen != nil && !seen.Before(index) {
			return index
		}
		if c.index.CompareAndSwap(seen, &index) {
			return index
		}
	}
}

// indexOf returns the Dcann-Index of an answer, or the zero Cursor if it has none.
func indexOf(h http.Header) wire.Cursor {
	index, err := wire.ParseCursor(h.Get(wire.HeaderIndex))
	if err != nil {
		return wire.Cursor{}
	}
	return index
}

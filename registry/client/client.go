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
	// Transport makes the requests. Default: the result of NewTransport. If the registry's certificate is not from a public CA,
	// set RootCAs in the transport's TLSClientConfig. After a 503, the default transport tries the other addresses of the same
	// DNS name. Your own transport will not do that, so list each node in the base URL.
	Transport http.RoundTripper

	// Abroad is the transport for following a registry's referrals to other countries. If it is set, Record, Resolve and
	// ResolveDID follow 421 responses and passports that have moved. The node chooses the URLs, so use a transport that restricts
	// destinations, such as that of package federation/fetch. Default: referrals are not followed.
	Abroad http.RoundTripper

	// Timeout limits one request, including reading its response. For a stream it is an idle timeout. A live stream's idle
	// timeout is at least two heartbeat intervals. Default 30 s.
	Timeout time.Duration

	// Retry is how long a call is retried while the registry is unavailable or a quota is exhausted. The backoff grows, and
	// respects Retry-After. Retrying is safe: operations and statements are idempotent. Default 0: each node is tried once, and
	// is tried again only while another node is stalled. If all nodes fail, the call returns the error of the last node that
	// responded.
	Retry time.Duration

	// Consistency is the read consistency level. Default: the registry's default, bounded.
	Consistency wire.Consistency

	// Long, if not nil, is called during the fetch of a large bundle, once its pages exceed proof.MaxBundle bytes in total. The
	// client calls the returned "done" function when the fetch ends. A caller can use Long and "done" to limit the memory of
	// concurrent fetches. An error from Long aborts the fetch.
	Long func(context.Context) (done func(), err error)

	// DescriptionAge is how long the client caches the registry's description. Client.Registry and other calls that need the
	// description use this cache. Callers must not modify a cached description. Default 0: each call fetches it.
	DescriptionAge time.Duration

	// UserAgent is sent with every request. Default "dcann".
	UserAgent string
}

// DefaultTimeout is the default of Options.Timeout.
const DefaultTimeout = 30 * time.Second

// Response size limits, in bytes. A longer response is an error of kind Unverifiable. A longer problem document is truncated
// instead.
const (
	maxAnswer  = 1 << 20  // one record, one result
	maxPage    = 40 << 20 // a page of history or of organisations, with at most wire.MaxPage operations
	maxLine    = 1 << 20  // one line of a stream
	maxProblem = 64 << 10
)

// Client is a client of one registry.
type Client struct {
	baseURLs baseURLs
	http     *http.Client
	options  Options
	clock    skew.ServerClock
	hops     int // number of referrals that were followed to reach this registry

	description description
	// The field outages tracks the countries that a resolver cannot reach, and limits how long Resolve retries each of them.
	outages *listretry.OutageTracker

	// The field index holds the highest Dcann-Index of this client's own writes, or nil if there are none. The client sends it as
	// min_index with each read.
	index atomic.Pointer[wire.Cursor]
}

// New returns a client for the registry at baseURL, an http or https URL with a host and an optional path. It opens no
// connection. The error's kind is Invalid.
//
// baseURL may list several nodes of one registry, separated by commas. If a node is unreachable, or responds that it is
// unavailable, the client tries the next node at once. If a node stalls for 2 s, the client also sends the request to the next
// node, and uses the first response. Later calls start with the node that responded.
//
// Reads see this client's writes, whichever node responds. If the registry was restored from a backup without these writes, the
// next read fails once, with an error of kind Conflict.
func New(baseURL string, o Options) (*Client, error) {
	urls, err := parseBases(baseURL)
	if err != nil {
		return nil, err
	}

	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	o.UserAgent = cmp.Or(o.UserAgent, "dcann")
	if o.Transport == nil {
		o.Transport = outbound.WrapWithFailover(NewTransport())
	}

	return &Client{
		baseURLs:    baseURLs{urls: urls},
		options:     o,
		outages:     listretry.New(o.Retry),
		description: description{lock: make(chan struct{}, 1)},
		http: &http.Client{
			Transport: o.Transport,
			// A registry never redirects these requests, and a request that is signed for one host must not go to another.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// NewTransport returns a transport with the proxy and TLS settings of http.DefaultTransport. It keeps up to 128 idle connections
// to a registry, and drops a connection that has stalled.
func NewTransport() *http.Transport {
	t := outbound.NewTransport(nil)
	if standard, ok := http.DefaultTransport.(*http.Transport); ok {
		standard = standard.Clone()
		t.Proxy = standard.Proxy
		t.TLSClientConfig = standard.TLSClientConfig
	}
	return t
}

// Base returns the registry's base URL. With several nodes, it is the URL of the node that the next call tries first.
func (c *Client) Base() string { return c.baseURLs.current() }

// Now returns the registry's time, based on the Date header of its latest response. It returns false before the first response.
// The header is not signed, so never use this time to check the age of a proof.
func (c *Client) Now() (now time.Time, known bool) { return c.clock.Now() }

// Close closes the idle connections.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
	if c.options.Abroad != nil {
		(&http.Client{Transport: c.options.Abroad}).CloseIdleConnections()
	}
}

// recordWrite returns the index at which a write became visible, and makes this client's later reads wait for that index. It
// returns the zero Cursor if the response has no index.
func (c *Client) recordWrite(h http.Header) wire.Cursor {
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

func indexOf(h http.Header) wire.Cursor {
	index, err := wire.ParseCursor(h.Get(wire.HeaderIndex))
	if err != nil {
		return wire.Cursor{}
	}
	return index
}

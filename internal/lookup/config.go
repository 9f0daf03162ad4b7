package lookup

import (
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Settings are a node's API settings. A resolver shares the settings that limit requests. The field comments become the
// configuration reference: see "A new setting" in ARCHITECTURE.md.
type Settings struct {
	// Contact is where organisations apply for accreditation, such as an e-mail address or a URL. The node publishes it at / and
	// /.well-known/dcann-registry, and dcann org create prints it. Give all nodes the same. Default: none.
	Contact string `help:"public e-mail address or URL for accreditation applications"`

	// RequestsPerSecond and CreationsPerHour limit the requests and the new records of one network address.
	// Each node counts separately. An IPv6 /64 counts as one address, and a /48 gets 8 times the limit.
	// Default 1000 and 100; 0 means the default. For no limit, write never, or a negative value.
	RequestsPerSecond int `default:"1000" never:"-1" setting:"shared" help:"rate limit per client address, or never to disable"`
	CreationsPerHour  int `default:"100" never:"-1" setting:"shared" help:"new records per client address per hour, or never to disable"`

	// CreationsByNetwork raises or lowers the limit on new records for some networks, as a list of NETWORK=NUMBER.
	// All addresses of a network share that number per hour, in place of CreationsPerHour. The longest matching prefix counts.
	// For no limit, write never, or a negative number. 0 is refused. Default: none.
	CreationsByNetwork []NetworkCreationLimit `setting:"commas,shared" arg:"NET=N" help:"NET=N: limit a whole network to N new records per hour; can be repeated"`

	// Withhold takes organisations out of searches and the explorer, as a list of DID=REFERENCE. The reference names
	// the court's order, and is published. An entry counts only while its organisation is suspended or revoked.
	// Give all nodes the same list. Default: none.
	Withhold []wire.Withholding `setting:"commas,shared" arg:"DID=REFERENCE" help:"DID=REFERENCE: hide a suspended or revoked organisation from searches, citing this order; can be repeated"`

	// LimitLoopback applies the rate limits also to programs on this machine, which are exempt by default.
	// Requests from web pages or through a local proxy are always limited.
	LimitLoopback bool `setting:"shared" help:"apply the rate limits to loopback clients too"`

	// TrustedProxies lists the networks whose X-Forwarded-For header is trusted. Default: none. All clients of any
	// other proxy share the limits of one address. For a proxy on this machine, give 127.0.0.1/32.
	TrustedProxies []netip.Prefix `setting:"shared"` // no help tag: all servers share one flag
}

// Config is the configuration of a Server. The zero value of each field means its default.
type Config struct {
	Settings

	// Checks returns the server's checks, for /readyz and the home page. Default: none.
	Checks func() readiness.CheckList

	// Role returns the server's role, for /readyz. It may be nil.
	Role func() string

	// Endpoints returns the base URLs of another country's registry, for 421 responses. It may be nil.
	Endpoints func(registry.Country) []string

	// Version is the version of the software, for /.well-known/dcann-registry.
	Version string `default:"dev"`

	// CacheBytes limits the memory for cached responses. The default is 128 MiB, and a negative value disables the cache.
	CacheBytes int64

	// Clock is the server's source of time. Default: the machine's clock.
	Clock interface{ Now() time.Time }

	// MaxStreams limits the number of concurrent event streams. Default wire.MaxStreams.
	MaxStreams int

	// MemoryBytes is how much memory the requests in flight may hold. Default 192 MiB.
	MemoryBytes int64

	// WriteTimeout is how long a client may take to read each 64 KiB of a long response. Default wire.WriteTimeout.
	WriteTimeout time.Duration

	// BodySilence is how long a client may stall while sending a request body. BodyTimeout is how long the whole body may take.
	// Default wire.BodySilence and wire.BodyTimeout.
	BodySilence, BodyTimeout time.Duration

	// Metrics is the registry for this server's metrics. /metrics serves it. Default: a new one.
	Metrics *prometheus.Registry
}

// DefaultCacheBytes is the default of Config.CacheBytes.
const DefaultCacheBytes = 128 << 20

type machineClock struct{}

func (machineClock) Now() time.Time { return time.Now() }

func (c Config) withDefaults() Config {
	c = settingtag.WithDefaults(c)
	if c.Checks == nil {
		c.Checks = func() readiness.CheckList { return nil }
	}
	if c.Clock == nil {
		c.Clock = machineClock{}
	}
	if c.Metrics == nil {
		c.Metrics = prometheus.NewRegistry()
	}

	ApplyDefault(&c.CacheBytes, DefaultCacheBytes)
	ApplyDefault(&c.MaxStreams, wire.MaxStreams)
	ApplyDefault(&c.MemoryBytes, DefaultMemoryBytes)
	ApplyDefault(&c.WriteTimeout, wire.WriteTimeout)
	ApplyDefault(&c.BodySilence, wire.BodySilence)
	ApplyDefault(&c.BodyTimeout, wire.BodyTimeout)
	return c
}

// ApplyDefault replaces a *setting of 0 with defaultValue, and a negative one with 0. Afterwards, 0 means no limit, or no cache.
func ApplyDefault[T int | int64 | time.Duration](setting *T, defaultValue T) {
	if *setting == 0 {
		*setting = defaultValue
	}
	*setting = max(*setting, 0)
}

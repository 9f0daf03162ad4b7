package wire

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// The limits of the HTTP interface. They are part of the contract, and are published in
// the OpenAPI file or at PathRegistry. A server checks a body's size before parsing it.
const (
	MaxHeaderBytes  = 16 << 10                     // request line and headers together
	MaxOperation    = registry.MaxOperation        // body of one operation
	MaxStatement    = registry.MaxStatement        // body of one status or acceptance
	MaxAttached     = proof.MaxAttached            // body of a statement with a bundle
	MaxDisclosures  = 256 << 10                    // body of a request for a bundle
	MaxOptions      = 4 << 10                      // body of DID Resolution by POST
	MaxResolve      = 10_000                       // identifiers in one batch
	MaxResolveBytes = 1 << 20                      // body of one batch of identifiers
	MaxBundles      = 64                           // identifiers in one request for bundles
	MaxBundlesBytes = 16 << 10                     // body of one request for bundles
	MaxBatch        = 10_000                       // operations in one batch
	MaxBatchBytes   = 64 << 20                     // body of one batch of operations
	MaxBatchLine    = registry.MaxOperation + 1024 // one line of a batch: an operation as a JSON string
	MaxDIDURL       = 2 << 10                      // a DID URL with its options, as sent
	MaxPage         = 1000                         // entries of a page
	MaxPageBytes    = 1 << 20                      // a page ends soon after it reaches this size
	DefaultPage     = 100

	// MaxWait limits each wait during a request: for min_index, for a confirmation of leadership, for a
	// write's outcome, for a published seal, and in a queue.
	MaxWait = 10 * time.Second
	// MaxStaleness is the maximum age of the data that a bounded read returns.
	MaxStaleness = registry.MaxStaleness
	// Heartbeat is the longest interval between two writes on an event stream.
	Heartbeat = 15 * time.Second
)

// The timeouts for clients. When one is exceeded, the node ends the request or closes the connection.
const (
	HeaderTimeout = 10 * time.Second // for the headers of a request
	BodySilence   = 10 * time.Second // how long the sender of a body may stall
	// BodyRate is the minimum speed of a body, in bytes per second. A slower sender times out once it falls BodySilence behind.
	BodyRate      = 2 << 10
	BodyTimeout   = 5 * time.Minute          // for a whole body
	WriteTimeout  = 30 * time.Second         // for the client to read the next 64 KiB of a response
	AnswerTimeout = 2*MaxWait + WriteTimeout // from a request to the end of a response of at most 64 KiB
	IdleTimeout   = 2 * time.Minute          // between two requests
	StreamLife    = time.Hour                // the lifetime of an event stream; the client then reconnects
)

// The concurrency limits. A client address that has reached its limit gets an error of kind Quota. If the node itself is short of
// capacity, the kind is Unavailable. That can happen even to an address with no request in progress. Both errors say when to
// retry.
const (
	MaxStreams            = 1000 // event streams on one node
	MaxStreamsPerAddress  = 32
	MaxBatchesPerAddress  = 2  // batches of operations
	MaxPagesPerAddress    = 32 // history or organisation pages being rendered or queued
	MaxResolvesPerAddress = 8  // batches of identifiers
	RetryBusy             = 2 * time.Second
)

// SiteShares is the limit for a whole IPv6 /48, as a multiple of the per-address limit. Each /64 counts as one address, but a
// single customer may own a whole /48. Without this limit, that customer would count as 65,536 addresses.
const SiteShares = 8

// The extra cost of expensive requests, charged against the limit on requests per second.
const (
	BatchCost   = 1   // each operation in a batch counts as this many requests
	ResolveCost = 100 // this many identifiers in a batch count as one request, rounded down
	ScanCost    = 10  // this many scanned operations or organisations count as one request, rounded down
)

package wire

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// The limits of the HTTP interface (DESIGN 12). They are part of the contract. The OpenAPI file or
// PathRegistry tells them. A server checks the size of a body before it parses it.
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
	MaxBundlesBytes = 16 << 10                     // its body
	MaxBatch        = 10_000                       // operations in one batch
	MaxBatchBytes   = 64 << 20                     // body of one batch of operations
	MaxBatchLine    = registry.MaxOperation + 1024 // one line of it: a JSON string of an operation
	MaxDIDURL       = 2 << 10                      // a DID URL with its options, as sent
	MaxPage         = 1000                         // entries of a page
	MaxPageBytes    = 1 << 20                      // a page ends soon after it reaches this size
	DefaultPage     = 100

	// MaxWait is the longest time that a request waits for each of these: min_index, a confirmation of
	// leadership, the outcome of a write, a published seal, its turn.
	MaxWait = 10 * time.Second
	// MaxStaleness is how old the data of a bounded read may be (DESIGN 9).
	MaxStaleness = registry.MaxStaleness
	// Heartbeat is the longest time between two writes on a stream of events.
	Heartbeat = 15 * time.Second
)

// How long a client may take. If it takes longer, the node ends the request or closes the connection.
const (
	HeaderTimeout = 10 * time.Second         // for the headers of a request
	BodySilence   = 10 * time.Second         // for which the sender of a body may be silent
	BodyRate      = 2 << 10                  // bytes a second: a slower body uses up BodySilence
	BodyTimeout   = 5 * time.Minute          // for a whole body
	WriteTimeout  = 30 * time.Second         // to read the next 64 KiB of an answer
	AnswerTimeout = 2*MaxWait + WriteTimeout // from a request to the end of an answer of at most 64 KiB
	IdleTimeout   = 2 * time.Minute          // between two requests
	StreamLife    = time.Hour                // of a stream of events; its reader then connects again
)

// How much is answered at a time. An address that has taken its share gets the error kind Quota. If too
// little is left for an address that has nothing yet, the kind is Unavailable. Both errors say when to ask
// again.
const (
	MaxStreams            = 1000 // streams of events on one node
	MaxStreamsPerAddress  = 32
	MaxBatchesPerAddress  = 2  // batches of operations
	MaxPagesPerAddress    = 32 // pages of histories or organisations being rendered, or waiting for that
	MaxResolvesPerAddress = 8  // batches of identifiers
	RetryBusy             = 2 * time.Second
)

// SiteShares says how many times the share of one address an IPv6 /48 gets. An IPv6 address counts as its
// /64, and one customer may have a whole /48, which is 65,536 of them.
const SiteShares = 8

// What an expensive request costs in addition to itself, in requests of the limit on requests per second.
const (
	BatchCost   = 1   // requests for each operation of a batch
	ResolveCost = 100 // one request for this many identifiers of a batch, rounded down
	ScanCost    = 10  // one request for this many operations or organisations examined, rounded down
)

package wire

import (
	"net/url"
	"strconv"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// The paths of the public API, except the paths for writes, which are in Submissions.
const (
	PathIdentifiers   = "/1.0/identifiers/" // W3C DID Resolution; a DID follows
	PathRecords       = "/v1/records/"      // a DID follows
	SuffixOperations  = "/operations"       // a record's history
	SuffixJWKS        = "/jwks"             // a record's currently valid signing keys, as a JWK Set
	SuffixPrivate     = "/private"          // all of a record's strands; the request is a registry.Ask
	PathSubjects      = "/v1/subjects/"     // 64 hexadecimal digits and SuffixBundle follow
	SuffixBundle      = "/bundle"           // the proof of a record or a subject
	PathZone          = "/zone/"            // the name of a root zone file follows
	PathCheckpoint    = "/checkpoint"
	PathTiles         = "/tile/" // a level and an index follow, as in C2SP tlog-tiles
	PathResolve       = "/v1/resolve"
	PathBundles       = "/v1/bundles"
	PathBatch         = "/v1/operations/batch"
	PathEvents        = "/v1/events"
	PathChangeFeed    = "/v1/changes" // only at a resolver
	PathOrganisations = "/v1/organisations"
	PathRegistry      = "/.well-known/dcann-registry"
	PathLive          = "/livez"
	PathReady         = "/readyz"
	PathMetrics       = "/metrics"
	PathOpenAPI       = "/openapi.yaml"
	PathTerms         = "/ns"        // a page about the terms of Namespace
	PathContext       = "/ns.jsonld" // ContextTerms as a file
)

// SuffixJSON can be appended to PathResolve, PathBundles or PathEvents. The response is then one JSON value
// instead of NDJSON.
const SuffixJSON = ".json"

// The media types that are sent and accepted.
const (
	TypeJSON         = "application/json"
	TypeProblem      = "application/problem+json" // RFC 9457
	TypeNDJSON       = "application/x-ndjson"
	TypeEventStream  = "text/event-stream"
	TypeOperation    = "application/sd-jwt" // RFC 9901
	TypeStatement    = "application/jwt"    // RFC 7519
	TypeTile         = "application/octet-stream"
	TypeCheckpoint   = "text/plain"
	TypeYAML         = "application/yaml"
	TypeResolution   = "application/did-resolution"
	TypeDID          = "application/did"
	TypeDIDJSON      = "application/did+json"
	TypeDIDLD        = "application/did+ld+json"
	TypeDereferenced = "application/did-url-dereferencing"
	TypeJSONLD       = "application/ld+json"
	TypeJWKSet       = "application/jwk-set+json" // RFC 7517
)

// The headers that have a meaning in this contract. Their names are in Go's canonical form, so that they can
// be keys of an http.Header.
const (
	// HeaderIndex is a Cursor with a Raft index. The response reflects every entry up to that index. After a write, the index is
	// at least that of the write. To read its own writes, a client sends the Cursor back as ParamMinIndex to any node of the
	// country. The Cursor's timeline number also applies to the positions and indexes in the body.
	HeaderIndex = "Dcann-Index"
	// HeaderStaleness is the age of a read's response, in whole seconds. The response includes every write
	// that was acknowledged at least that long before the lookup. The age is 0 if the read was linearizable,
	// or if the node is the only voter. It is StalenessUnknown if the node has not heard from a leader since
	// it started.
	HeaderStaleness = "Dcann-Staleness"

	// HeaderStale is "true" if a resolver serves a cached response because a country is unreachable.
	// HeaderStaleness gives its age.
	HeaderStale = "Dcann-Stale"
	// HeaderIncomplete carries DocumentMetadata.Incomplete, even in responses that have no metadata.
	HeaderIncomplete = "Dcann-Incomplete"
	// HeaderSealed is the size of the published log: entries at lower positions can be proved. It is absent
	// while nothing is published.
	HeaderSealed = "Dcann-Sealed"

	// HeaderRequestID is the ID under which a request appears in the node's server log. A client may choose it: 1 to 64
	// characters of [A-Za-z0-9._-].
	HeaderRequestID = "X-Request-Id"
	// HeaderLastEventID is the Cursor after which a stream of server-sent events resumes. It overrides ParamAfter.
	HeaderLastEventID = "Last-Event-Id"
)

// StalenessUnknown is the HeaderStaleness of a node that has not heard from a leader since it started.
const StalenessUnknown = "unknown"

// The query parameters.
const (
	ParamConsistency = "consistency" // bounded (default), linearizable or stale
	ParamMinIndex    = "min_index"   // a Cursor: wait until this node has applied that index
	// ParamAfter says where to resume. Its value is a Cursor for events, a seq for a history, the "next" value for organisations,
	// and Changes.Cursor for a resolver's changes.
	ParamAfter      = "after"
	ParamLimit      = "limit"
	ParamFollow     = "follow"      // for events: true (default) or false
	ParamWait       = "wait"        // for a resolver's changes: true (default) or false
	ParamSeals      = "seals"       // for events: true or false (default)
	ParamSealed     = "sealed"      // for writes and bundles: if true, wait until the write is published
	ParamFrom       = "from"        // for bundles: proof.Query.From
	ParamPolicyFrom = "policy_from" // for bundles: proof.Query.PolicyFrom
	ParamVersion    = "versionId"   // for bundles: proof.Query.Version
	ParamEpoch      = "epoch"       // for tiles: the timeline number, so that caches do not mix logs across a restore
	ParamPending    = "pending"     // for tiles: if true, include unpublished entries that a seal covers
	ParamHint       = "hint"        // for a resolver: the country that the client expects to host the passport
	ParamAccredited = "accredited"  // for a JWK Set: a role in which the organisation must be active
	ParamRole       = "role"
	ParamName       = "name"
	ParamDomain     = "domain"
	ParamLEI        = "lei"
	ParamOrder      = "order"
	ParamStatus     = "status"
)

// Consistency says how fresh the response to a read must be.
type Consistency string

// The levels of consistency.
const (
	Bounded      Consistency = "bounded"      // the node heard from the leader at most 5 s ago
	Linearizable Consistency = "linearizable" // reflects every write acknowledged before the request
	Stale        Consistency = "stale"        // the node's local state, however old
)

// RecordPath returns the path of the record of id.
func RecordPath(id registry.ID) string { return PathRecords + string(id) }

// HistoryPath returns the path that lists a record's operations. The list begins after the operation whose seq is *afterSeq, or
// with the first operation if that pointer is nil. If maxEntries is 0, the registry uses DefaultPage.
func HistoryPath(id registry.ID, afterSeq *uint64, maxEntries int) string {
	q := url.Values{}
	if afterSeq != nil {
		q.Set(ParamAfter, strconv.FormatUint(*afterSeq, 10))
	}
	if maxEntries > 0 {
		q.Set(ParamLimit, strconv.Itoa(maxEntries))
	}
	return withQuery(RecordPath(id)+SuffixOperations, q)
}

// BundlePath returns the URL path for fetching one page of a record's proof. If waitUntilPublished is true, the node first waits
// until everything that it has applied is published.
func BundlePath(id registry.ID, q proof.Query, waitUntilPublished bool) string {
	v := url.Values{}
	if q.From > 0 {
		v.Set(ParamFrom, strconv.FormatUint(q.From, 10))
	}
	if q.PolicyFrom > 0 {
		v.Set(ParamPolicyFrom, strconv.FormatUint(q.PolicyFrom, 10))
	}
	if q.Version != "" {
		v.Set(ParamVersion, string(q.Version))
	}
	if waitUntilPublished {
		v.Set(ParamSealed, "true")
	}
	return withQuery(RecordPath(id)+SuffixBundle, v)
}

// EventsPath returns the path of the events after a cursor. If maxEvents is 0, there is no limit.
func EventsPath(after Cursor, maxEvents int, keepStreaming bool) string {
	return withQuery(PathEvents, eventsQuery(after, maxEvents, keepStreaming))
}

// SealsPath is like EventsPath, but includes the log's seals.
func SealsPath(after Cursor, maxEvents int, keepStreaming bool) string {
	q := eventsQuery(after, maxEvents, keepStreaming)
	q.Set(ParamSeals, "true")
	return withQuery(PathEvents, q)
}

func eventsQuery(after Cursor, limit int, follow bool) url.Values {
	q := url.Values{}
	if after != (Cursor{}) {
		q.Set(ParamAfter, after.String())
	}
	if limit > 0 {
		q.Set(ParamLimit, strconv.Itoa(limit))
	}
	if !follow {
		q.Set(ParamFollow, "false")
	}
	return q
}

// OrganisationQuery selects the organisations that match all its fields. A zero field matches every
// organisation.
type OrganisationQuery struct {
	Role   registry.Role
	Name   string // a case-insensitive prefix of the name
	Domain string
	LEI    string
	Status registry.OrgStatus
	ByName bool   // sort by name; ignored if Domain or LEI is set
	After  string // OrganisationPage.Next of the previous page
	Limit  int    // 0 means DefaultPage
}

// Path returns the path of the organisations that q selects.
func (q OrganisationQuery) Path() string {
	v := url.Values{}
	for name, value := range map[string]string{
		ParamRole: string(q.Role), ParamName: q.Name, ParamDomain: q.Domain, ParamLEI: q.LEI,
		ParamStatus: string(q.Status), ParamAfter: q.After,
	} {
		if value != "" {
			v.Set(name, value)
		}
	}
	if q.ByName {
		v.Set(ParamOrder, ParamName)
	}
	if q.Limit > 0 {
		v.Set(ParamLimit, strconv.Itoa(q.Limit))
	}
	return withQuery(PathOrganisations, v)
}

func withQuery(path string, q url.Values) string {
	if len(q) == 0 {
		return path
	}
	return path + "?" + q.Encode()
}

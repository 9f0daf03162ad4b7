package wire

import (
	"encoding/json/jsontext"
	"net/http"

	"github.com/dcann/dcann/registry"
)

// The bodies of W3C DID Resolution v1, HTTP(S) binding. They differ from this package's other bodies in two ways: an absent
// document is null, and times are in whole seconds.

// Resolution is the result of resolving a DID. Document is JSON null if there is none.
type Resolution struct {
	Document         jsontext.Value     `json:"didDocument"`
	Metadata         ResolutionMetadata `json:"didResolutionMetadata"`
	DocumentMetadata DocumentMetadata   `json:"didDocumentMetadata"`
}

// ResolutionMetadata describes the resolution: the media type of the document, or why there is none.
type ResolutionMetadata struct {
	ContentType string           `json:"contentType,omitzero"`
	Error       *ResolutionError `json:"error,omitzero"`
}

// DocumentMetadata describes the document. Times are in SecondsLayout.
type DocumentMetadata struct {
	Created       string        `json:"created,omitzero"`
	Updated       string        `json:"updated,omitzero"` // absent before the first update
	Deactivated   bool          `json:"deactivated,omitzero"`
	VersionID     registry.OpID `json:"versionId,omitzero"`
	NextVersionID registry.OpID `json:"nextVersionId,omitzero"`
	NextUpdate    string        `json:"nextUpdate,omitzero"`
	Undone        bool          `json:"undone,omitzero"`  // extension: a recovery undid this version
	FinalAt       string        `json:"finalAt,omitzero"` // extension: the head can be undone until this time
	Proved        *Proof        `json:"proved,omitzero"`  // extension: only a resolver sends this field

	// Incomplete is an extension. It means that a service is missing from the document for lack of a proof from the provider's
	// country. A registry sets it to registry.ProviderForeign. A resolver sets it to ProviderForeign, CountryUnreachable,
	// CountrySuspended or CountryUnverifiable.
	Incomplete registry.Withheld `json:"incomplete,omitzero"`

	// Accreditation is an extension. Only the newest version of an organisation's document has it.
	Accreditation *Accreditation `json:"accreditation,omitzero"`

	// Withheld is an extension that explains why public strands are missing from the document's services. It is nil if none is
	// missing.
	Withheld *WithheldStrands `json:"withheld,omitzero"`
}

// Accreditation is the registry operator's decision about an organisation. Roles are confirmed only if Status is
// registry.OrgActive.
type Accreditation struct {
	Status registry.OrgStatus `json:"status"`
	Epoch  uint64             `json:"epoch"`
	Roles  []registry.Role    `json:"roles"`
}

// WithheldStrands maps the ID of each withheld public strand to the reason why the document omits its service.
type WithheldStrands map[string]registry.Withheld

// Dereferencing is the result of dereferencing a DID URL. Content is JSON null if there is none.
type Dereferencing struct {
	Metadata        ResolutionMetadata `json:"dereferencingMetadata"`
	Content         jsontext.Value     `json:"contentStream"`
	ContentMetadata DocumentMetadata   `json:"contentMetadata"`
}

// ResolutionError is the error in the metadata of a resolution that failed.
type ResolutionError struct {
	Type   string `json:"type"` // ResolutionBase, followed by the code
	Title  string `json:"title"`
	Detail string `json:"detail,omitzero"`
}

// ResolutionOptions is the body of DID Resolution by POST. In a query, NoCache and ExpandRelativeURLs are the
// strings "true" and "false".
type ResolutionOptions struct {
	Accept             string `json:"accept,omitzero"`
	ExpandRelativeURLs *bool  `json:"expandRelativeUrls,omitzero"`
	VersionID          string `json:"versionId,omitzero"`
	VersionTime        string `json:"versionTime,omitzero"`
	NoCache            *bool  `json:"noCache,omitzero"`
}

// ResolutionBase is the prefix of every DID Resolution error type. The code follows it.
const ResolutionBase = "https://www.w3.org/ns/did#"

// ResolutionCode is a DID Resolution error code.
type ResolutionCode string

// The codes that the specification defines.
const (
	InvalidDID                 ResolutionCode = "INVALID_DID"
	InvalidDIDURL              ResolutionCode = "INVALID_DID_URL"
	InvalidOptions             ResolutionCode = "INVALID_OPTIONS"
	DIDNotFound                ResolutionCode = "NOT_FOUND"
	RepresentationNotSupported ResolutionCode = "REPRESENTATION_NOT_SUPPORTED"
	MethodNotSupported         ResolutionCode = "METHOD_NOT_SUPPORTED"
	FeatureNotSupported        ResolutionCode = "FEATURE_NOT_SUPPORTED"
	InvalidDIDDocument         ResolutionCode = "INVALID_DID_DOCUMENT"
	InternalError              ResolutionCode = "INTERNAL_ERROR"
)

var codes = map[ResolutionCode]struct {
	status int
	kind   registry.Kind // the kind that clients report
	title  string
}{
	InvalidDID:                 {http.StatusBadRequest, registry.Invalid, "The DID is invalid"},
	InvalidDIDURL:              {http.StatusBadRequest, registry.Invalid, "The DID URL is invalid"},
	InvalidOptions:             {http.StatusBadRequest, registry.Invalid, "The resolution options are invalid"},
	DIDNotFound:                {http.StatusNotFound, registry.NotFound, "The resource was not found"},
	RepresentationNotSupported: {http.StatusNotAcceptable, registry.Invalid, "The requested media type is not supported"},
	MethodNotSupported:         {http.StatusNotImplemented, registry.Invalid, "The DID method is not supported"},
	FeatureNotSupported:        {http.StatusNotImplemented, registry.Invalid, "The requested feature is not supported"},
	InvalidDIDDocument:         {http.StatusInternalServerError, registry.Internal, "The DID document is invalid"},
	InternalError:              {http.StatusInternalServerError, registry.Internal, "Internal server error"},
}

// Status returns the HTTP status of a code.
func (c ResolutionCode) Status() int {
	if row, ok := codes[c]; ok {
		return row.status
	}
	return http.StatusInternalServerError
}

// Kind returns the error kind that clients report for a code. It is Internal for an unknown code.
func (c ResolutionCode) Kind() registry.Kind {
	if row, ok := codes[c]; ok {
		return row.kind
	}
	return registry.Internal
}

// Error returns the error object of a code.
func (c ResolutionCode) Error(detail string) *ResolutionError {
	return &ResolutionError{Type: ResolutionBase + string(c), Title: codes[c].title, Detail: detail}
}

// Namespace is the IRI prefix of the terms that the registry defines for DID documents. PathTerms explains
// the terms, and PathContext serves their JSON-LD context.
const Namespace = "https://dcann.org/ns#"

// ContextTerms is the JSON-LD context of the terms in Namespace. Every document that has a context includes ContextTerms inline,
// so that a JSON-LD processor need not fetch it.
const ContextTerms = `{` + terms + `}`

const terms = `"` + ServiceVault + `":"` + Namespace + ServiceVault + `",` +
	`"` + ServiceProvider + `":"` + Namespace + ServiceProvider + `",` +
	`"protocol":{"@id":"` + Namespace + `protocol","@type":"@id"}`

// The JSON-LD contexts of a DID document. The media type application/did has the context of DID v1.1. The type
// application/did+ld+json has the contexts of DID v1.0 and Multikey. The type application/did+json has none.
const (
	ContextDID = `[` + v11 + `,` + ContextTerms + `]`
	ContextLD  = `[` + v10 + `,` + ContextTerms + `]`
)

// The JSON-LD contexts of one key or service outside a document. They define serviceEndpoint, because the
// W3C's contexts define it only within a document's service.
const (
	ContextDIDPart = `[` + v11 + `,{` + endpointTerm + terms + `}]`
	ContextLDPart  = `[` + v10 + `,{` + endpointTerm + terms + `}]`
)

const (
	v11 = `"https://www.w3.org/ns/did/v1.1"`
	v10 = `"https://www.w3.org/ns/did/v1","https://w3id.org/security/multikey/v1"`
)

const endpointTerm = `"serviceEndpoint":{"@id":"https://www.w3.org/ns/did#serviceEndpoint","@type":"@id"},`

// The types of services in a DID document (docs/reference/did-method.md).
const (
	ServiceVault    = "DataVault"     // a public strand of a passport
	ServiceProvider = "VaultProvider" // an endpoint of a provider
)

// Document is a DID document of the method dcann. All its ids are absolute.
type Document struct {
	Context            jsontext.Value       `json:"@context,omitzero"` // an array of strings and objects
	ID                 registry.ID          `json:"id"`
	VerificationMethod []VerificationMethod `json:"verificationMethod,omitempty"`
	Authentication     []string             `json:"authentication,omitempty"`
	AssertionMethod    []string             `json:"assertionMethod,omitempty"`
	Service            []Service            `json:"service,omitempty"`
}

// VerificationMethod is a key in a DID document. A retired key is not listed under "authentication" or "assertionMethod". A key
// that its organisation has declared stolen is not in the document at all.
type VerificationMethod struct {
	Context            jsontext.Value `json:"@context,omitzero"` // only outside a document
	ID                 string         `json:"id"`
	Type               string         `json:"type"` // Multikey
	Controller         registry.ID    `json:"controller"`
	PublicKeyMultibase string         `json:"publicKeyMultibase"`
	Revoked            string         `json:"revoked,omitzero"` // when the key was retired, in SecondsLayout
}

// Service is a service in a DID document: either a public strand that is not withheld, or a provider's endpoint.
type Service struct {
	Context  jsontext.Value `json:"@context,omitzero"` // only outside a document
	ID       string         `json:"id"`
	Type     string         `json:"type"`
	Endpoint Endpoints      `json:"serviceEndpoint"`
	Protocol string         `json:"protocol,omitzero"` // only for ServiceProvider
}

package vault

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The routes of a gate, relative to its issuer: the provider's first endpoint.
const (
	PathReserved = "dcann/" // no place lies below it
	PathToken    = "dcann/token"
	PathPlaces   = "dcann/places/" // + the id of a strand
	PathHolder   = "dcann/holder"
	PathGrants   = "dcann/grants" // + "/" + a grant's name
	PathReceipts = "dcann/receipts"
	PathNews     = "dcann/news"
	PathDeleted  = "dcann/deleted" // + "/" + the id of a Deleted

	PathInvitation = "dcann/invitation"
)

// WellKnown is where the metadata of RFC 8414 are: between the issuer's host and its path.
const WellKnown = "/.well-known/oauth-authorization-server"

// AssertionType is the client_assertion_type of RFC 7523.
const AssertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"

// Scope says what a token allows.
type Scope string

// The scopes that are not a grant's.
const (
	ScopeHolder  Scope = "holder"  // a passport's places, data, grants and receipts; for an auth key
	ScopeGrantee Scope = "grantee" // an organisation's receipts and news, and giving a grant up; for a sign key
)

// ScopePrefix begins the scope of a grant. Its name follows.
const ScopePrefix = "grant:"

// ScopeOf returns the scope that allows what a grant says.
func ScopeOf(name grant.Name) Scope { return Scope(ScopePrefix + name) }

// Metadata is a gate's description of itself (RFC 8414).
type Metadata struct {
	Issuer        string      `json:"issuer"`
	TokenEndpoint string      `json:"token_endpoint"`
	GrantTypes    []string    `json:"grant_types_supported"`
	ResponseTypes []string    `json:"response_types_supported"`
	AuthMethods   []string    `json:"token_endpoint_auth_methods_supported"`
	Algorithms    []string    `json:"token_endpoint_auth_signing_alg_values_supported"`
	Scopes        []Scope     `json:"scopes_supported"`
	DetailTypes   []string    `json:"authorization_details_types_supported"`
	Provider      registry.ID `json:"dcann_provider"`
	Features      []Feature   `json:"dcann_features,omitempty"`

	// What the vault offers a new customer. It is the provider's own word.
	Space       int64  `json:"dcann_space,omitzero"` // bytes for a passport; 0 if the gate does not limit them
	Price       string `json:"dcann_price,omitzero"` // "free", or such as "2.50 EUR/month" or "20 EUR/year"
	Terms       string `json:"op_tos_uri,omitzero"`
	Invitations bool   `json:"dcann_invitations"` // a new customer needs one

	MaxFileBytes int64 `json:"dcann_max_file_bytes,omitzero"` // the largest file that it takes
}

// Feature is something that a gate can do. Every gate has FeatureMoves, FeatureShapes and FeatureSubscribe.
type Feature string

// The features of a gate.
const (
	FeatureDigests Feature = "digests" // it knows each file's SHA-256, and refuses an upload that announces another
	FeatureTimes   Feature = "times"   // it keeps the time that the holder gives a file
	FeatureDeleted Feature = "deleted" // it can bring back deleted and overwritten files
	FeatureMoves   Feature = "moves"   // it keeps the state of a move
	FeatureJournal Feature = "journal" // it notices a store that has gone back, and reports Holder.Lost
	FeatureShapes  Feature = "shapes"  // it takes and enforces grants with shapes and since
	FeatureMark    Feature = "mark"    // each of its answers has HeaderGate
	FeatureByName  Feature = "by-name" // a move deletes only the files that the wallet names: see Session.DeleteMoved

	FeatureNews      Feature = "news"      // it answers PathNews
	FeatureRewind    Feature = "rewind"    // on request, its news feed goes back only to the span that a restore has lost
	FeatureNotices   Feature = "notices"   // it posts notices to companies
	FeatureSubscribe Feature = "subscribe" // it takes grants with that action, and counts their changes
)

// Token is the answer of the token endpoint. Grant and Details belong to the scope of a grant.
type Token struct {
	AccessToken string   `json:"access_token"`
	TokenType   string   `json:"token_type"`
	ExpiresIn   int64    `json:"expires_in"` // seconds
	Grant       string   `json:"grant,omitzero"`
	Details     []Detail `json:"authorization_details,omitempty"`
}

// Detail says where a token can be used (RFC 9396).
type Detail struct {
	Type      string         `json:"type"`
	Actions   []grant.Action `json:"actions"`
	Locations []string       `json:"locations"` // URLs of strands; each ends in "/"

	// Classes has the classes of the strand at each location, under a grant with shapes or with several classes.
	// They tell which strand is for which shape or class.
	Classes map[string][]string `json:"dcann_classes,omitempty"`
}

// PlaceRequest is the body of a PUT of a place. Without a disclosure it asks for the place.
type PlaceRequest struct {
	Invitation string `json:"invitation,omitzero"`
	Disclosure string `json:"disclosure,omitzero"`

	// The other members are the steps of a move.
	From    End    `json:"from,omitzero"`    // the place is to get the files of this one
	Room    Room   `json:"room,omitzero"`    // with From
	Path    string `json:"path,omitzero"`    // of the place, with To, Cancel and Arrived
	To      End    `json:"to,omitzero"`      // the place's files go there
	Freeze  bool   `json:"freeze,omitzero"`  // with To: the place takes no more writes
	Cancel  bool   `json:"cancel,omitzero"`  // the place forgets To, and takes writes again
	Arrived bool   `json:"arrived,omitzero"` // the move from the place's From is finished
}

// CopiedFiles lists files of a place. A wallet posts it to ask the gate to delete the files that a move has copied. The response
// has the same type, and lists the files that the gate has deleted.
type CopiedFiles struct {
	Path  string   `json:"path"` // of the place
	Names []string `json:"names"`
}

// MaxCopied is the most names in CopiedFiles. A slow upstream must delete them within one request of the wallet.
const MaxCopied = 20

// Copied is the query parameter "copied" of the DELETE of a place that ends a move.
type Copied string

// How much a move has copied.
const (
	CopiedAll  Copied = "all"  // a gate with FeatureByName refuses with Precondition if the place still lists a file
	CopiedSome Copied = "some" // the holder has agreed to leave the other files behind
)

// End is the place at the other end of a move.
type End struct {
	Provider registry.ID `json:"provider"`
	Path     string      `json:"path"`
}

// Room is the size of what a move brings.
type Room struct {
	Files   int64 `json:"files"`
	Bytes   int64 `json:"bytes"`
	Largest int64 `json:"largest"` // bytes of the largest file
}

// The states of a place.
const (
	Waiting = "waiting"
	Ready   = "ready"   // the passport's proved record has one of its disclosures
	Unknown = "unknown" // the passport cannot be proved now
)

// Place is where a gate keeps one strand.
type Place struct {
	ID         string `json:"id"`
	Path       string `json:"path"`
	State      string `json:"state"`
	Disclosure string `json:"disclosure,omitzero"` // in Holder: the one in the record, or else the newest

	// The state of a move. From stays after the move, so that each device finds the old vault.
	From    End  `json:"from,omitzero"`
	Arrived bool `json:"arrived,omitzero"` // the move from there is finished
	To      End  `json:"to,omitzero"`
	Frozen  bool `json:"frozen,omitzero"` // it takes no writes
	Used    bool `json:"used,omitzero"`   // it may have more than copies of From: it was ready, mapped, or filled otherwise
}

// Live is the status of a grant that has not ended and is not paused.
const Live = "live"

// Held is a grant at a gate. Nothing but Receipt proves Status.
type Held struct {
	Name      grant.Name  `json:"name"`
	Grant     string      `json:"grant"`
	Status    string      `json:"status"`             // Live, or the reason revoked, replaced, expired or paused
	Provider  registry.ID `json:"provider,omitzero"`  // replaced
	Successor grant.Name  `json:"successor,omitzero"` // replaced
	Receipt   string      `json:"receipt,omitzero"`   // revoked, replaced: the receipt of that
}

// Holder is all that a gate keeps for a passport. Next is the value of after= for more grants.
type Holder struct {
	Places []Place `json:"places"`
	Grants []Held  `json:"grants"`
	Next   string  `json:"next,omitzero"`
	Lost   []Span  `json:"lost,omitempty"` // what was written in these spans may be lost
}

// Span is a span of time.
type Span struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Receipted is the answer to a deposit, a revocation and an append.
type Receipted struct {
	Name    string `json:"name,omitzero"` // of the grant, or of the appended file
	Receipt string `json:"receipt"`
}

// ReceiptLine is a line of the list of receipts. Cursor is the value of after= for the lines that follow.
type ReceiptLine struct {
	Cursor  string `json:"cursor"`
	Receipt string `json:"receipt"`
}

// Item is a file, or a folder if its name ends in "/".
type Item struct {
	Name     string    `json:"name"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified,omitzero"`
	SHA256   string    `json:"sha256,omitzero"`  // hexadecimal; empty if the gate does not know it
	Damaged  bool      `json:"damaged,omitzero"` // the content is missing, or does not have that digest
	Stored   time.Time `json:"stored,omitzero"`  // when the gate got this version; no client can set it
}

// Listing is a page of a folder, in the order of names. Next is the value of after= for the next page.
type Listing struct {
	Items []Item `json:"items"`
	Next  string `json:"next,omitzero"`

	// Omitted counts what a vault behind the gate has under names that the gate cannot pass on. It is 1 for a folder
	// that such a vault lists in its parent, but does not serve.
	Omitted int `json:"omitted,omitzero"`
}

// Deleted is something that was deleted or overwritten, and can be brought back.
type Deleted struct {
	ID      string    `json:"id"`
	Place   string    `json:"place"`         // its id
	Path    string    `json:"path"`          // of the place
	Name    string    `json:"name,omitzero"` // of a file; empty for the whole place
	Size    int64     `json:"size"`
	SHA256  string    `json:"sha256,omitzero"` // as in Item
	Stored  time.Time `json:"stored,omitzero"` // as in Item
	Deleted time.Time `json:"deleted"`
	Until   time.Time `json:"until"`
}

// DeletedList is a page of what can be brought back, oldest first. Next is as in Listing.
type DeletedList struct {
	Items []Deleted `json:"items"`
	Next  string    `json:"next,omitzero"`
}

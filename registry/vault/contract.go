package vault

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// A gate's routes, relative to its issuer URL, which is the provider's first endpoint.
const (
	PathReserved = "dcann/" // no folder's path begins with this prefix
	PathToken    = "dcann/token"
	PathPlaces   = "dcann/places/" // a strand ID follows
	PathHolder   = "dcann/holder"
	PathGrants   = "dcann/grants" // a grant's route adds "/" and the grant ID
	PathReceipts = "dcann/receipts"
	PathNews     = "dcann/news"
	PathDeleted  = "dcann/deleted" // an item's route adds "/" and a Deleted.ID

	PathInvitation = "dcann/invitation"
)

// WellKnown is the path of the RFC 8414 metadata. It is inserted between the issuer's host and its path.
const WellKnown = "/.well-known/oauth-authorization-server"

// AssertionType is the client_assertion_type of RFC 7523.
const AssertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"

// Scope is the OAuth scope of an access token.
type Scope string

// The scopes that are not tied to a grant.
const (
	// ScopeHolder gives access to a passport's folders, data, grants and receipts. It needs an auth key.
	ScopeHolder Scope = "holder"
	// ScopeGrantee lets a company read its receipts and its grant feed, and give up a grant. It needs a signing key.
	ScopeGrantee Scope = "grantee"
)

// ScopePrefix is the prefix of a grant's scope. The grant ID follows it.
const ScopePrefix = "grant:"

// ScopeOf returns the scope for accessing data under the given grant.
func ScopeOf(grantID grant.Name) Scope { return Scope(ScopePrefix + grantID) }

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

	// The vault's offer to new customers, as claimed by the provider.
	Space       int64  `json:"dcann_space,omitzero"` // storage quota per passport, in bytes; 0 if unlimited
	Price       string `json:"dcann_price,omitzero"` // "free", or a price such as "2.50 EUR/month" or "20 EUR/year"
	Terms       string `json:"op_tos_uri,omitzero"`
	Invitations bool   `json:"dcann_invitations"` // new customers need an invitation

	MaxFileBytes int64 `json:"dcann_max_file_bytes,omitzero"` // the largest file that the gate accepts
}

// Feature is a capability that a gate lists in its metadata. Every gate has FeatureMoves, FeatureShapes and FeatureSubscribe.
type Feature string

// The features that a gate can list.
const (
	FeatureDigests Feature = "digests" // stores each file's SHA-256, and rejects uploads that do not match their digest
	FeatureTimes   Feature = "times"   // keeps the modification time that the holder sets
	FeatureDeleted Feature = "deleted" // can restore deleted and overwritten files
	FeatureMoves   Feature = "moves"   // stores the state of a move
	FeatureJournal Feature = "journal" // detects when its store was rolled back, and sets Holder.Lost
	FeatureShapes  Feature = "shapes"  // accepts and enforces grants with "shapes" and "since"
	FeatureMark    Feature = "mark"    // sends HeaderGate with every response
	FeatureByName  Feature = "by-name" // a move deletes only the files that the wallet lists: see Session.DeleteMoved

	FeatureNews      Feature = "news"      // serves the grant feed at PathNews
	FeatureRewind    Feature = "rewind"    // supports "rewind=short": the grant feed restarts from a point before a data loss
	FeatureNotices   Feature = "notices"   // posts notices to companies
	FeatureSubscribe Feature = "subscribe" // accepts grants with the subscribe action, and counts changes to the granted data
)

// Token is the token endpoint's response. Grant and Details are set only for a grant's scope.
type Token struct {
	AccessToken string   `json:"access_token"`
	TokenType   string   `json:"token_type"`
	ExpiresIn   int64    `json:"expires_in"` // in seconds
	Grant       string   `json:"grant,omitzero"`
	Details     []Detail `json:"authorization_details,omitempty"`
}

// Detail says where a token can be used (RFC 9396).
type Detail struct {
	Type      string         `json:"type"`
	Actions   []grant.Action `json:"actions"`
	Locations []string       `json:"locations"` // URLs of strands; each ends in "/"

	// Classes maps each location to its strand's data classes, so that a client can tell which strand serves which shape or
	// class. Classes is set for a grant with shapes or with several classes.
	Classes map[string][]string `json:"dcann_classes,omitempty"`
}

// PlaceRequest is the body of a PUT to PathPlaces. If it has no Disclosure, it asks the gate for a folder.
type PlaceRequest struct {
	Invitation string `json:"invitation,omitzero"`
	Disclosure string `json:"disclosure,omitzero"`

	// The remaining fields drive the steps of a move.
	From    End    `json:"from,omitzero"`    // the source folder, whose files this folder will receive
	Room    Room   `json:"room,omitzero"`    // the space needed; sent with From
	Path    string `json:"path,omitzero"`    // the folder's path; sent with To, Cancel and Arrived
	To      End    `json:"to,omitzero"`      // the destination of this folder's files
	Freeze  bool   `json:"freeze,omitzero"`  // make the folder read-only; sent with To
	Cancel  bool   `json:"cancel,omitzero"`  // clear To, and accept writes again
	Arrived bool   `json:"arrived,omitzero"` // the move into this folder is finished
}

// CopiedFiles lists files in a folder. After copying files to a new vault, a wallet posts this list to ask the old gate to delete
// them. The response has the same type, and lists the files that the gate deleted.
type CopiedFiles struct {
	Path  string   `json:"path"` // the folder's path
	Names []string `json:"names"`
}

// MaxCopied is the maximum number of names in CopiedFiles. It is small so that a slow upstream can delete that many files within
// one request.
const MaxCopied = 20

// Copied is the "copied" query parameter of the DELETE that removes the old folder at the end of a move.
type Copied string

// The values of Copied, which say whether a move copied every file.
const (
	// CopiedAll says that the move copied every file. If the folder still lists a file, a gate with FeatureByName rejects the
	// request with Precondition.
	CopiedAll  Copied = "all"
	CopiedSome Copied = "some" // the holder has agreed to leave uncopied files behind
)

// End identifies the folder at the other end of a move.
type End struct {
	Provider registry.ID `json:"provider"`
	Path     string      `json:"path"`
}

// Room is the space that a move needs at the destination.
type Room struct {
	Files   int64 `json:"files"`
	Bytes   int64 `json:"bytes"`
	Largest int64 `json:"largest"` // size of the largest file, in bytes
}

// The values of Place.State.
const (
	Waiting = "waiting"
	Ready   = "ready"   // the passport's verified record lists one of the folder's disclosures
	Unknown = "unknown" // the passport cannot be verified at the moment
)

// Place is a folder, in which a gate stores the files of one strand.
type Place struct {
	ID    string `json:"id"`
	Path  string `json:"path"`
	State string `json:"state"`
	// Disclosure is set only if the Place is part of a Holder. It is the folder's disclosure whose digest is in the passport's
	// record. If the record lists none of the folder's disclosures, Disclosure is the newest one.
	Disclosure string `json:"disclosure,omitzero"`

	// These fields hold the state of a move. From stays set after the move, so that each of the holder's devices can find the old
	// vault.
	From    End  `json:"from,omitzero"`
	Arrived bool `json:"arrived,omitzero"` // the move into this folder is finished
	To      End  `json:"to,omitzero"`
	Frozen  bool `json:"frozen,omitzero"` // the folder is read-only
	// Used means that the folder was in use before the move. It may therefore hold files that the move did not copy.
	Used bool `json:"used,omitzero"`
}

// Live is the status of a grant that has not ended and is not paused.
const Live = "live"

// Held is a grant that a gate stores, with its status. Status is only the gate's claim, unless Receipt proves it.
type Held struct {
	Name      grant.Name  `json:"name"`
	Grant     string      `json:"grant"`
	Status    string      `json:"status"`             // Live, "revoked", "replaced", "expired" or "paused"
	Provider  registry.ID `json:"provider,omitzero"`  // the provider of the new grant, if Status is "replaced"
	Successor grant.Name  `json:"successor,omitzero"` // the ID of the new grant, if Status is "replaced"
	Receipt   string      `json:"receipt,omitzero"`   // the receipt for the revocation or replacement, if any
}

// Holder lists the folders and grants that a gate stores for a passport. To get the next page of grants, send Next as the "after"
// parameter.
type Holder struct {
	Places []Place `json:"places"`
	Grants []Held  `json:"grants"`
	Next   string  `json:"next,omitzero"`
	Lost   []Span  `json:"lost,omitempty"` // writes made during these periods may have been lost
}

// Span is a time interval.
type Span struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Receipted is the response to depositing a grant, revoking a grant or appending a file.
type Receipted struct {
	Name    string `json:"name,omitzero"` // the grant ID, or the appended file's name
	Receipt string `json:"receipt"`
}

// ReceiptLine is one line of the receipt list. To get the following lines, send Cursor as the "after" parameter.
type ReceiptLine struct {
	Cursor  string `json:"cursor"`
	Receipt string `json:"receipt"`
}

// Item is a file in a listing, or a subfolder if its name ends in "/".
type Item struct {
	Name     string    `json:"name"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified,omitzero"`
	SHA256   string    `json:"sha256,omitzero"`  // hexadecimal; empty if the gate does not know it
	Damaged  bool      `json:"damaged,omitzero"` // the content is missing, or does not match SHA256
	Stored   time.Time `json:"stored,omitzero"`  // when the gate received this version; clients cannot set it
}

// Listing is one page of a folder's contents, sorted by name. To get the next page, send Next as the "after" parameter.
type Listing struct {
	Items []Item `json:"items"`
	Next  string `json:"next,omitzero"`

	// Omitted counts the upstream's entries whose names the gate cannot serve. If the upstream lists a folder but does not serve
	// it, that folder's listing is empty, and Omitted is 1.
	Omitted int `json:"omitted,omitzero"`
}

// Deleted is a deleted or overwritten file, or a deleted folder, that can still be restored.
type Deleted struct {
	ID      string    `json:"id"`
	Place   string    `json:"place"`         // the folder's ID
	Path    string    `json:"path"`          // the folder's path
	Name    string    `json:"name,omitzero"` // the file's name; empty for a whole folder
	Size    int64     `json:"size"`
	SHA256  string    `json:"sha256,omitzero"` // as in Item
	Stored  time.Time `json:"stored,omitzero"` // as in Item
	Deleted time.Time `json:"deleted"`
	Until   time.Time `json:"until"`
}

// DeletedList is one page of restorable items, oldest first. To get the next page, send Next as the "after" parameter.
type DeletedList struct {
	Items []Deleted `json:"items"`
	Next  string    `json:"next,omitzero"`
}

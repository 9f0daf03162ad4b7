package proof

import (
	"bytes"
	"encoding/base64"
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Limits on one page of a bundle, enforced by ParseBundle.
const (
	MaxBundle  = 1 << 20 // maximum size in bytes, checked before parsing
	MaxEntries = 256     // entries in one record's history
)

// Bundle is a registry's response together with its proofs. registry/FORMAT.md describes its JSON form. A parsed Bundle cannot be
// trusted until it passes Verify.
type Bundle struct {
	V         int           `json:"v"`    // format version, always 1
	Log       string        `json:"log"`  // C2SP tlog-proof of the seal, with the checkpoint
	Seal      Seal          `json:"seal"` // the last leaf of the log
	Policy    *History      `json:"policy,omitzero"`
	Record    *History      `json:"record,omitzero"`
	Version   registry.OpID `json:"version,omitzero"` // if set, the bundle shows the strands as of this operation
	Providers []History     `json:"providers,omitempty"`
	Strands   []Placement   `json:"strands,omitempty"`
	Subject   *Lookup       `json:"subject,omitzero"`
}

// Query selects what a record's bundle contains. The zero Query requests everything.
type Query struct {
	From       uint64        // how many of the record's leaves the client has verified; see Subject.From
	PolicyFrom uint64        // like From, for the policy
	Version    registry.OpID // show the strands as of this operation instead of the current ones

	// Disclosures are private strands that the client already knows. The bundle includes them like public strands.
	Disclosures []registry.Disclosure
}

// Seal is the content of a seal leaf, which commits to the map's root at that position in the log.
type Seal struct {
	Root  Bytes32         `json:"root"`  // the map's root hash
	Epoch uint64          `json:"epoch"` // timeline number
	Time  registry.Millis `json:"time"`
}

// History holds the log entries of one record, or of the policy, with their map proof.
type History struct {
	ID      registry.ID `json:"id,omitzero"` // absent for the policy
	Map     Bytes       `json:"map"`         // map proof: see merkle.VerifyMapProof
	From    uint64      `json:"from,omitzero"`
	Entries []Entry     `json:"entries,omitempty"`
	More    bool        `json:"more,omitzero"` // another page follows: see Join

	// Closings holds one proof for each move that the passport has completed. Only the last page includes them.
	Closings []Closing `json:"closings,omitempty"`

	// To is the country to which a passport has moved. The old country's registry later deletes the passport's entries. From then
	// on, only a bundle from the new country can prove the move.
	To registry.Country `json:"to,omitzero"`
}

// Entry is a signed text that the registry accepted, with the time and salt needed to recompute its log leaf.
type Entry struct {
	Time registry.Millis `json:"time"` // registry time
	Salt Bytes32         `json:"salt"`
	JWS  string          `json:"jws"` // without disclosures

	// OrgStatus is the salt of the extra leaf that an operation adds when it changes an organisation's status. It is nil for all
	// other entries.
	OrgStatus *Bytes32 `json:"standing,omitzero"`
}

// Placement is a strand as it appears in a bundle: its disclosure, its map proof and its provider's latest statement.
type Placement struct {
	Disclosure string   `json:"disclosure"`
	Map        Bytes    `json:"map"`
	Chain      *Bytes32 `json:"chain,omitzero"` // the strand's hash chain just before the entry in Last
	Last       *Entry   `json:"last,omitzero"`  // absent if the provider has made no statement
}

// Lookup is the map proof for an arbitrary subject.
type Lookup struct {
	Key Bytes32 `json:"key"`
	Map Bytes   `json:"map"`

	// Chain and Last are set only for the root zone, and work as in Placement. Last's text is a registry.ZoneVersion.
	Chain *Bytes32 `json:"chain,omitzero"`
	Last  *Entry   `json:"last,omitzero"`
}

// ParseBundle parses one page of a bundle. The error's kind is Unverifiable.
func ParseBundle(raw []byte) (*Bundle, error) {
	if len(raw) > MaxBundle {
		return nil, wrong("the bundle has %d bytes: expected at most %d", len(raw), MaxBundle)
	}

	b := new(Bundle)
	err := jws.DecodeJSON(raw, b)
	// If the bundle has another format version, report that instead of a decoding error.
	if err != nil || b.V != 1 {
		if err := formatversion.CheckJSON("the bundle", raw, 1); err != nil {
			return nil, wrong("%v", err)
		}
	}
	if err != nil {
		return nil, wrong("the bundle is not in the form of a bundle: %v", err)
	}
	if b.V != 1 {
		return nil, wrong("the bundle has version %d: expected 1", b.V)
	}

	if err := b.checkLimits(); err != nil {
		return nil, err
	}
	return b, nil
}

func (b *Bundle) checkLimits() error {
	histories := b.Providers
	if b.Record != nil { // the policy is not paginated, so only MaxBundle limits its history
		histories = append(histories[:len(histories):len(histories)], *b.Record)
	}
	for _, h := range histories {
		if len(h.Closings) > registry.MaxMoves {
			return wrong("%s has %d closings: expected at most %d", h.name(), len(h.Closings), registry.MaxMoves)
		}
		if len(h.Entries) > MaxEntries {
			return wrong("%s has %d entries on one page: expected at most %d", h.name(), len(h.Entries), MaxEntries)
		}
	}

	if len(b.Providers) > registry.MaxStrands || len(b.Strands) > registry.MaxStrands {
		return wrong("the bundle has %d strands and %d providers: expected at most %d of each", len(b.Strands), len(b.Providers), registry.MaxStrands)
	}
	return nil
}

func (h *History) name() string {
	if h.ID == "" {
		return "the policy"
	}
	return string(h.ID)
}

// Country returns the country whose log the bundle claims to come from, or "". The claim is not verified.
func (b *Bundle) Country() registry.Country {
	claimed, _ := b.Checkpoint()
	country, _ := SplitOrigin(claimed.Origin)
	return country
}

// JSON encodes the bundle as a registry sends it. ParseBundle is its inverse.
func (b *Bundle) JSON() []byte {
	text, err := json.Marshal(b, jsontext.EscapeForHTML(false))
	if err != nil {
		panic(err) // Marshal fails only on invalid UTF-8, which no log or record contains
	}
	return text
}

// Join merges two consecutive pages of a record's history into one bundle. The second page must begin where the first ends, and
// may have a later seal. Only the record's entries are kept from the first page. The error's kind is Unverifiable.
func Join(firstPage, secondPage *Bundle) (*Bundle, error) {
	a := firstPage.Record
	b := secondPage.Record
	if a == nil || b == nil || a.ID != b.ID {
		return nil, wrong("the pages are not about the same record")
	}
	if b.From == 0 { // the record was erased between the pages, or resent from the start
		return secondPage, nil
	}
	if end := a.From + a.leaves(); b.From != end {
		return nil, wrong("%s: the page begins after %d entries: expected %d", b.ID, b.From, end)
	}

	joined := *secondPage
	record := *b
	record.From = a.From
	record.Entries = append(a.Entries[:len(a.Entries):len(a.Entries)], b.Entries...)
	joined.Record = &record
	return &joined, nil
}

// Limits on the pages and total bytes that a client accepts for one history. They suffice for a typical passport, even if it has
// used its full default quota every day for ten years.
const (
	MaxPages      = 1024
	MaxPagesBytes = 256 << 20
)

// ParsePages parses the concatenated pages of one bundle and joins them. The error's kind is Unverifiable.
func ParsePages(pagesJSON []byte) (joined *Bundle, err error) {
	for n := 0; n < MaxPages; n++ {
		d := jsontext.NewDecoder(bytes.NewBuffer(pagesJSON[:min(len(pagesJSON), MaxBundle)]))
		text, err := d.ReadValue()
		if err != nil {
			return nil, wrong("page %d of the bundle: expected JSON of at most %d bytes: %v", n+1, MaxBundle, err)
		}

		page, err := ParseBundle(text)
		if err == nil && joined != nil {
			page, err = Join(joined, page)
		}
		if err != nil {
			return nil, err
		}

		joined = page
		pagesJSON = bytes.TrimSpace(pagesJSON[d.InputOffset():])
		if len(pagesJSON) == 0 {
			return joined, nil
		}
		if _, more := joined.Next(); !more {
			return nil, wrong("the bundle ends with page %d: expected nothing after it, since each bundle needs a file of its own", n+1)
		}
	}
	return nil, wrong("the bundle has more than %d pages", MaxPages)
}

// Next returns the "from" parameter for requesting the next page. ok is false if this is the last page.
func (b *Bundle) Next() (nextPageFrom uint64, ok bool) {
	if b.Record == nil || !b.Record.More {
		return 0, false
	}
	return b.Record.From + b.Record.leaves(), true
}

// The method leaves returns the number of log leaves that h.Entries produce.
func (h *History) leaves() (n uint64) {
	for i := range h.Entries {
		n += h.Entries[i].leaves()
	}
	return n
}

func (e *Entry) leaves() uint64 {
	if e.OrgStatus != nil {
		return 2
	}
	return 1
}

// SkipTo drops the entries that the client has already verified. The argument verifiedLeaves is the number of log leaves that
// those entries produce. An entry can produce two leaves, and SkipTo does nothing if verifiedLeaves would split such an entry.
// The dropped entries need no check, because Verify compares the client's own history with the map.
func (h *History) SkipTo(verifiedLeaves uint64) {
	at := h.From
	rest := h.Entries
	for at < verifiedLeaves && len(rest) > 0 {
		at += rest[0].leaves()
		rest = rest[1:]
	}
	if at != verifiedLeaves || len(rest) == len(h.Entries) {
		return
	}

	h.From = verifiedLeaves
	h.Entries = rest
	if len(rest) == 0 { // a history without new entries must have neither From nor Closings
		h.From = 0
		h.Closings = nil
	}
}

// Bytes is a byte slice that is encoded as unpadded base64url.
type Bytes []byte

// MarshalText implements encoding.TextMarshaler.
func (b Bytes) MarshalText() ([]byte, error) { return base64.RawURLEncoding.AppendEncode(nil, b), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Bytes) UnmarshalText(text []byte) (err error) {
	*b, err = jws.DecodeBase64(text)
	return err
}

// Bytes32 is a 32-byte array that is encoded as unpadded base64url.
type Bytes32 [32]byte

// MarshalText implements encoding.TextMarshaler.
func (b Bytes32) MarshalText() ([]byte, error) { return Bytes(b[:]).MarshalText() }

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Bytes32) UnmarshalText(text []byte) error {
	plain, err := jws.DecodeBase64(text)
	if err == nil && len(plain) != len(b) {
		err = registry.Errorf(registry.Invalid, "a value in the proof has %d bytes, expected %d", len(plain), len(b))
	}
	if err == nil {
		*b = Bytes32(plain)
	}
	return err
}

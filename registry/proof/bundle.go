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

// Limits of a page, which ParseBundle checks.
const (
	MaxBundle  = 1 << 20 // bytes; checked before anything is parsed
	MaxEntries = 256     // in the history of a record
)

// Bundle is the answer of a registry with everything that proves it. registry/FORMAT.md describes its JSON
// form. Parsing it proves nothing: see Verify.
type Bundle struct {
	V         int           `json:"v"`    // 1
	Log       string        `json:"log"`  // C2SP tlog-proof of the seal, with the checkpoint
	Seal      Seal          `json:"seal"` // the last leaf of the log
	Policy    *History      `json:"policy,omitzero"`
	Record    *History      `json:"record,omitzero"`
	Version   registry.OpID `json:"version,omitzero"` // of the record: Strands are those of this operation
	Providers []History     `json:"providers,omitempty"`
	Strands   []Placement   `json:"strands,omitempty"`
	Subject   *Lookup       `json:"subject,omitzero"`
}

// Query says what an asker wants in the bundle of a record. The zero Query asks for everything.
type Query struct {
	From       uint64        // how many leaves of the record the asker has proved before: Subject.From
	PolicyFrom uint64        // the same for the policy
	Version    registry.OpID // show the strands of this operation instead of the present ones

	// Disclosures are granted strands that the asker knows. The bundle shows them like public ones.
	Disclosures []registry.Disclosure
}

// Seal is what a seal says of the map at its place in the log.
type Seal struct {
	Root  Bytes32         `json:"root"`  // of the map
	Epoch uint64          `json:"epoch"` // of the log
	Time  registry.Millis `json:"time"`
}

// History is what the log has of a record or of the policy.
type History struct {
	ID      registry.ID `json:"id,omitzero"` // absent for the policy
	Map     Bytes       `json:"map"`         // proof from the map: merkle.CheckSubject
	From    uint64      `json:"from,omitzero"`
	Entries []Entry     `json:"entries,omitempty"`
	More    bool        `json:"more,omitzero"` // the history goes on: see Join

	// Closings has a proof for each arrival of a passport. Only the last page has them.
	Closings []Closing `json:"closings,omitempty"`

	// To is the country to which a passport has moved. Once the source has purged the entries, nothing here
	// proves it: the destination's bundle does.
	To registry.Country `json:"to,omitzero"`
}

// Entry is a signed object that was accepted, and what its leaf has besides.
type Entry struct {
	Time registry.Millis `json:"time"` // registry time
	Salt Bytes32         `json:"salt"`
	JWS  string          `json:"jws"` // without disclosures

	// OrgStatus is the salt of the second leaf of an operation that changed the status of its organisation.
	OrgStatus *Bytes32 `json:"standing,omitzero"`
}

// Placement is a strand that the registry shows, with the last statement of its provider.
type Placement struct {
	Disclosure string   `json:"disclosure"`
	Map        Bytes    `json:"map"`
	Chain      *Bytes32 `json:"chain,omitzero"` // of the strand before its last leaf
	Last       *Entry   `json:"last,omitzero"`  // absent if the provider never said anything
}

// Lookup is what the map says of any subject.
type Lookup struct {
	Key Bytes32 `json:"key"`
	Map Bytes   `json:"map"`

	// Only for the root zone, as in a Placement. The text of the entry is a registry.ZoneVersion.
	Chain *Bytes32 `json:"chain,omitzero"`
	Last  *Entry   `json:"last,omitzero"`
}

// ParseBundle reads a page. The error's kind is Unverifiable.
func ParseBundle(raw []byte) (*Bundle, error) {
	if len(raw) > MaxBundle {
		return nil, wrong("the bundle has %d bytes: expected at most %d", len(raw), MaxBundle)
	}

	b := new(Bundle)
	err := jws.DecodeJSON(raw, b)
	if err != nil || b.V != 1 { // a good bundle is read only once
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
	if b.Record != nil { // the policy has no pages: only MaxBundle limits its history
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

// Country returns the country whose log the bundle claims to be of, or "". That proves nothing.
func (b *Bundle) Country() registry.Country {
	claimed, _ := b.Checkpoint()
	country, _ := SplitOrigin(claimed.Origin)
	return country
}

// JSON returns the bundle as a registry sends it. ParseBundle reads it again.
func (b *Bundle) JSON() []byte {
	text, err := json.Marshal(b, jsontext.EscapeForHTML(false))
	if err != nil {
		panic(err) // only for a text that is not UTF-8, which no log and no record has
	}
	return text
}

// Join returns one bundle for a history of several pages. The second page begins where the first ends, and
// may have a later seal. What the first says of anything but the record is dropped. The error's kind is
// Unverifiable.
func Join(first, second *Bundle) (*Bundle, error) {
	a := first.Record
	b := second.Record
	if a == nil || b == nil || a.ID != b.ID {
		return nil, wrong("the pages are not about the same record")
	}
	if b.From == 0 { // erased in between, or sent as a whole
		return second, nil
	}
	if end := a.From + a.leaves(); b.From != end {
		return nil, wrong("%s: the page begins after %d entries: expected %d", b.ID, b.From, end)
	}

	joined := *second
	record := *b
	record.From = a.From
	record.Entries = append(a.Entries[:len(a.Entries):len(a.Entries)], b.Entries...)
	joined.Record = &record
	return &joined, nil
}

// An asker takes at most so many pages of one history, and so many bytes. That is enough for a usual passport
// that has used up the default quota on each day of ten years.
const (
	MaxPages      = 1024
	MaxPagesBytes = 256 << 20
)

// ParsePages reads the pages of one bundle, which stand one after the other, and joins them. The error's kind
// is Unverifiable.
func ParsePages(raw []byte) (joined *Bundle, err error) {
	for n := 0; n < MaxPages; n++ {
		d := jsontext.NewDecoder(bytes.NewBuffer(raw[:min(len(raw), MaxBundle)]))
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
		raw = bytes.TrimSpace(raw[d.InputOffset():])
		if len(raw) == 0 {
			return joined, nil
		}
		if _, more := joined.Next(); !more {
			return nil, wrong("the bundle ends with page %d: expected nothing after it, since each bundle needs a file of its own", n+1)
		}
	}
	return nil, wrong("the bundle has more than %d pages", MaxPages)
}

// Next returns the count from which the next page has to continue. ok is false if there is no next page.
func (b *Bundle) Next() (from uint64, ok bool) {
	if b.Record == nil || !b.Record.More {
		return 0, false
	}
	return b.Record.From + b.Record.leaves(), true
}

// leaves returns how many leaves the entries have.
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

// SkipTo removes the entries before the count from, which the asker has proved before. It changes nothing unless an entry ends
// there. The entries need no check: Verify compares the asker's own with the map.
func (h *History) SkipTo(from uint64) {
	at := h.From
	rest := h.Entries
	for at < from && len(rest) > 0 {
		at += rest[0].leaves()
		rest = rest[1:]
	}
	if at != from || len(rest) == len(h.Entries) {
		return
	}

	h.From = from
	h.Entries = rest
	if len(rest) == 0 { // the form of a history without news
		h.From = 0
		h.Closings = nil
	}
}

// Bytes are written in base64url without padding.
type Bytes []byte

// MarshalText implements encoding.TextMarshaler.
func (b Bytes) MarshalText() ([]byte, error) { return base64.RawURLEncoding.AppendEncode(nil, b), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Bytes) UnmarshalText(text []byte) (err error) {
	*b, err = jws.DecodeBase64(text)
	return err
}

// Bytes32 are 32 bytes, written in base64url without padding.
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

package grant

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Event is the kind of event that a receipt records.
type Event string

// The receipt events. A grant's chain of receipts begins with EventGranted, and ends with EventRevoked or EventReplaced.
const (
	EventGranted  Event = "granted"
	EventRead     Event = "read"
	EventAppended Event = "appended"
	EventRevoked  Event = "revoked"
	EventReplaced Event = "replaced"

	// EventRestored says that the gate was restored from a backup, and may have lost the receipts that followed Prev. This
	// receipt's Seq is higher than that of any lost receipt.
	EventRestored Event = "restored"
)

// Ends reports whether the event ends a grant.
func (e Event) Ends() bool { return e == EventRevoked || e == EventReplaced }

// ReceiptContent is the payload of a receipt.
type ReceiptContent struct {
	V     int         `json:"v"`
	Iss   registry.ID `json:"iss"` // the provider
	Grant Name        `json:"grant"`
	Seq   uint64      `json:"seq"`           // starts at 0 for each grant
	Prev  Name        `json:"prev,omitzero"` // the previous receipt's ID
	Event Event       `json:"event"`

	Path      string          `json:"path,omitzero"`      // for EventRead and EventAppended: the strand's path
	File      string          `json:"file,omitzero"`      // for EventAppended: the new file's name
	S256      registry.Digest `json:"s256,omitzero"`      // for EventAppended: SHA-256 of the file's content
	Provider  registry.ID     `json:"provider,omitzero"`  // for EventReplaced: the provider of the new grant
	Successor Name            `json:"successor,omitzero"` // for EventReplaced: the ID of the new grant

	Iat int64 `json:"iat"`
}

// Receipt is a well-formed receipt. Its signature may still be invalid: see Verify. Do not modify it.
type Receipt struct {
	ReceiptContent
	Name    Name
	KeyID   string // the provider's signing key, according to the header
	message jws.Message
}

// Sign signs the content and returns the receipt. It sets V and Iss. The signer must use one of the provider's signing keys. The
// error's kind is Invalid.
func (c ReceiptContent) Sign(signer Signer) (*Receipt, error) {
	c.V = 1
	c.Iss = signer.ID
	if err := c.check(); err != nil {
		return nil, err
	}
	m, err := signer.sign(TypReceipt, c)
	if err != nil {
		return nil, err
	}
	return &Receipt{c, Name(m.Name()), signer.KeyID, m}, nil
}

// ParseReceipt checks the size and format of a receipt. The error's kind is TooLarge or Invalid.
func ParseReceipt(receiptJWT string) (*Receipt, error) {
	r := new(Receipt)
	var err error
	if r.message, err = parseStrict(receiptJWT, TypReceipt, &r.ReceiptContent); err != nil {
		return nil, err
	}
	if r.KeyID, err = keyIDIn(r.message.Header().Kid, r.Iss); err != nil {
		return nil, err
	}
	if err := r.check(); err != nil {
		return nil, err
	}
	r.Name = Name(r.message.Name())
	return r, nil
}

// Text returns the receipt as it was signed.
func (r *Receipt) Text() string { return r.message.Compact() }

// Verify checks the signature with a signing key in the provider's verified record. A retired key is valid
// for receipts dated up to its retirement. The error is KeyGone, or of kind BadSignature.
//
// A record does not list removed keys, so use VerifyAt for a receipt that may predate a key rotation.
func (r *Receipt) Verify(providerRecord *registry.Record) error {
	key, public, err := lookupKey(r.Iss, providerRecord, r.KeyID, registry.UseSign)
	if err != nil {
		return err
	}
	if key.Retired != nil && r.Iat > *key.Retired {
		return Errorf(KeyGone, "the receipt is dated %s, but %s retired its key %s before that", date(r.Iat), r.Iss, r.KeyID)
	}
	return r.message.Verify(public)
}

// VerifyAt checks the signature with the keys that the provider had at the receipt's time. providerKeys is the keyring from the
// provider's verified history. The error is KeyGone, or has the kind BadSignature.
func (r *Receipt) VerifyAt(providerKeys registry.Keyring) error {
	var err error = Errorf(KeyGone, "the receipt is dated %s, but the provider %s was not using the key %s at that time, "+
		"or has since declared the key stolen",
		date(r.Iat), r.Iss, r.KeyID)
	for _, k := range providerKeys.At(time.Unix(r.Iat, 0)) {
		if k.ID != r.KeyID {
			continue
		}

		var public jws.PublicKey
		public, err = jws.ParseMultikey(string(k.Key))
		if err != nil {
			continue
		}
		err = r.message.Verify(public)
		if err == nil {
			return nil
		}
	}
	return err
}

func (c *ReceiptContent) check() error {
	isName := func(n Name) bool {
		_, err := ParseName(string(n))
		return err == nil
	}
	switch {
	case c.V != 1:
		return invalid("the format version v is %d: expected 1", c.V)
	case !isName(c.Grant):
		return invalid("the receipt's field 'grant' is %.64q: expected a grant ID", c.Grant)
	case c.Iat <= 0:
		return invalid("invalid signing time iat: expected seconds since 1970")
	case (c.Seq == 0) != (c.Event == EventGranted), c.Seq == 0 && c.Prev != "", c.Seq > 0 && !isName(c.Prev):
		return invalid("the receipt's number (seq) is %d, which does not fit its event or its field 'prev': "+
			"a 'granted' receipt has number 0 and no 'prev'; every other has a higher number, "+
			"and names the previous receipt in 'prev'", c.Seq)
	}

	rest := *c
	ok := true
	switch c.Event {
	case EventGranted, EventRevoked, EventRestored:
	case EventRead:
		ok = registry.ValidPath(c.Path)
		rest.Path = ""
	case EventAppended:
		_, err := registry.ParseDigest(string(c.S256))
		ok = err == nil && registry.ValidPath(c.Path) && registry.ValidPath(c.File)
		rest.Path = ""
		rest.File = ""
		rest.S256 = ""
	case EventReplaced:
		_, err := registry.ParseID(string(c.Provider))
		ok = err == nil && isName(c.Successor)
		rest.Provider = ""
		rest.Successor = ""
	default:
		return invalid("the receipt's event %.16q: expected granted, read, appended, revoked, replaced or restored", c.Event)
	}

	if !ok || rest.Path+rest.File+string(rest.S256)+string(rest.Provider)+string(rest.Successor) != "" {
		return invalid("the receipt has the wrong fields for the event %s: 'read' needs the field path; 'appended' needs path, "+
			"file and s256; 'replaced' needs provider and successor", c.Event)
	}
	return nil
}

// Chains holds the last receipt of each grant, in order to check that receipts form a chain.
type Chains map[Name]*Receipt

// Add checks that the receipt comes next in its grant's chain. The caller must verify the receipt's signature first. After a gap
// or a fork, the chain continues from this receipt, so each fault is reported once. The error's kind is Unverifiable.
func (c Chains) Add(receipt *Receipt) error {
	last := c[receipt.Grant]
	if last != nil && last.Name == receipt.Name {
		return nil
	}
	if last != nil && last.Event.Ends() {
		if receipt.Seq > last.Seq && (receipt.Event == EventRestored || receipt.Event.Ends()) { // a restored gate may issue the final receipt again
			return nil
		}
		return registry.Errorf(registry.Unverifiable,
			"the receipts contradict each other: receipt %d of grant %s says %s, although receipt %d says %s: keep both, "+
				"as signed evidence against %s",
			receipt.Seq, receipt.Grant, receipt.Event, last.Seq, last.Event, receipt.Iss)
	}

	c[receipt.Grant] = receipt
	switch {
	case last == nil && receipt.Seq == 0:
		return nil
	case last == nil:
		return registry.Errorf(registry.Unverifiable, "grant %s: the receipts before number %d are missing", receipt.Grant, receipt.Seq)
	case receipt.Event == EventRestored && receipt.Seq > last.Seq && receipt.Iss == last.Iss:
		return nil
	case receipt.Seq > last.Seq+1:
		return registry.Errorf(registry.Unverifiable, "grant %s: the receipts between %d and %d are missing", receipt.Grant, last.Seq, receipt.Seq)
	case receipt.Seq != last.Seq+1 || receipt.Prev != last.Name || receipt.Iss != last.Iss:
		return registry.Errorf(registry.Unverifiable, "grant %s: receipt %d does not follow receipt %d, "+
			"so the provider %s has two histories of this grant that contradict each other",
			receipt.Grant, receipt.Seq, last.Seq, receipt.Iss)
	}
	return nil
}

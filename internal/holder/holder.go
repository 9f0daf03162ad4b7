package holder

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// Holder acts for the owner of a wallet during one command. Call Init, Recover or Open first. It is not safe for
// concurrent use.
type Holder struct {
	Owner  Owner
	Wallet *wallet.Wallet // with Dir, Trust, Say and Now
	Client *client.Client // of the passport's registry; it reads with wire.Linearizable

	// Transport returns what reaches the gate of a provider, who has chosen its address.
	Transport func(provider registry.ID) (http.RoundTripper, error)

	// Send signs the draft of next and submits it, as wallet.Wallet.Send does: an operation that an earlier call has
	// left unanswered is sent instead. about is empty for a create. taken is called before the outbox is emptied.
	Send func(ctx context.Context, key jws.PrivateKey, about registry.ID, next func() (*wallet.Draft, error),
		taken func(registry.ID) error) error

	// Confirm shows lines to the person, and asks a question. It fails if it cannot ask.
	Confirm func(lines []string, question string) (bool, error)

	// ReadKey reads a key file, which may be sealed.
	ReadKey func(path string) (jws.PrivateKey, error)

	// Showing chooses links and claims for Approve.
	Showing Showing

	// Attended says that Confirm gets an answer.
	Attended bool

	// Preview shows what an operation changes. It returns ErrDeclined if she is asked, and says no.
	Preview func(Effects) error

	// Patience is how long a gate may take to see a change that the registry has published.
	Patience time.Duration

	// StallLimit is how long a gate may let a transfer stand still.
	StallLimit time.Duration

	keys      keys
	country   registry.Country      // where the passport lives
	record    *registry.Record      // in force
	records   []*registry.Record    // of all operations, undone ones too
	known     []registry.Disclosure // of her strands, past ones too
	parties   map[registry.ID]grant.Party
	companies map[registry.ID]string // the names that are kept with her grants
	sessions  map[registry.ID]*vault.Session
}

// ErrDeclined says that the person has answered no.
var ErrDeclined = errors.New("you said no, so nothing was done")

// Open reads the wallet's keys and the passport. If its registry cannot be reached, the kept proof stands in, so
// that she can still revoke a grant and fetch her data.
func (h *Holder) Open(ctx context.Context) (err error) {
	switch {
	case !h.Owner.Ready() && h.Owner.Unfinished != "":
		return invalid("dcann wallet %s is not finished: type it again", h.Owner.Unfinished)
	case !h.Owner.Ready():
		return invalid("the wallet directory %s has no passport: make one with dcann wallet init, "+
			"or see dcann wallet recover --help",
			h.Wallet.Dir)
	}
	if h.keys, err = h.readKeys(h.Owner.Keys); err != nil {
		return err
	}
	if err = h.load(ctx); err == nil {
		_ = h.findStrands(ctx) // only those of her other devices are missing then
		return nil
	}
	if h.records = recordsOf(h.keptOperations(h.Owner.Passport, err)); h.records == nil {
		return err
	}
	h.record = h.records[len(h.records)-1]
	h.known, err = h.Wallet.Dir.Strands(h.Owner.Passport)
	return err
}

// load fetches and verifies the passport's history.
func (h *Holder) load(ctx context.Context) error {
	_, err := h.history(ctx)
	return err
}

func (h *Holder) history(ctx context.Context) (*registry.Replay, error) {
	history, err := h.Wallet.History(ctx, h.Client, h.Owner.Passport)
	if err != nil {
		return nil, err
	}
	h.record, h.records, h.country = history.InForce(), recordsOf(history.Operations()), countryOf(history)
	kept, err := h.Wallet.Dir.Strands(h.Owner.Passport)
	h.known = append(history.Held(), kept...)
	return history, err
}

// inventory returns what the wallet knows of the strands of a history that h.history has returned.
func (h *Holder) inventory(ctx context.Context, history *registry.Replay) *Inventory {
	inv, _ := NewInventory(history, h.Wallet.Dir) // h.history has reported that error
	inv.Name = func(provider registry.ID) string { return h.nameOf(ctx, provider) }
	return inv
}

// findStrands asks the registry for her granted strands, and keeps those that she has signed.
func (h *Holder) findStrands(ctx context.Context) error {
	private, err := h.Client.Private(ctx, h.Owner.Passport, h.country, h.keys.rotation)
	if err != nil {
		return err
	}
	for _, s := range private.Strands {
		d, err := registry.ParseDisclosure(s.Disclosure)
		known := slices.ContainsFunc(h.known, func(k registry.Disclosure) bool { return k.Text == d.Text })
		if _, signed := h.lastSigned(d); err != nil || known || !signed {
			continue
		}
		if h.known = append(h.known, d); d.Strand.Visibility == registry.Granted {
			if err := h.Wallet.Dir.KeepStrand(h.Owner.Passport, d); err != nil {
				return err
			}
		}
	}
	return nil
}

// lastSigned returns the one of some strands that was in the passport last. ok is false if none ever was.
func (h *Holder) lastSigned(some ...registry.Disclosure) (_ registry.Disclosure, ok bool) {
	for _, record := range slices.Backward(h.records) {
		for _, d := range some {
			if slices.Contains(record.Strands, d.Digest) {
				return d, true
			}
		}
	}
	return registry.Disclosure{}, false
}

// strands returns the strands of the record in force, in the order of their names.
func (h *Holder) strands() (list []registry.Disclosure) {
	for _, d := range h.known {
		if slices.Contains(h.record.Strands, d.Digest) {
			list = append(list, d)
		}
	}
	slices.SortFunc(list, func(a, b registry.Disclosure) int { return strings.Compare(a.Strand.ID, b.Strand.ID) })
	return slices.CompactFunc(list, func(a, b registry.Disclosure) bool { return a.Digest == b.Digest })
}

// strand returns the strand in force with this name. The error's kind is NotFound.
func (h *Holder) strand(name string) (registry.Disclosure, error) {
	var names []string
	for _, d := range h.strands() {
		if d.Strand.ID == name {
			return d, nil
		}
		names = append(names, d.Strand.ID)
	}
	if names == nil {
		return registry.Disclosure{}, registry.Errorf(registry.NotFound,
			"your passport has no strand yet: see dcann vault add --help")
	}
	return registry.Disclosure{}, registry.Errorf(registry.NotFound, "your passport has no strand %.40q: it has %s", name,
		strings.Join(names, ", "))
}

// errDone is how the function that makes a draft says that the record is as it should be.
var errDone = errors.New("nothing is left to change")

// change sends the operation that next makes, and returns when it is published, so that gates can see it. next
// returns errDone if the change is made already, perhaps by the operation that an interrupted command has left.
func (h *Holder) change(ctx context.Context, key jws.PrivateKey, next func(*registry.Replay) (*wallet.Draft, error)) error {
	for asked := false; !asked; {
		err := h.Send(ctx, key, h.Owner.Passport, func() (*wallet.Draft, error) {
			asked = true
			history, err := h.history(ctx)
			if err != nil {
				return nil, err
			}
			return next(history)
		}, func(registry.ID) error { return nil })
		if err != nil && !errors.Is(err, errDone) {
			return err
		}
	}
	if err := h.published(ctx); err != nil {
		return err
	}
	return h.load(ctx)
}

func (h *Holder) published(ctx context.Context) error {
	_, err := h.Client.SubjectBundle(ctx, merkle.RecordKey(string(h.Owner.Passport)), true)
	return err
}

// signer returns one of the wallet's keys with its id in the record.
func (h *Holder) signer(key jws.PrivateKey, use registry.Use) (grant.Signer, error) {
	for _, k := range h.record.Keys {
		if k.Key == key.Public().Multikey() && k.Has(use) && k.Retired == nil {
			return grant.Signer{ID: h.Owner.Passport, KeyID: k.ID, Key: key}, nil
		}
	}
	return grant.Signer{}, grant.Errorf(grant.KeyGone,
		"your passport no longer lists the %s key of this wallet. If you have recovered it on another device, use that one, "+
			"or add this one with dcann wallet recover --keep-keys. If not, a thief has removed the key: "+
			"type dcann wallet recover at once, for that can be undone for 72 hours only", use)
}

func (h *Holder) say(format string, args ...any) { h.Wallet.Say(format, args...) }

package holder

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// Device is a wallet directory, together with the callbacks and settings that the calling program supplies. It is the entry point
// for Open, CreateWalletAndPassport and Recover. A Device serves one command. It is not safe for concurrent use, and neither is a
// Passport that it opens.
type Device struct {
	Owner  walletdir.Owner
	Wallet *wallet.Wallet // Dir, Trust, Say and Now must be set
	// Client connects to the passport's registry, and uses wire.Linearizable reads. Open may replace it.
	Client *client.Client

	// Transport returns the HTTP transport for an organisation's server. The organisation chooses that server's
	// address, so it is not trusted.
	Transport func(organisation registry.ID) (http.RoundTripper, error)

	// Send builds a draft with the "next" callback, and then signs and submits it, like wallet.Wallet.Send. If an earlier call
	// left an unconfirmed operation, Send resubmits that operation instead. The destination is Owner.Registry, which changes when
	// the passport moves.
	//
	// The "about" argument identifies the record to change, and is empty for a create operation. The "taken" callback runs once
	// the registry has accepted the operation, before the outbox is cleared.
	Send func(ctx context.Context, key jws.PrivateKey, about registry.ID, next func() (*wallet.Draft, error),
		taken func(registry.ID) error) error

	// Confirm shows lines to the user, and asks a yes/no question. It fails if it cannot prompt.
	Confirm func(lines []string, question string) (bool, error)

	// Interactive is true if a user is present to answer Confirm.
	Interactive bool

	// Preview shows what an operation changes. It returns ErrPromptDeclined if it prompts and the user declines.
	Preview func(walletdir.OperationEffects) error

	// ReadKey reads a key file, which may be protected by a passphrase.
	ReadKey func(path string) (jws.PrivateKey, error)

	// PropagationTimeout is how long to wait for a gate to see a change that the registry has published.
	PropagationTimeout time.Duration

	// StallLimit is the idle timeout for a transfer to or from a gate. StallSetting is the name of its setting, for
	// error messages.
	StallLimit   time.Duration
	StallSetting string

	// RetryTimeout is how long a request is retried while its gate is unavailable and sends Retry-After. A rate-limited request
	// is retried for at least StallLimit.
	RetryTimeout time.Duration

	// RevokeOnly means that the command only revokes grants. Revoking is always safe, so an otherwise valid proof of any age may
	// be used to find a vault. Such a proof is not saved, and cannot be used to grant anything.
	RevokeOnly bool

	// replacesKeys is set for a recovery that removes all other devices. Such a recovery may proceed even if the registry lost
	// some of the passport's changes in a restore.
	replacesKeys bool
}

// Passport gives access to the holder's operations, grouped into components. Each component calls only those listed above it.
type Passport struct {
	Receipts    *Receipts
	Grants      *Grants
	Revocations *GrantRevoker
	Vaults      *Vaults
	Trash       *Trash
	Links       *IdentityLinks
	Consent     *GrantIssuer
	Successors  *GrantReplacer
	Edits       *StrandEditor
	Moves       *StrandMover
	Exports     *Exporter
	Rescues     *StrandRescuer
	Closing     *PassportCloser
	Coalitions  *Coalitions
	Recovery    *Recovery
}

// Open reads the wallet's keys and loads the passport. If the registry is unreachable, Open uses the cached proof, so
// that the holder can still revoke grants and fetch data.
func (dev *Device) Open(ctx context.Context) (*Passport, error) {
	rec, err := dev.newRecord()
	if err != nil {
		return nil, err
	}
	if err := rec.open(ctx); err != nil {
		return nil, err
	}
	return newPassport(rec), nil
}

// newRecord reads the wallet's keys, and returns a record that has not been loaded from the registry yet.
func (dev *Device) newRecord() (*record, error) {
	if err := dev.Owner.CheckSetUp(dev.Wallet.Dir); err != nil {
		return nil, err
	}
	own, err := dev.readKeys(dev.Owner.Keys)
	if err != nil {
		return nil, err
	}
	return &record{device: dev, keys: own}, nil
}

func newPassport(rec *record) *Passport {
	dev := rec.device
	orgs := &parties{device: dev, proved: map[registry.ID]grant.Party{}, companies: map[registry.ID]string{},
		proving: map[registry.ID]*pending[grant.Party]{}, untimely: map[registry.ID]error{}}
	gs := &gates{device: dev, record: rec, parties: orgs, sessions: map[registry.ID]*vault.Session{},
		discovering: map[gateAt]*pending[*vault.Gate]{}}
	store := &grantStore{device: dev, record: rec, parties: orgs}

	p := new(Passport)
	p.Receipts = &Receipts{dev, rec, orgs, gs, store}
	p.Grants = &Grants{dev, rec, orgs, gs, store, p.Receipts, &formerFolders{device: dev, record: rec}, map[registry.ID]bool{},
		nil, listing{}}
	p.Revocations = &GrantRevoker{device: dev, record: rec, gates: gs, store: store, grants: p.Grants}
	p.Vaults = &Vaults{dev, rec, orgs, gs, p.Grants, p.Revocations}
	p.Trash = &Trash{dev, rec, gs, p.Vaults}
	p.Links = &IdentityLinks{dev, rec, orgs, p.Vaults}
	p.Consent = &GrantIssuer{dev, rec, orgs, gs, store, p.Grants, p.Links, p.Vaults, &deposits{dev, store, p.Grants, p.Revocations}}
	p.Successors = &GrantReplacer{dev, orgs, gs, store, p.Grants, p.Revocations, p.Links, p.Consent}
	p.Edits = &StrandEditor{dev, rec, p.Grants, p.Vaults, p.Successors}
	p.Moves = &StrandMover{dev, rec, orgs, gs, p.Receipts, p.Grants, p.Revocations, p.Vaults, p.Links, p.Successors}
	p.Exports = &Exporter{dev, rec, gs, store, p.Receipts, p.Grants, p.Trash, nil}
	p.Rescues = &StrandRescuer{dev, rec, orgs, gs, store, p.Receipts, p.Grants, p.Vaults, p.Successors}
	p.Closing = &PassportCloser{dev, rec, orgs, gs, p.Grants, p.Revocations, p.Exports}
	p.Coalitions = &Coalitions{dev, rec, orgs, p.Grants, p.Revocations, p.Vaults, p.Edits, p.Consent}
	p.Recovery = &Recovery{dev, rec, orgs, p.Grants, p.Revocations, p.Vaults, p.Trash, p.Links, p.Successors}
	return p
}

// agree calls Confirm, and returns ErrPromptDeclined if the user declines.
func (dev *Device) agree(lines []string, question string) error {
	yes, err := dev.Confirm(lines, question)
	if err == nil && !yes {
		return walletdir.ErrPromptDeclined
	}
	return err
}

// history fetches and verifies the passport's operations. If the passport has moved to another country, the method follows the
// move, and switches the wallet to that country's registry.
func (dev *Device) history(ctx context.Context) (*registry.Replay, error) {
	home := dev.Client
	history, err := dev.Wallet.History(ctx, home, dev.Owner.Passport)
	for next := home.Follow(err); next != nil; next = home.Follow(err) {
		home = next
		history, err = dev.Wallet.History(ctx, home, dev.Owner.Passport)
	}
	if dev.replacesKeys && isLoss(err) {
		err = nil
	}
	if err != nil || home == dev.Client {
		return history, err
	}

	dev.Client.Close()
	dev.Client = home
	dev.Owner.Registry = home.Base()
	dev.say("your passport is in country %s now, so this wallet uses the registry at %s", walletdir.HomeCountry(history), home.Base())
	if dev.Owner.IsSetUp() {
		_ = dev.Owner.Write(dev.Wallet.Dir) // if this fails, the next command follows the move again
	}
	return history, nil
}

// isLoss reports whether err means that a registry restore has lost some of a record's changes.
func isLoss(err error) bool {
	return errors.Is(err, errtag.ChangesLost) || errors.Is(err, errtag.PermanentlyLost)
}

// cachedOperations returns a record's operations from its cached proof, after a request for them has failed. It does so only if
// the request's error ("cause") shows that the registry cannot serve the record, or has lost operations. For any other error, it
// returns nil.
func (dev *Device) cachedOperations(id registry.ID, cause error) []registry.Accepted {
	if !errors.Is(cause, registry.Unavailable) && !errors.Is(cause, registry.Suspended) &&
		!errors.Is(cause, registry.Misdirected) && !isLoss(cause) {
		return nil
	}

	all := dev.operationsInCachedProof(id)
	if all != nil {
		dev.say("WARNING: using the cached proof of %s: %v", id, cause)
	}
	return all
}

// operationsInCachedProof returns the operations in the cached proof of id, or nil if the wallet has no such proof.
func (dev *Device) operationsInCachedProof(id registry.ID) (all []registry.Accepted) {
	kept, err := dev.Wallet.Dir.Kept(id)
	if err != nil || kept.Proof == nil {
		return nil
	}

	for _, e := range kept.Proof.Record.Entries {
		op, err := registry.ReplayOperation([]byte(e.JWS + "~"))
		if err != nil { // the entry is a statement, not an operation
			continue
		}

		undone := false
		for i := range all {
			undone = undone || all[i].Operation.Name == op.Undo
			all[i].Undone = all[i].Undone || undone
		}
		all = append(all, registry.Accepted{Operation: op, Time: e.Time})
	}
	return all
}

// The clocks method compares this machine's clock with the registry's.
func (dev *Device) clocks() skew.ClockComparison {
	return skew.CompareClocks(dev.Wallet.Now(), dev.Client)
}

// The now method returns the time corrected for clock skew. Use it for timestamps that other parties set or check: requests,
// sign-ins, links and grants. Use the local clock (Wallet.Now) for the age of proofs, and for the timestamps of operations and of
// the wallet's own files.
func (dev *Device) now() time.Time {
	clocks := dev.clocks()
	if dev.RevokeOnly && clocks.Server.Before(clocks.Local) { // a fast local clock must not make a live grant look expired
		return clocks.Server
	}
	return clocks.CorrectedTime()
}

func (dev *Device) say(format string, args ...any) { dev.Wallet.Say(format, args...) }

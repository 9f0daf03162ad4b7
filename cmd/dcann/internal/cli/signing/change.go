package signing

import (
	"context"
	"errors"
	"reflect"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/registry/wire"
)

// Change holds the options of a command that adds an operation to an existing record.
type Change struct {
	Prompt
	Record  string // the identifier, as typed
	KeyFile string // --key
	// OwnKey is true if KeyFile is the wallet's rotation key. The outbox is then in the wallet directory.
	OwnKey   bool
	Unsigned string // --unsigned: write the operation to this file instead of submitting it
}

// NewChange returns a Change whose fields can be bound to flags.
func NewChange(s *program.Session) Change { return Change{Prompt: NewPrompt(s)} }

// DraftFunc drafts the operation that follows a verified history. It is called again if the record changes in the meantime.
type DraftFunc func(context.Context, Context, *registry.Replay) (*wallet.Draft, error)

// LoadSigningKey reads the key that signs the change.
func (c *Change) LoadSigningKey() (keyring.Signer, error) {
	key, err := c.Session.Keyring().LoadSigner(c.KeyFile)
	key.InWallet = key.InWallet || c.OwnKey
	return key, err
}

// SubmitAndPrint calls draftOperation to draft an operation, submits the operation, and prints its ID. If Unsigned is set, it
// writes the operation to that file instead.
func (c *Change) SubmitAndPrint(ctx context.Context, draftOperation DraftFunc) error {
	if c.Unsigned != "" {
		return c.writeUnsigned(ctx, draftOperation)
	}
	_, result, err := c.DraftAndSubmit(ctx, draftOperation)
	if err != nil {
		return err
	}
	return PrintChangeResult(c.Session, result)
}

// SubmitUpdateAndPrint is like SubmitAndPrint, but submits an update operation. Its callback modifies a copy of the current
// record, which must be of the given kind.
func (c *Change) SubmitUpdateAndPrint(ctx context.Context, kind registry.RecordKind,
	edit func(Context, *registry.Replay, *registry.Record) error) error {
	return c.SubmitAndPrint(ctx, func(_ context.Context, at Context, history *registry.Replay) (*wallet.Draft, error) {
		if err := input.CheckRecordKind(history, kind); err != nil {
			return nil, err
		}
		d := wallet.Update(history)
		if err := edit(at, history, d.Record); err != nil {
			return nil, program.ClassifyConfigError(err)
		}
		if history.Lineage().Status == registry.Active && reflect.DeepEqual(d.Record, history.InForce()) {
			c.Session.Say("WARNING: this update changes nothing in %s. It still counts towards the quotas", d.ID)
		}
		return d, nil
	})
}

// DraftAndSubmit calls draftOperation to draft an operation, and then previews, signs and sends it. The caller prints the result.
func (c *Change) DraftAndSubmit(ctx context.Context, draftOperation DraftFunc) (wallet.Letter, client.Result, error) {
	id, err := program.ParseID(c.Record)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	key, err := c.LoadSigningKey()
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}

	sign := func(ctx context.Context, at Context) (wallet.Letter, error) {
		history, refusal := NewWallet(c.Session).History(ctx, at.Client, id)
		at.MoveLost = errors.Is(refusal, errtag.TransferLost)
		if refusal != nil && !at.MoveLost {
			return wallet.Letter{}, refusal
		}

		at.Inventory = ListKnownStrands(ctx, c.Session, at.Client, history)
		d, err := draftOperation(ctx, at, history)
		if err != nil {
			return wallet.Letter{}, err
		}

		// A restore in the passport's old country may have lost the operation that transferred the passport abroad. The holder
		// may then sign only two things in that country: the transfer again, or a recovery that first undoes a thief's changes.
		if at.MoveLost && d.Act != registry.Transfer && d.Act != registry.Recover {
			return wallet.Letter{}, refusal
		}

		l, err := at.Sign(d) // sign before the preview, so that a malformed draft fails without a prompt
		if err != nil {
			return l, err
		}
		return l, c.PreviewAndConfirm(ctx, at, d)
	}
	beginTrust(c.Session)
	return SignAndSubmit(ctx, c.Session, Submission{Key: key, RecordID: id, Sign: sign})
}

// PreviewAndConfirm shows a draft's effects and asks for approval. It skips both steps if the key is not allowed to sign the
// draft, because the registry will reject the draft anyway.
func (c *Change) PreviewAndConfirm(ctx context.Context, signCtx Context, d *wallet.Draft) error {
	record := signCtx.Inventory.History.InForce()
	if d.Act != registry.Recover && !record.Entitled(signCtx.Key.Public().Multikey()) {
		return nil
	}

	d.Iat = signCtx.IssuedAt
	e := signCtx.Inventory.PreviewEffects(d.Content, d.Disclosures...)
	needsGranted := record.Kind == registry.Passport && (e.HasUnknownStrand() || d.Record == nil)
	if needsGranted && signCtx.Inventory.FetchPrivateStrands(ctx, signCtx.Client, signCtx.Key) == nil {
		e = signCtx.Inventory.PreviewEffects(d.Content)
	}
	if c.hasApproved(e) {
		return nil
	}

	if _, err := c.WarnIfAccreditationWouldLapse(ctx, signCtx.Client, signCtx.Inventory.History, d.Content,
		IdentityChangeAdvice); err != nil {
		return err
	}
	return c.ConfirmEffects(ctx, e)
}

// writeUnsigned drafts an operation by calling next, and writes the draft to a file for "dcann sign". It sends nothing.
func (c *Change) writeUnsigned(ctx context.Context, next DraftFunc) error {
	s := c.Session
	id, err := program.ParseID(c.Record)
	if err != nil {
		return err
	}
	node, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return err
	}
	defer node.Close()

	history, err := NewWallet(s).History(ctx, node, id)
	if err != nil {
		return err
	}
	at := Context{Client: node, IssuedAt: s.NowUnix(), Inventory: ListKnownStrands(ctx, s, node, history)}
	// Sign with a placeholder key. "dcann sign" replaces the signature later.
	if at.Key, err = jws.GenerateKey(jws.Ed25519); err != nil {
		return err
	}
	if err := FetchPrivateStrands(ctx, s, node, at.Inventory, ""); err != nil {
		return err
	}

	d, err := next(ctx, at, history)
	if err != nil {
		return err
	}
	draft, err := at.Sign(d)
	if err != nil {
		return err
	}

	d.Iat = at.IssuedAt
	for _, effect := range at.Inventory.PreviewEffects(d.Content) {
		if effect.Loss { // print a loss as a warning, because no prompt follows
			s.Say("WARNING: to be signed: %s", effect.Text)
		} else {
			s.Say("to be signed: %s", effect.Text)
		}
	}
	if err := walletdir.WriteUnsignedChange(ctx, c.Unsigned, node, at.Inventory, draft); err != nil {
		return err
	}
	return s.ReportSuccess(map[string]string{"file": c.Unsigned},
		"nothing is changed yet. On the machine with the key: dcann sign --key FILE --out signed.txt %s", c.Unsigned)
}

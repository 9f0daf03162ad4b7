package recordcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/registry/wire"
)

// NewRepairCommand returns the command "dcann passport repair" or "dcann org repair". parentCommand is "passport" or "org".
func NewRepairCommand(s *program.Session, parentCommand string) *cobra.Command {
	change := signing.NewChange(s)
	var choice KeysToKeepFlags
	c := &cobra.Command{
		Use:   "repair --key FILE DID",
		Short: "resubmit changes that the registry lost in a restore",
		Long: `Resubmits changes that the registry lost when it was restored from a backup. Until you do, resolvers
and vaults that saw those changes reject the record.

Run it with the wallet that made the last change. It lists what was lost, and re-signs the record
from the proof in your wallet directory. Changes that others have signed since the restore do not
survive: if your key is stronger, the command undoes them, and otherwise it overwrites them with an
update. The old proof is kept in proofs/lost. If the signer of an undone change would stay, you choose
the keys as with dcann passport recover.

If the lost change replaced your only key, run the command with the old key, then with the new one.
The exit code is 1 while resolvers would still reject the record, or a replaced first key is valid.`,
		Example:     fmt.Sprintf("  dcann %s repair --key safe.pem did:dcann:xz:b…", parentCommand),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	s.Zone.AddTo(c.Flags())
	choice.AddFlags(c.Flags())
	own := parentCommand == "passport"
	if own {
		c.Long += "\nIf a completed move to another country was lost, repeat it with dcann passport move." +
			"\nAfter dcann wallet recover, the repair adds no key, and keeps the sheet that you recovered with."
	}
	return ConfigureChangeCommand(c, &change, ChangeCommandOptions{DIDFromWallet: own, KeyFromWallet: own}, func(ctx context.Context) error { return runRepair(ctx, &change, choice) })
}

// maxRepairSteps is the maximum number of operations that a repair sends. A repair may first resend an unacknowledged operation
// from an earlier run, then restore the record, and finally deactivate or move it.
const maxRepairSteps = 3

var errNothingToUndo = errtag.Usagef("this repair undoes no change, so it takes neither --rotation nor --remove: " +
	"repair first, and then change the keys")

func runRepair(ctx context.Context, change *signing.Change, choice KeysToKeepFlags) error {
	s := change.Session
	id, err := program.ParseID(change.Record)
	if err != nil {
		return err
	}
	c, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return err
	}
	defer c.Close()

	s.ProofWait = 0 // this function fetches the proof after each step itself
	w := signing.NewWallet(s)
	t, err := w.Prove(ctx, c, id)
	switch {
	case t.Loss != nil:
	case err != nil:
		return err
	case t.Kept.Proof == nil:
		return errtag.Usagef("this wallet directory has no proof of %s to compare with: name the one that made the change with --wallet", id)
	case choice.dropsKeys():
		return errNothingToUndo
	default:
		if err := checkRepaired(s, id, t); err != nil {
			return err
		}
		return s.ReportSuccess(map[string]any{"id": id, "repaired": false}, "the registry has every change of %s that this wallet knows", id)
	}
	sayLoss(ctx, s, c, t)

	for step := 0; step < maxRepairSteps && t.Loss != nil && t.Loss.Repairable(); step++ {
		if err := signAgain(ctx, change, choice, id, t); err != nil {
			return err
		}
		choice = KeysToKeepFlags{Keep: choice.Keep} // --rotation and --remove apply only to the first step
		t, err = w.Prove(ctx, c, id)
	}
	if err != nil {
		return cmp.Or(revivedSheet(s, id, t), err)
	}

	if err := w.KeepKnown(t); errors.Is(err, errtag.ChangedElsewhere) || errors.Is(err, errtag.OrganisationChanged) {
		s.Say("WARNING: %v", err)
	} else if err != nil {
		return program.ClassifyConfigError(err)
	}
	if err := checkRepaired(s, id, t); err != nil {
		return err
	}
	for _, strand := range t.Answer.Strands {
		if strand.Strand.Visibility == registry.Public && strand.Last == nil {
			s.Say("WARNING: strand %s has no endpoint until its provider accepts it. At a gate, repeat its dcann vault add", strand.Strand.ID)
		}
	}
	return s.ReportSuccess(map[string]any{"id": id, "repaired": true}, "%s is repaired", id)
}

// checkRepaired is called when a repair finds nothing left to sign. It returns an error if a change that the restore lost is
// still missing. A repair can overlook such a loss after a recovery or "dcann passport check --accept", because both replace the
// saved proof that showed it.
func checkRepaired(s *program.Session, id registry.ID, t wallet.Proved) error {
	if err := revivedSheet(s, id, t); err != nil {
		return err
	}
	return s.Wallet.CheckAcceptedLoss(id, t.Answer)
}

// revivedSheet returns an error if the restore has made an old recovery sheet (the strongest rotation key) valid again. That
// happens if the operation that replaced the sheet was lost.
func revivedSheet(s *program.Session, id registry.ID, t wallet.Proved) error {
	if t.Answer == nil {
		return nil
	}
	return walletdir.CheckOldRecoverySheetIsInvalid(t.Answer.Record(id).History(), s.Wallet)
}

// signAgain sends the next operation of a repair.
func signAgain(ctx context.Context, change *signing.Change, choice KeysToKeepFlags, id registry.ID, t wallet.Proved) error {
	s := change.Session
	key, err := change.LoadSigningKey()
	if err != nil {
		return err
	}

	sign := func(ctx context.Context, at signing.Context) (wallet.Letter, error) {
		d, iat, err := t.Loss.Repair(at.Key, time.Unix(at.IssuedAt, 0))
		if err != nil {
			return wallet.Letter{}, err
		}
		switch {
		case d.Act == registry.Recover:
			err = choice.EditRecoveryDraft(s, t.Loss.Now, d)
		case choice.dropsKeys():
			err = errNothingToUndo
		case d.Act == registry.Transfer:
			err = checkDestination(ctx, s, at.Client, id, d.To)
		}
		if err != nil {
			return wallet.Letter{}, err
		}

		at.IssuedAt = iat.Unix()
		at.Inventory = signing.ListKnownStrands(ctx, s, at.Client, t.Loss.Now, publicStrands(t.Bundle)...)

		l, err := at.Sign(d)
		if err != nil {
			return l, err
		}
		return l, change.PreviewAndConfirm(ctx, at, d)
	}
	if _, _, err := signing.SignAndSubmit(ctx, s, signing.Submission{Key: key, RecordID: id, Sign: sign}); err != nil {
		return err
	}
	signing.CloseOutbox(s, true)
	return nil
}

// checkDestination verifies that the destination country of a lost transfer can still accept the passport.
func checkDestination(ctx context.Context, s *program.Session, source *client.Client, id registry.ID, to registry.Country) error {
	destination, err := ConnectToDestinationRegistry(ctx, s, source, to, "")
	if err != nil {
		return err
	}
	defer destination.Close()

	err = signing.NewWallet(s).CheckDestination(ctx, source, destination, id)
	if errors.Is(err, registry.Conflict) {
		return fmt.Errorf("%w. To give the move up, type: dcann passport check --accept %s. Then make any change with your "+
			"strongest key, so that readers who saw the transfer accept the passport again", err, id)
	}
	return err
}

// sayLoss describes the operations lost in a restore. It also warns about later operations signed by a key that the owner had
// removed or never listed.
func sayLoss(ctx context.Context, s *program.Session, c *client.Client, t wallet.Proved) {
	if t.Loss.Before == nil && t.Loss.Now != nil && len(t.Loss.Unsaved) == 0 {
		sayLostErasure(s, t.Loss.Now)
	}
	if len(t.Loss.Operations) == 0 {
		return
	}

	inv := signing.ListKnownStrands(ctx, s, c, t.Loss.Before, publicStrands(t.Kept.Proof)...)
	for _, o := range t.Loss.Operations {
		s.Say("lost in a restore of the registry: operation %d, made at %s: %s", o.Operation.Seq, wire.Time(o.Time),
			signing.FormatEffects(inv.EffectsOf(o.Operation.Seq)))
	}
	for _, o := range t.News.Operations {
		if op := o.Operation; !t.Loss.Before.InForce().Entitled(op.Signer) {
			s.Say("WARNING: this may be a theft: since the restore, operation %d was signed by %s, a key that you had removed or never listed",
				op.Seq, op.Signer)
		}
	}
}

// sayLostErasure prints the commands that erase a passport again. A repair does not run them itself, because an erasure cannot be
// undone.
func sayLostErasure(s *program.Session, restored *registry.Replay) {
	passport := restored.Lineage()
	if passport.Status == registry.Active {
		s.Say("lost in a restore of the registry: the deactivation. Repeat it, and wait until it can no longer be undone: "+
			"dcann passport deactivate %s", passport.ID)
	}
	s.Say("lost in a restore of the registry: the erasure. Repeat it: dcann passport erase %s (with key files, add --key FILE)", passport.ID)
}

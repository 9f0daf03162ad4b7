package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// RecoverOptions holds the inputs for recovering an existing passport into a wallet.
type RecoverOptions struct {
	Passport registry.ID

	// Key returns the key to sign with. Its argument lists every rotation key that the passport ever had.
	Key func(among []jws.Multikey) (jws.PrivateKey, error)

	// Choose decides which of the recent changes to undo. All changes older than the first undone change become final. Choose is
	// not called if nothing can be undone.
	Choose func([]UndoableChange) (ChangesToUndo, error)

	KeepKeys bool // the holder's other devices keep their keys, unless Choose reports a theft

	// NewSheet, if set, replaces the key that signs the recovery, and all stronger keys. KeepKeys must be false.
	NewSheet *PendingRecoverySheet
}

// ChangesToUndo is the holder's decision about which recent changes a recovery undoes.
type ChangesToUndo struct {
	From  registry.OpID // this change and all later ones are undone; "" keeps them all
	Theft bool          // true if somebody else made the change that From identifies. All other devices then lose their keys.
}

// UndoableChange is an operation that the recovery key can undo.
type UndoableChange struct {
	Op      registry.OpID
	Time    time.Time
	Words   string
	Effects walletdir.OperationEffects
}

// RecoverResult is the result of Recover.
type RecoverResult struct {
	ID      registry.ID   `json:"id"`
	Undone  registry.OpID `json:"undone,omitzero"` // the first operation that was undone
	Strands []Strand      `json:"strands"`
	Grants  []*Grant      `json:"grants"` // the grants that have not ended

	NewSheet     *SheetReplacement `json:"newSheet,omitzero"`
	StrongerKeys []jws.Multikey    `json:"strongerKeys,omitzero"` // keys that outrank the signing key, and can undo the recovery

	// Incomplete is true if a check has failed. The result may then omit grants or unfinished moves.
	Incomplete bool `json:"incomplete,omitzero"`
}

// Recovery recovers a passport, and reviews the grants that its removed keys have signed.
type Recovery struct {
	device      *Device
	record      *record
	parties     *parties
	grants      *Grants
	revocations *GrantRevoker
	vaults      *Vaults
	trash       *Trash
	links       *IdentityLinks
	successors  *GrantReplacer
}

// Recover creates new keys for the wallet, adds them to the passport with one operation, and fetches the holder's strands. If
// undoing changes brings strands back, it also restores their folders. It signs in at each vault, so that the vault stops
// accepting the removed keys. Call Recovery.ReviewGrantsOfRemovedKeys next.
func (dev *Device) Recover(ctx context.Context, options RecoverOptions) (*Passport, RecoverResult, error) {
	if dev.Owner.Passport != "" && dev.Owner.Passport != options.Passport {
		return nil, RecoverResult{}, advice.DirectoryInUse.Wrap(invalid("the wallet directory %s belongs to another passport, %s",
			dev.Wallet.Dir, dev.Owner.Passport))
	}
	dev.Owner.Passport = options.Passport
	dev.replacesKeys = !options.KeepKeys
	p := newPassport(&record{device: dev})
	done, err := p.Recovery.claim(ctx, options)
	if err != nil {
		return nil, done, err
	}
	return p, done, nil
}

// The claim method loads the record, and adds this wallet's new keys to it.
func (re *Recovery) claim(ctx context.Context, r RecoverOptions) (done RecoverResult, err error) {
	done.ID = r.Passport
	if err := re.record.load(ctx); err != nil {
		return done, err
	}
	if re.record.current.Kind != registry.Passport {
		return done, invalid("%s is an organisation: expected a passport", r.Passport)
	}

	var among []jws.Multikey
	for _, record := range re.record.records {
		among = append(among, record.Rotation...)
	}
	key, err := r.Key(among)
	if err != nil {
		return done, err
	}

	fresh, err := re.deviceKeys(key.Public().Multikey(), r.NewSheet)
	if err != nil {
		return done, err
	}
	re.record.keys = fresh
	err = re.record.change(ctx, key, func(history *registry.Replay) (*wallet.Draft, error) {
		// This callback may run again, and its previous run may have switched to the device's existing keys. Start afresh.
		re.record.keys = fresh
		d, err := re.draft(ctx, history, key, r)
		if err == nil {
			done.Undone = d.Undo
		}
		return d, err
	})
	if err != nil {
		return done, err
	}

	if r.NewSheet == nil {
		done.StrongerKeys = re.warnOfOtherOwners(key.Public().Multikey())
	} else if done.NewSheet, err = re.finishReplacement(ctx, key.Public().Multikey(), r.NewSheet); err != nil {
		return done, err
	}

	// Save the new proof, unless a registry restore has lost changes that can be repaired. The repair needs the old proof.
	t, err := re.device.Wallet.Prove(ctx, re.device.Client, r.Passport)
	if t.Loss == nil && err == nil || t.Loss != nil && !t.Loss.Repairable() {
		_ = (&wallet.Wallet{Dir: re.device.Wallet.Dir}).Accept(t) // no Say callback: the holder has just seen the changes
	}
	if err := re.record.findStrands(ctx); err != nil {
		return done, advice.SafeToRetry.Wrap(fmt.Errorf("the passport is recovered, but its strands were not found: %w", err))
	}
	if re.record.keys.rotation.Public().Multikey() != fresh.rotation.Public().Multikey() {
		re.device.Owner.NewKeys = re.device.Owner.Keys
	}
	if err := re.device.finish(); err != nil {
		return done, err
	}
	if done.Undone != "" {
		re.trash.reopenFolders(ctx)
	}
	done.Strands = re.vaults.Strands(ctx)
	return done, nil
}

// draft returns the operation that lists the wallet's new keys.
func (re *Recovery) draft(ctx context.Context, history *registry.Replay, key jws.PrivateKey,
	r RecoverOptions) (*wallet.Draft, error) {
	if r.NewSheet != nil {
		if err := re.checkReplacement(history, key.Public().Multikey(), r.NewSheet); err != nil {
			return nil, err
		}
	}

	able, err := wallet.Undoable(history, key, re.device.clocks().Server)
	if err != nil {
		return nil, err
	}

	d := wallet.Update(history)
	inv := re.parties.inventory(ctx, history)
	if len(able) > 0 {
		// This call fails if a thief has removed the key. Ignore the error, because the private strands are needed only to show
		// their names.
		_ = inv.FetchPrivateStrands(ctx, re.device.Client, key)
		undo, err := r.Choose(changes(inv, able))
		if err == nil && undo.From != "" {
			d, err = wallet.Recover(history, undo.From)
		}
		if err != nil {
			return nil, err
		}
		r.KeepKeys = r.KeepKeys && !undo.Theft
	}

	rank := d.Record.Rank(key.Public().Multikey())
	if rank == len(d.Record.Rotation) {
		err := advice.SheetKeyRemoved.Wrap(registry.Errorf(registry.Forbidden,
			"this recovery sheet's key was removed from the passport, and this recovery does not undo that: use a newer sheet"),
			r.Passport)
		if len(able) == 0 { // the key can undo nothing, so no choice of --undo would bring it back
			err = advice.SheetCannotRecover.Wrap(err)
		}
		return nil, err
	}

	switch {
	case r.NewSheet != nil:
		d.Record.Rotation = []jws.Multikey{r.NewSheet.multikey()}
	case !r.KeepKeys:
		d.Record.Rotation = d.Record.Rotation[:rank+1]
	case d.Undo != "":
		re.keepPresentKeys(d.Record)
	}
	if err := re.record.keys.list(d.Record, re.record.withLost(history.Operations())); err != nil {
		return nil, err
	}
	d.Record.Keys = slices.DeleteFunc(d.Record.Keys, func(k registry.Key) bool {
		return !r.KeepKeys && k.Key != re.record.keys.grant.Public().Multikey() &&
			k.Key != re.record.keys.auth.Public().Multikey()
	})

	for _, signer := range wallet.RestoredSigners(history, d) {
		warning := fmt.Errorf("the key %s has signed an undone change, and stays in the passport", signer)
		re.device.say("WARNING: %v", advice.SuspectKeyKept.Wrap(warning))
	}
	if d.Undo == "" && reflect.DeepEqual(d.Record, re.record.current) {
		return nil, errDone
	}
	if r.NewSheet != nil {
		return d, re.approveReplacement(inv, d, r.NewSheet)
	}
	return d, re.device.Preview(inv.PreviewEffects(d.Content))
}

// keepPresentKeys reuses this device's existing keys, if the record still lists the device. A passport has at most five rotation
// keys. Without the reuse, the holder would fill one of those five slots each time they undo a mistake of their own.
func (re *Recovery) keepPresentKeys(record *registry.Record) {
	if re.device.Owner.Keys.Rotation == "" {
		return
	}

	present, err := re.device.readKeys(re.device.Owner.Keys)
	if err == nil && record.Entitled(present.rotation.Public().Multikey()) { // if a key is unreadable, use the new keys
		re.record.keys = present
	}
}

// warnOfOtherOwners warns if somebody else may still control the passport after a recovery signed with the given key. It returns
// the keys that outrank the given key. A recovery keeps those stronger keys, because they may be the holder's own.
func (re *Recovery) warnOfOtherOwners(key jws.Multikey) []jws.Multikey {
	history := re.record.replay
	if warning := walletdir.CheckOldRecoverySheetIsInvalid(history, re.device.Wallet.Dir); warning != nil {
		re.device.say("WARNING: %v", warning)
	}

	rank := re.record.current.Rank(key)
	if rank == 0 {
		return nil
	}
	stronger := re.record.current.Rotation[:rank]
	for _, other := range stronger {
		warning := fmt.Errorf("the key %s outranks the one that you recovered with, so it can undo this recovery, "+
			"and take the passport at any time", other)
		re.device.say("WARNING: %v", advice.SheetOutranked.Wrap(warning, windowOf(history)))
	}
	return stronger
}

func changes(inv *walletdir.StrandInventory, able []registry.EffectiveOperation) (list []UndoableChange) {
	history := inv.History
	for _, s := range able {
		op := history.Operations()[s.Seq].Operation
		before, _ := history.RecordAt(s.Base) // cannot fail: wallet.Undoable has already read this record
		after := cmp.Or(op.Record, before)

		var did []string
		note := func(happened bool, what string) {
			if happened {
				did = append(did, what)
			}
		}
		note(op.Act == registry.Deactivate, "deactivated the passport")
		note(op.Act == registry.Transfer, "began a move to country "+string(op.To))
		note(op.Act == registry.Recover, "undid earlier changes")
		note(!slices.Equal(before.Rotation, after.Rotation), "changed the keys that own the passport")
		note(!reflect.DeepEqual(before.Keys, after.Keys), "changed the keys that sign grants and open vaults")
		note(!slices.Equal(before.Strands, after.Strands), "added, changed or removed a strand")

		summary := cmp.Or(strings.Join(did, "; "), "changed nothing")
		list = append(list, UndoableChange{s.Op, s.Time.Time(), summary, inv.EffectsOf(s.Seq)})
	}
	return list
}

// ReviewGrantsOfRemovedKeys handles the grants that a removed key has signed. If askHolder is true, the holder decides for each
// grant whether to reissue it with the same expiry, or to revoke it. If askHolder is false, the grants stay disabled, since a
// thief may have signed any of them. The method returns the grants that have not ended.
func (re *Recovery) ReviewGrantsOfRemovedKeys(ctx context.Context, askHolder bool) ([]*Grant, error) {
	all, unreached := re.grants.List(ctx)
	var left []*Grant
	for _, g := range all {
		if g.Status == string(grant.KeyGone) && askHolder && re.CanReissue(g) {
			next, err := re.reviewOne(ctx, g)
			if errors.Is(err, errOvertaken) {
				re.device.say("WARNING: %v", err)
				continue
			}
			if err != nil {
				return left, errors.Join(err, unreached)
			}
			g = next
		}
		if !g.HasEnded() {
			left = append(left, g)
		}
	}
	return left, unreached
}

// CanReissue reports whether the passport still lists a grant's strands at the grant's vault. It returns false if a recovery has
// undone the strands' move to that vault. The vault would then reject a successor.
func (re *Recovery) CanReissue(g *Grant) bool {
	if re.record.unsure != nil { // the wallet may not know all strands, so let the vault decide
		return true
	}
	for _, path := range g.grant.Paths {
		isThere := func(d registry.Disclosure) bool { return d.Strand.Provider == g.Provider && d.Strand.Path == path }
		if !slices.ContainsFunc(re.record.strands(), isThere) {
			return false
		}
	}
	return true
}

// reviewOne asks the holder about a grant that a removed key has signed. It returns the grant, or its successor if the
// holder keeps it.
func (re *Recovery) reviewOne(ctx context.Context, g *Grant) (*Grant, error) {
	keep, err := re.device.Confirm(g.DescriptionLines(), "Did you give this grant, and do you keep it?")
	if err != nil {
		return nil, err
	}
	if !keep {
		_, err := re.revocations.Revoke(ctx, g)
		return g, err
	}

	if _, gone := re.links.currentLinks(ctx, g); errors.Is(gone, registry.Conflict) {
		re.device.say("WARNING: %v", gone) // the grant stays disabled; continue with the other grants
		return g, nil
	}

	return re.successors.succeed(ctx, g, g.Provider, g.grant.Paths)
}

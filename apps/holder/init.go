package holder

import (
	"context"
	"errors"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

var errNoSheet = errors.New("your passport exists, but has no recovery sheet yet")

// CreateWalletAndPassport creates the wallet's keys, a passport and a recovery key, and passes the recovery sheet to the
// saveSheet callback.
//
// The recovery key exists only in memory. If the method is interrupted before the callback returns, that key is lost, but the
// wallet's rotation key is on disk. The next call then continues with the same passport, and gives it a new recovery key.
func (dev *Device) CreateWalletAndPassport(ctx context.Context, saveSheet func(sheet.Sheet) error) error {
	if err := dev.mayInit(dev.Owner); err != nil {
		return err
	}
	who, err := dev.Client.Registry(ctx) // query the registry first, so that a wrong address leaves no files behind
	if err != nil {
		return err
	}

	own, err := dev.begin("init")
	if err != nil {
		return err
	}
	paper, recovery, err := sheet.New()
	if err != nil {
		return err
	}
	strongest := recovery.Public().Multikey()

	if dev.Owner.Passport == "" {
		if err := dev.create(ctx, who.Country, strongest, own); err != nil {
			return err
		}
	}

	rec := &record{device: dev, keys: own}
	err = rec.change(ctx, own.rotation, func(history *registry.Replay) (*wallet.Draft, error) {
		d := wallet.Update(history)
		if d.Record.Rotation[0] == strongest {
			return nil, errDone
		}
		dev.say("an interrupted attempt already created the passport: it gets a new recovery key, so destroy any earlier sheet")
		d.Record.Rotation = []jws.Multikey{strongest, own.rotation.Public().Multikey()}
		return d, nil
	})
	if err != nil {
		dev.say("WARNING: %v", errtag.WalletSetupUnfinished.Wrap(errNoSheet, "init"))
		return err
	}

	paper.Passport = dev.Owner.Passport
	if err := saveSheet(paper); err != nil {
		return err
	}
	return dev.finish()
}

func (dev *Device) mayInit(o walletdir.Owner) error {
	switch {
	case o.IsSetUp():
		return advice.DirectoryInUse.Wrap(invalid("the wallet directory %s has a passport already, %s", dev.Wallet.Dir, o.Passport))
	case o.Unfinished == "recover":
		return advice.DirectoryInUse.Wrap(o.UnfinishedSetupError(dev.Wallet.Dir))
	}
	return nil
}

func (dev *Device) create(ctx context.Context, country registry.Country, strongest jws.Multikey, own keys) error {
	first := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{strongest}}
	if err := own.list(first, nil); err != nil {
		return err
	}

	return dev.Send(ctx, own.rotation, "", func() (*wallet.Draft, error) {
		d := wallet.Create(country, first)
		return d, d.Pad(own.rotation)
	}, func(id registry.ID) error {
		// A concurrent CreateWalletAndPassport may have finished first. Do not overwrite its passport, since its recovery sheet must stay
		// valid for this wallet.
		if o, err := walletdir.ReadOwner(dev.Wallet.Dir); err != nil || o.Passport != "" || o.NewKeys != dev.Owner.NewKeys {
			return invalid("another process is creating a passport in %s", dev.Wallet.Dir)
		}
		dev.Owner.Passport = id
		return dev.Owner.Write(dev.Wallet.Dir)
	})
}

package holder

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// Init makes the wallet's keys, a passport and its recovery key, and hands the sheet to keep.
//
// The recovery key is only in memory. If Init is interrupted before keep has returned, that key is lost, and the
// wallet's rotation key is not. The next Init then goes on with the same passport, and gives it a new recovery key.
func (h *Holder) Init(ctx context.Context, keep func(Sheet) error) error {
	if err := h.mayInit(h.Owner); err != nil {
		return err
	}
	who, err := h.Client.Registry(ctx) // a wrong address leaves nothing behind
	if err != nil {
		return err
	}
	own, err := h.begin("init")
	if err != nil {
		return err
	}
	sheet, recovery, err := newSheet()
	if err != nil {
		return err
	}
	strongest := recovery.Public().Multikey()
	if h.Owner.Passport == "" {
		if err := h.create(ctx, who.Country, strongest, own); err != nil {
			return err
		}
	}
	err = h.change(ctx, own.rotation, func(history *registry.Replay) (*wallet.Draft, error) {
		d := wallet.Update(history)
		if d.Record.Rotation[0] == strongest {
			return nil, errDone
		}
		h.say("an earlier dcann wallet init has made the passport: it gets a new recovery key, so destroy any earlier sheet")
		d.Record.Rotation = []jws.Multikey{strongest, own.rotation.Public().Multikey()}
		return d, nil
	})
	if err != nil {
		return err
	}
	sheet.Passport = h.Owner.Passport
	if err := keep(sheet); err != nil {
		return err
	}
	return h.finish()
}

func (h *Holder) mayInit(o Owner) error {
	switch {
	case o.Ready():
		return invalid("the wallet directory %s has a passport already, %s: for another one, "+
			"name another directory with --wallet",
			h.Wallet.Dir, o.Passport)
	case o.Unfinished == "recover":
		return invalid("dcann wallet recover is not finished in %s: type it again, or name another directory with --wallet",
			h.Wallet.Dir)
	}
	return nil
}

func (h *Holder) create(ctx context.Context, country registry.Country, strongest jws.Multikey, own keys) error {
	record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{strongest}}
	if err := own.list(record); err != nil {
		return err
	}
	return h.Send(ctx, own.rotation, "", func() (*wallet.Draft, error) {
		d := wallet.Create(country, record)
		return d, d.Pad(own.rotation)
	}, func(id registry.ID) error {
		// Another dcann wallet init may have been faster. Its sheet must stay that of this wallet.
		if o, err := ReadOwner(h.Wallet.Dir); err != nil || o.Passport != "" || o.NewKeys != h.Owner.NewKeys {
			return invalid("another dcann wallet init is using %s", h.Wallet.Dir)
		}
		h.Owner.Passport = id
		return h.Owner.Write(h.Wallet.Dir)
	})
}

// Package wishes stores a holder's search criteria for offers in the wallet directory.
package wishes

import (
	"errors"
	"io/fs"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

const wishesFile = "wishes.json"

type keptWishes struct {
	V      int           `json:"v"`
	Wishes []offers.Wish `json:"wishes"`
}

// Read returns the wishes stored in a wallet directory, or nil if it has none.
func Read(dir wallet.Dir) ([]offers.Wish, error) {
	var kept keptWishes
	if err := walletdir.ReadJSON(walletdir.FilePath(dir, wishesFile), &kept); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return kept.Wishes, nil
}

// Edit calls the "edit" callback on the wishes, and saves and returns the result. A lock file serialises concurrent commands.
func Edit(dir wallet.Dir, edit func([]offers.Wish) ([]offers.Wish, error)) ([]offers.Wish, error) {
	if err := durable.MakeDir(string(dir), 0o700); err != nil {
		return nil, err
	}
	unlock, err := lockedfile.MutexAt(walletdir.FilePath(dir, "wishes.lock")).Lock()
	if err != nil {
		return nil, err
	}
	defer unlock()

	all, err := Read(dir)
	if err != nil {
		return nil, err
	}
	all, err = edit(all)
	if err != nil {
		return nil, err
	}
	return all, walletdir.WriteJSON(walletdir.FilePath(dir, wishesFile), keptWishes{walletdir.FileFormatVersion, all})
}

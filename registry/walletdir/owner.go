package walletdir

import (
	"errors"
	"io/fs"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// Owner identifies the passport and the device keys of a wallet directory.
type Owner struct {
	V        int            `json:"v"`
	Passport registry.ID    `json:"passport,omitzero"`
	Registry string         `json:"registry,omitzero"` // comma-separated base URLs
	Keys     DeviceKeyNames `json:"keys,omitzero"`     // empty until Init or Recover has finished

	Unfinished string         `json:"unfinished,omitzero"` // "init" or "recover"
	NewKeys    DeviceKeyNames `json:"newKeys,omitzero"`    // the keys that the unfinished step has created

	NewSheet jws.Multikey `json:"newSheet,omitzero"` // the new key, while a lost recovery sheet is being replaced
}

// DeviceKeyNames has the names of one device's keys in the wallet directory.
type DeviceKeyNames struct {
	Rotation string `json:"rotation"`
	Grant    string `json:"grant"`
	Auth     string `json:"auth"`
}

const ownerFile = "owner.json"

// ReadOwner returns the owner of a wallet directory, or the zero Owner if it has none.
func ReadOwner(dir wallet.Dir) (o Owner, err error) {
	if dir == "" {
		return o, nil
	}

	path := FilePath(dir, ownerFile)
	err = ReadJSON(path, &o)
	if errors.Is(err, fs.ErrNotExist) {
		return o, nil
	}
	if err != nil {
		return o, err
	}

	_, wrong := registry.ParseID(string(o.Passport))
	if wrong != nil && (o.Passport != "" || o.IsSetUp()) {
		return o, DamagedFileError(path, wrong)
	}
	return o, nil
}

// IsSetUp reports whether the wallet's set-up is complete, which means that the passport lists the device's keys.
func (o Owner) IsSetUp() bool { return o.Keys != DeviceKeyNames{} }

// CheckSetUp returns an error of kind Invalid if the wallet directory has no passport to open.
func (o Owner) CheckSetUp(dir wallet.Dir) error {
	switch {
	case o.IsSetUp():
		return nil
	case o.Unfinished != "":
		return o.UnfinishedSetupError(dir)
	}
	return errtag.NoPassport.Wrap(registry.Errorf(registry.Invalid, "the wallet directory %s has no passport", dir))
}

// UnfinishedSetupError returns the error for a wallet directory whose set-up is unfinished.
func (o Owner) UnfinishedSetupError(dir wallet.Dir) error {
	return errtag.WalletSetupUnfinished.Wrap(registry.Errorf(registry.Invalid, "the set-up of the wallet directory %s was interrupted", dir), o.Unfinished)
}

func (o Owner) Write(dir wallet.Dir) error {
	o.V = FileFormatVersion
	return WriteJSON(FilePath(dir, ownerFile), o)
}

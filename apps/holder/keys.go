package holder

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

type keys struct{ rotation, grant, auth jws.PrivateKey }

func (dev *Device) readKeys(n walletdir.DeviceKeyNames) (k keys, err error) {
	for key, name := range map[*jws.PrivateKey]string{&k.rotation: n.Rotation, &k.grant: n.Grant, &k.auth: n.Auth} {
		file, _ := dev.Wallet.Dir.KeyFile(name)
		*key, err = dev.ReadKey(file)
		if errors.Is(err, keyfile.ErrWrongPassphrase) || errors.Is(err, keyfile.ErrEncrypted) || cause.IsLocalOSError(err) {
			return k, invalid("%v", err)
		} else if err != nil {
			return k, advice.KeyUnreadable.Wrap(invalid("%v: restore the file from a backup", err))
		}
	}
	return k, nil
}

// The list method adds the keys to record r, unless r already contains them. The "past" argument holds the operations that
// precede r. The rotation key is added with the lowest rank.
func (k keys) list(r *registry.Record, past []registry.Accepted) error {
	if rotation := k.rotation.Public().Multikey(); !r.Entitled(rotation) {
		r.Rotation = append(r.Rotation, rotation)
	}

	add := func(use registry.Use, key jws.Multikey) error {
		return wallet.AddKey(r, use, wallet.KeyID(past, r, use, key), key)
	}
	if err := add(registry.UseGrant, k.grant.Public().Multikey()); err != nil {
		return err
	}
	return add(registry.UseAuth, k.auth.Public().Multikey())
}

// newKeys creates a device's keys. If a key name is taken, it uses the next free one: grant, grant-2 and so on.
func newKeys(dir wallet.Dir) (n walletdir.DeviceKeyNames, err error) {
	for name, use := range map[*string]string{&n.Rotation: "rotation", &n.Grant: "grant", &n.Auth: "auth"} {
		algorithm := jws.Ed25519
		if use == "grant" {
			algorithm = jws.ES256 // companies verify grants, and most JWT libraries reject the alg "Ed25519"
		}
		key, err := jws.GenerateKey(algorithm)
		if err != nil {
			return n, err
		}

		*name = use
		for i := 2; ; i++ {
			_, err = dir.CreateKey(*name, key)
			if !errors.Is(err, fs.ErrExist) {
				break
			}
			*name = fmt.Sprintf("%s-%d", use, i)
		}
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// The begin method creates the keys for CreateWalletAndPassport or Recover, or reuses the keys of an interrupted attempt. The
// keys are written to disk before any record lists them.
func (dev *Device) begin(step string) (k keys, err error) {
	if dev.Owner.Unfinished != step {
		if dev.Owner.NewKeys, err = newKeys(dev.Wallet.Dir); err != nil {
			return k, err
		}
		dev.Owner.Unfinished = step
		if err := dev.Owner.Write(dev.Wallet.Dir); err != nil {
			return k, err
		}
	}
	return dev.readKeys(dev.Owner.NewKeys)
}

// finish makes the new keys the wallet's active keys.
func (dev *Device) finish() error {
	dev.Owner = walletdir.Owner{Passport: dev.Owner.Passport, Registry: dev.Owner.Registry, Keys: dev.Owner.NewKeys}
	return dev.Owner.Write(dev.Wallet.Dir)
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

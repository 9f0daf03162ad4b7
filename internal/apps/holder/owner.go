package holder

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/dcann/dcann/internal/core/walletdir"
	"github.com/dcann/dcann/internal/plumbing/errtag"
	"github.com/dcann/dcann/internal/plumbing/keyfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// Owner says whose wallet a directory is.
type Owner struct {
	V        int         `json:"v"`
	Passport registry.ID `json:"passport,omitzero"`
	Registry string      `json:"registry,omitzero"` // base URLs, with commas between them
	Keys     KeyNames    `json:"keys,omitzero"`     // empty until Init or Recover has finished

	Unfinished string   `json:"unfinished,omitzero"` // "init" or "recover"
	NewKeys    KeyNames `json:"newKeys,omitzero"`    // that the unfinished step has made
}

// KeyNames has the names of one device's keys in the wallet directory.
type KeyNames struct {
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

	path := walletdir.Path(dir, ownerFile)
	err = walletdir.Read(path, &o)
	if errors.Is(err, fs.ErrNotExist) {
		return o, nil
	}
	if err != nil {
		return o, err
	}

	_, wrong := registry.ParseID(string(o.Passport))
	if wrong != nil && (o.Passport != "" || o.Ready()) {
		return o, walletdir.Damaged(path, wrong)
	}
	return o, nil
}

// Ready reports whether the wallet has a passport, and keys that were listed in it.
func (o Owner) Ready() bool { return o.Keys != KeyNames{} }

// CheckReady says why a wallet directory has no passport to open. The error's kind is Invalid.
func (o Owner) CheckReady(dir wallet.Dir) error {
	switch {
	case o.Ready():
		return nil
	case o.Unfinished != "":
		return o.unfinished(dir)
	}
	return errtag.NoPassport.Of(invalid("the wallet directory %s has no passport", dir))
}

func (o Owner) unfinished(dir wallet.Dir) error {
	return errtag.Unfinished.Of(invalid("the set-up of the wallet directory %s was interrupted", dir), o.Unfinished)
}

// Write stores o in a wallet directory.
func (o Owner) Write(dir wallet.Dir) error {
	o.V = walletdir.Version
	return walletdir.Write(walletdir.Path(dir, ownerFile), o)
}

type keys struct{ rotation, grant, auth jws.PrivateKey }

func (dev *Device) readKeys(n KeyNames) (k keys, err error) {
	for key, name := range map[*jws.PrivateKey]string{&k.rotation: n.Rotation, &k.grant: n.Grant, &k.auth: n.Auth} {
		file, _ := dev.Wallet.Dir.KeyFile(name)
		*key, err = dev.ReadKey(file)
		if errors.Is(err, keyfile.ErrPassphrase) || errors.Is(err, keyfile.ErrSealed) {
			return k, invalid("%v", err)
		} else if err != nil {
			return k, errtag.KeyUnreadable.Of(invalid("%v: restore the file from a backup", err))
		}
	}
	return k, nil
}

// list adds the keys to the record that follows the operations past, unless it has them. The rotation key becomes its weakest.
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

// newKeys makes a device's keys. If a name is taken, the key gets the next free one: grant, grant-2 and so on.
func newKeys(dir wallet.Dir) (n KeyNames, err error) {
	for name, use := range map[*string]string{&n.Rotation: "rotation", &n.Grant: "grant", &n.Auth: "auth"} {
		algorithm := jws.Ed25519
		if use == "grant" {
			algorithm = jws.ES256 // companies verify grants, and most JWT libraries refuse the alg Ed25519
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

// begin makes the keys of an init or a recover, unless an interrupted one has. They are on disk before any
// record lists them.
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

// finish makes the new keys those of the wallet.
func (dev *Device) finish() error {
	dev.Owner = Owner{Passport: dev.Owner.Passport, Registry: dev.Owner.Registry, Keys: dev.Owner.NewKeys}
	return dev.Owner.Write(dev.Wallet.Dir)
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

package signing

import (
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// AddKeys adds the keys of --grant-key, --auth-key or --sign-key to r. Each argument is [ID=]FILE or
// [ID=]MULTIKEY.
func AddKeys(s *cli.Session, r *registry.Record, use registry.Use, args []string) error {
	for _, arg := range args {
		id, key, named := strings.Cut(arg, "=")
		if !named {
			id = ""
			key = arg
		}
		public, _, err := s.Keyring().PublicKey(key)
		if err != nil {
			return err
		}
		if err := wallet.AddKey(r, use, id, public); err != nil {
			return cli.Usage(err)
		}
	}
	return nil
}

// RotationHelp is the help of --rotation.
const RotationHelp = "keys that own it, strongest first: key files, or Multikeys (z6Mk…) of keys kept elsewhere"

// KeyHelp is the help of --key.
const KeyHelp = "key file of a rotation key to sign with"

// KeyEdit is a change of the listed keys. It is applied in the order of the fields.
type KeyEdit struct {
	Remove, Retire []string
	At             int64 // time of retirement
	Add            []Addition
}

// Addition holds the arguments of AddKeys.
type Addition struct {
	Use  registry.Use
	Args []string
}

// EditKeys applies e to the listed keys of r.
func EditKeys(s *cli.Session, r *registry.Record, e KeyEdit) error {
	for _, id := range e.Remove {
		if slices.Contains(e.Retire, id) {
			return cli.Usagef("--retire and --remove both name %q: choose one; a retired key stays listed in the record, "+
				"a removed one does not", id)
		}
		if err := wallet.RemoveKey(r, id); err != nil {
			return err
		}
	}
	for _, id := range e.Retire {
		if err := wallet.RetireKey(r, id, e.At); err != nil {
			return err
		}
	}
	for _, add := range e.Add {
		if err := AddKeys(s, r, add.Use, add.Args); err != nil {
			return err
		}
	}
	return nil
}

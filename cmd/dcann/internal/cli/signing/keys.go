package signing

import (
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/signkeys"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// AddKeys adds the keys of --grant-key, --auth-key or --sign-key to a new record. Each keySpec is [ID=]FILE or [ID=]MULTIKEY.
func AddKeys(s *program.Session, r *registry.Record, use registry.Use, keySpecs []string) error {
	return addKeys(s, r, nil, KeyAddition{Use: use, Args: keySpecs})
}

func addKeys(s *program.Session, r *registry.Record, past []registry.Accepted, add KeyAddition) error {
	for _, arg := range add.Args {
		id, key, named := strings.Cut(arg, "=")
		if !named {
			id = ""
			key = arg
		}
		public, _, err := s.Keyring().ResolvePublicKey(key)
		if err != nil {
			return err
		}

		if id == "" {
			id = wallet.KeyID(past, r, add.Use, public)
		} else if wallet.TakenKeyIDs(past, public)[id] {
			s.Say(signkeys.ReusedIDWarning, id)
		}
		if err := wallet.AddKey(r, add.Use, id, public); err != nil {
			return errtag.Usage(err)
		}
	}
	return nil
}

const RotationKeysFlagHelp = "rotation keys, strongest first: key files, or Multikeys (z6Mk…) of keys stored elsewhere"

const KeyFlagHelp = "rotation key file to sign with"

// KeyEdit is a change to a record's keys. Its fields are applied in the order of their declaration.
type KeyEdit struct {
	Remove, Retire []string
	At             int64 // time of retirement
	Add            []KeyAddition
}

// KeyAddition describes keys to add for one use, as in AddKeys.
type KeyAddition struct {
	Use  registry.Use
	Args []string
}

// EditKeys applies the given KeyEdit to the keys of the record r.
func EditKeys(s *program.Session, r *registry.Record, pastOperations []registry.Accepted, edit KeyEdit) error {
	for _, id := range edit.Remove {
		if slices.Contains(edit.Retire, id) {
			return errtag.Usagef("--retire and --remove both name %q: choose one; a retired key stays listed in the record, "+
				"a removed one does not", id)
		}
		if err := wallet.RemoveKey(r, id); err != nil {
			return err
		}
	}
	for _, id := range edit.Retire {
		if err := wallet.RetireKey(r, id, edit.At); err != nil {
			return err
		}
	}
	for _, add := range edit.Add {
		if err := addKeys(s, r, pastOperations, add); err != nil {
			return err
		}
	}
	return nil
}

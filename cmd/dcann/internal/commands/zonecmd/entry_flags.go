package zonecmd

// This file defines the flags of "dcann zone entry" that add keys to the zone or drop them from it.

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

type keyFlags struct{ accreditation, checkpoint, drop []string }

func (k *keyFlags) add(f *pflag.FlagSet) {
	f.StringArrayVar(&k.accreditation, "add-accreditation-key", nil, "add this accreditation `key`: a key file or a Multikey")
	f.StringArrayVar(&k.checkpoint, "add-checkpoint-key", nil, "add this `key` to the current log: a key file or a Multikey")
	f.StringArrayVar(&k.drop, "drop-key", nil,
		"end this accreditation or checkpoint `key`: a key file, a Multikey, or a log's key as in a trust file")
}

// apply adds and drops keys according to the flags. The entry must already list the keys in use.
func (k *keyFlags) apply(s *program.Session, entry *board.CountryChangeRequest) error {
	origin, _, _ := strings.Cut(entry.Logs[0].Key, "+")
	for _, arg := range k.accreditation {
		key, _, err := s.Keyring().ResolvePublicKey(arg)
		if err != nil {
			return err
		}
		if !slices.Contains(entry.Accreditation, key) {
			entry.Accreditation = append(entry.Accreditation, key)
		}
	}

	for _, arg := range k.checkpoint {
		_, key, err := readKey(s, arg, origin)
		if err != nil {
			return err
		}
		if key == "" {
			return errtag.Usagef("--add-checkpoint-key %s: expected an Ed25519 key", arg)
		}
		if !lists(entry, key) {
			entry.Logs = append(entry.Logs, federation.Log{Key: key})
		}
	}
	entry.DropKeys = slices.DeleteFunc(entry.DropKeys, func(key string) bool { return lists(entry, key) })

	for _, arg := range k.drop {
		if err := dropKey(s, entry, arg, origin); err != nil {
			return err
		}
	}
	return nil
}

// dropKey adds one --drop-key value to entry.DropKeys. If the value names a key file, the key's role is unknown. The key is then
// dropped both as an accreditation key and as a checkpoint key.
func dropKey(s *program.Session, entry *board.CountryChangeRequest, arg, origin string) error {
	forms := []string{input.TrimSpaceAndQuotes(arg)}
	if !strings.HasPrefix(forms[0], origin+"+") {
		key, logKey, err := readKey(s, arg, origin)
		if err != nil {
			return err
		}
		forms = []string{string(key), logKey}
	}

	for _, key := range forms {
		if lists(entry, key) {
			return errtag.Usagef("--drop-key %s: the registry still uses this key, and no lookup would verify without it. "+
				"First withdraw it with dcann policy next, or install another checkpoint key", arg)
		}
		if key != "" {
			entry.DropKeys = append(entry.DropKeys, key)
		}
	}
	return nil
}

// readKey reads a public key. It also returns logKey, the same key in verifier format for the log with the given origin. logKey
// is "" if the key cannot sign a log.
func readKey(s *program.Session, arg, origin string) (_ jws.Multikey, logKey string, _ error) {
	key, _, err := s.Keyring().ResolvePublicKey(arg)
	if err != nil {
		return "", "", err
	}
	public, err := jws.ParseMultikey(string(key))
	if err != nil {
		return "", "", err
	}
	logKey, _ = proof.VerifierKey(origin, public)
	return key, logKey, nil
}

// The function lists reports whether the given key is one of the entry's accreditation keys or checkpoint keys.
func lists(entry *board.CountryChangeRequest, key string) bool {
	return slices.Contains(entry.Accreditation, jws.Multikey(key)) ||
		slices.ContainsFunc(entry.Logs, func(l federation.Log) bool { return l.Key == key })
}

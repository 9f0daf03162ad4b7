package recordcmd

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// KeysToKeepFlags holds the flags that choose which keys to keep after a theft, a loss or the user's own mistake. There is no
// default: a thief signs with the owner's own keys, so the command cannot tell a theft from a mistake.
type KeysToKeepFlags struct {
	Rotation, Remove []string
	Keep             bool
}

// AddFlags adds --rotation, --remove and --keep-keys.
func (c *KeysToKeepFlags) AddFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&c.Rotation, "rotation", nil, "new "+signing.RotationKeysFlagHelp)
	f.StringSliceVar(&c.Remove, "remove", nil, "IDs of listed keys to remove")
	f.BoolVar(&c.Keep, "keep-keys", false, "keep all keys that --rotation and --remove do not drop, because nobody else has them")
}

func (c *KeysToKeepFlags) dropsKeys() bool { return len(c.Rotation)+len(c.Remove) > 0 }

// EditKeys applies --rotation and --remove to r, and then adds the given keys. r is the new version of the record, and history
// holds the earlier ones.
func (c *KeysToKeepFlags) EditKeys(s *program.Session, history *registry.Replay, r *registry.Record, additions ...signing.KeyAddition) error {
	rotation, _, err := s.Keyring().ResolveRotationKeys(c.Rotation)
	if err != nil {
		return err
	}
	if rotation != nil {
		r.Rotation = rotation
	}
	return program.ClassifyConfigError(signing.EditKeys(s, r, history.Operations(), signing.KeyEdit{Remove: c.Remove, Add: additions}))
}

// EditRecoveryDraft calls EditKeys on a draft that undoes operations. If the draft restores a rotation key that signed one of
// those operations, a thief may have that key. EditRecoveryDraft then fails unless the flags say whether to keep that key, and
// whether to keep the keys in Record.Keys.
func (c *KeysToKeepFlags) EditRecoveryDraft(s *program.Session, history *registry.Replay, d *wallet.Draft,
	additions ...signing.KeyAddition) error {
	signers := wallet.RestoredSigners(history, d)
	listed := slices.Clone(d.Record.Keys)
	if err := c.EditKeys(s, history, d.Record, additions...); err != nil || signers == nil {
		return err
	}

	for _, key := range wallet.RestoredSigners(history, d) {
		if c.Keep || c.Rotation != nil {
			s.Say("the key %s has signed an undone change, and stays in the rotation", key)
		}
	}
	if c.Rotation != nil {
		signers = nil
	}
	return c.RejectCompromisedKeys(s, d.Record, signers, listed)
}

// RejectCompromisedKeys returns an error if r keeps a key that may be compromised, unless --keep-keys was given. Such keys are
// the rotation keys that signed the undone changes (undoneSigners), and any of suspectKeys that can still sign for r.
func (c *KeysToKeepFlags) RejectCompromisedKeys(s *program.Session, r *registry.Record, undoneSigners []jws.Multikey,
	suspectKeys []registry.Key) error {
	if c.Keep {
		WarnOfKeysStillListed(s, suspectKeys, r)
		return nil
	}

	var doubts, flags []string
	if undoneSigners != nil {
		others := slices.DeleteFunc(slices.Clone(r.Rotation), func(key jws.Multikey) bool { return slices.Contains(undoneSigners, key) })
		doubts = append(doubts, "the rotation keys that signed the undone changes, "+render.JoinStrings(undoneSigners, ", "))
		flags = append(flags, "--rotation", render.JoinStrings(others, ","))
	}
	if ids, described := remainingKeys(suspectKeys, r); ids != nil {
		doubts = append(doubts, "the listed keys "+described)
		flags = append(flags, "--remove", strings.Join(ids, ","))
	}
	if doubts == nil {
		return nil
	}

	s.Say("if a thief or a lost device has these keys, remove them. What a removed listed key has signed becomes invalid: %s",
		cli.FormatCommandLine(slices.Concat(s.Args, flags)))
	s.Say("if only you have them, as after your own mistake, keep them: %s",
		cli.FormatCommandLine(slices.Concat(s.Args, []string{"--keep-keys"})))
	return errtag.Usagef("nothing was signed, because only you know whether somebody else has %s. Drop them with --rotation and "+
		"--remove, and add --keep-keys if any are to stay", strings.Join(doubts, ", or "))
}

// WarnOfKeysStillListed prints which of keysToCheck can still sign for the record.
func WarnOfKeysStillListed(s *program.Session, keysToCheck []registry.Key, record *registry.Record) {
	ids, described := remainingKeys(keysToCheck, record)
	if ids == nil {
		return
	}

	command := "dcann passport update"
	if record.Kind == registry.Organisation {
		command = "dcann org update"
	}
	s.Say("these keys stay listed: %s. If a lost device or a thief has one, remove it: %s --remove ID", described, command)
}

// remainingKeys returns the IDs of the listed keys that can still sign in r, and a description that includes their uses.
func remainingKeys(listed []registry.Key, r *registry.Record) (ids []string, described string) {
	var texts []string
	for _, k := range r.Keys {
		if k.Retired == nil && slices.ContainsFunc(listed, func(old registry.Key) bool { return old.Key == k.Key }) {
			ids = append(ids, k.ID)
			texts = append(texts, k.ID+" ("+render.FormatKeyUses(k.Use)+")")
		}
	}
	return ids, strings.Join(texts, ", ")
}

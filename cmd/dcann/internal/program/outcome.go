package program

import (
	"cmp"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
)

// outcome is what a run learns on its way about whether the whole job is done.
type outcome struct {
	typedTrust, typedPassphrase bool // on the command line: a variable is for many commands, and may be ignored
	usedPassphrase              atomic.Bool
	unproved                    error
	parent                      *Session // see Aside
}

// NoteGuards notes which guards the command line has. The root calls it before it reads the environment.
func (s *Session) NoteGuards(flags *pflag.FlagSet) {
	s.outcome.typedTrust = flags.Changed("trust")
	s.outcome.typedPassphrase = flags.Changed("passphrase-file")
}

// RefusePassphrase is for a command that is about to write secrets without a passphrase. It refuses a typed --passphrase-file,
// unless that has opened one of the command's keys, or one of laterKeys needs it. advice says how to encrypt the secrets.
func (s *Session) RefusePassphrase(advice string, laterKeys ...string) error {
	if !s.outcome.typedPassphrase || s.outcome.usedPassphrase.Load() {
		return nil
	}
	for _, name := range laterKeys {
		file, _ := s.Keyring().KeyPath(name)
		if key, _ := keyring.PeekKey(file); key.Sealed {
			return nil
		}
	}
	return EncryptsNothing(s.Command, advice)
}

// EncryptsNothing returns the refusal of --passphrase-file by a command that writes secrets.
func EncryptsNothing(c Command, advice string) error {
	return errtag.Usagef("--passphrase-file does not encrypt what %s writes: %s", c.CommandPath(), advice)
}

// notePassphraseUsed notes that the passphrase has been asked for, to open or to seal something.
func (s *Session) notePassphraseUsed() {
	cmp.Or(s.outcome.parent, s).outcome.usedPassphrase.Store(true)
}

// WarnOfIdlePassphrase says, once, that a typed --passphrase-file has had no effect. A server calls it when it is ready.
func (s *Session) WarnOfIdlePassphrase() {
	if s.outcome.typedPassphrase && !s.outcome.usedPassphrase.Swap(true) {
		s.Say("WARNING: --passphrase-file was not needed, and has encrypted nothing: this command read no encrypted key")
	}
}

// Aside returns a session that shares no settings with s, to check those of a server. Only the passphrase is the same.
func (s *Session) Aside(env map[string]string) *Session {
	return &Session{Stdin: s.Stdin, Stdout: io.Discard, Stderr: s.Stderr, Now: s.Now, Output: s.Output,
		PassphraseFile: s.PassphraseFile, Env: env, outcome: outcome{parent: s}}
}

// NoteUnproved notes that the proof of an accepted change has failed its check. The command goes on, so that the user gets the
// identifier or the recovery sheet. With a typed --trust, it then fails.
func (s *Session) NoteUnproved(cause error) {
	if s.outcome.typedTrust {
		s.outcome.unproved = cause
	}
}

// Conclude returns the error of a run whose command has returned none.
func (s *Session) Conclude() error {
	s.WarnOfIdlePassphrase()
	if s.outcome.unproved != nil {
		return fmt.Errorf("the change is made, so do not repeat it, but --trust does not confirm it: %w", s.outcome.unproved)
	}
	return nil
}

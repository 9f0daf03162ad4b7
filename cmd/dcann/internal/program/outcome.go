package program

import (
	"fmt"

	"github.com/spf13/pflag"
)

// outcome is what a run learns on its way about whether the whole job is done.
type outcome struct {
	typedTrust, typedPassphrase bool // on the command line: a variable is for many commands, and may be ignored
	usedPassphrase              bool
	unproved                    error
}

// NoteGuards notes which guards the command line has. The root calls it before it reads the environment.
func (s *Session) NoteGuards(flags *pflag.FlagSet) {
	s.outcome.typedTrust = flags.Changed("trust")
	s.outcome.typedPassphrase = flags.Changed("passphrase-file")
}

// RefusePassphrase is for a command that is about to write secrets without a passphrase. It refuses a typed --passphrase-file,
// unless that has opened one of the command's keys. advice says how to encrypt them.
func (s *Session) RefusePassphrase(advice string) error {
	if !s.outcome.typedPassphrase || s.outcome.usedPassphrase {
		return nil
	}
	return Usagef("--passphrase-file does not encrypt what %s writes: %s", s.Command.CommandPath(), advice)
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
	if s.outcome.typedPassphrase && !s.outcome.usedPassphrase && s.Command.Flags().Lookup("config") == nil {
		s.Say("WARNING: --passphrase-file was not needed, and has encrypted nothing: this command read no encrypted key")
	}
	if s.outcome.unproved != nil {
		return fmt.Errorf("the change is made, so do not repeat it, but --trust does not confirm it: %w", s.outcome.unproved)
	}
	return nil
}

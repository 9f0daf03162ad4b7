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

// An outcome holds the events of a run that FinishCommand must report, even if the command itself succeeds.
type outcome struct {
	// These fields are true if --trust and --passphrase-file are on the command line. An environment variable does not count,
	// because it applies to many commands, and so may be ignored.
	typedTrust, typedPassphrase bool
	usedPassphrase              atomic.Bool
	unproved                    error
	parent                      *Session // see NewIsolatedSession
}

// RememberExplicitFlags records whether --trust and --passphrase-file are on the command line. The root command calls it before
// setting flags from environment variables.
func (s *Session) RememberExplicitFlags(flags *pflag.FlagSet) {
	s.outcome.typedTrust = flags.Changed("trust")
	s.outcome.typedPassphrase = flags.Changed("passphrase-file")
}

// RejectUnusedPassphrase is called by a command that is about to write unencrypted secrets. It returns an error if
// --passphrase-file is on the command line but is not needed. The passphrase is needed if the session has used it to decrypt a
// key, or if one of keyFilesToRead requires it. The advice tells the user how to encrypt the secrets.
func (s *Session) RejectUnusedPassphrase(advice string, keyFilesToRead ...string) error {
	if !s.outcome.typedPassphrase || s.outcome.usedPassphrase.Load() {
		return nil
	}
	for _, name := range keyFilesToRead {
		file, _ := s.Keyring().ResolveKeyPath(name)
		if key, _ := keyring.ReadWithoutDecrypting(file); key.Encrypted {
			return nil
		}
	}
	return UnusedPassphraseError(s.Command, advice)
}

// UnusedPassphraseError returns the usage error for --passphrase-file on a command that writes unencrypted secrets.
func UnusedPassphraseError(c Command, advice string) error {
	return errtag.Usagef("--passphrase-file does not encrypt what %s writes: %s", c.CommandPath(), advice)
}

// notePassphraseUsed records that the passphrase was requested, to decrypt or encrypt something.
func (s *Session) notePassphraseUsed() {
	cmp.Or(s.outcome.parent, s).outcome.usedPassphrase.Store(true)
}

// WarnOfUnusedPassphrase warns, at most once, if --passphrase-file is on the command line but has had no effect. A server calls
// it when it is ready.
func (s *Session) WarnOfUnusedPassphrase() {
	if s.outcome.typedPassphrase && !s.outcome.usedPassphrase.Swap(true) {
		s.Say("WARNING: --passphrase-file was not needed, and has encrypted nothing: this command read no encrypted key")
	}
}

// NewIsolatedSession returns a session for checking a server's settings. From s, it inherits only the passphrase and the output
// format.
func (s *Session) NewIsolatedSession(env map[string]string) *Session {
	return &Session{Stdin: s.Stdin, Stdout: io.Discard, Stderr: s.Stderr, Now: s.Now, Output: s.Output,
		PassphraseFile: s.PassphraseFile, Env: env, outcome: outcome{parent: s}}
}

// RecordProofFailure records that the proof of an accepted change failed verification. The command continues, so that the user
// still gets the identifier or the recovery sheet. If --trust is on the command line, FinishCommand then returns an error.
func (s *Session) RecordProofFailure(cause error) {
	if s.outcome.typedTrust {
		s.outcome.unproved = cause
	}
}

// FinishCommand is called after a command succeeds. It warns about an unused passphrase, and returns any error saved by
// RecordProofFailure.
func (s *Session) FinishCommand() error {
	s.WarnOfUnusedPassphrase()
	if s.outcome.unproved != nil {
		return fmt.Errorf("the change is made, so do not repeat it, but --trust does not confirm it: %w", s.outcome.unproved)
	}
	return nil
}

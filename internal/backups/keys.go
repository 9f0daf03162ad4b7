package backups

import (
	"bytes"
	"fmt"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/process"
)

// maxKeyFile is the size of the largest file of recipients or identities, in bytes.
const maxKeyFile = 1 << 20

// ageIntro begins a binary age file (c2sp.org/age).
const ageIntro = "age-encryption.org/"

func isArmored(start []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(start), []byte(armor.Header))
}

func isEncrypted(start []byte) bool {
	return bytes.HasPrefix(start, []byte(ageIntro)) || isArmored(start)
}

// readRecipients returns the keys of the settings and of the flags. Neither replaces the other: the operator may restore with any.
func (o *Output) readRecipients() ([]age.Recipient, error) {
	all, err := o.settings.ParseRecipients()
	if err != nil {
		return nil, err
	}

	for _, value := range o.recipients {
		recipients, err := process.ParseRecipients(value)
		if err != nil {
			return nil, fmt.Errorf("--recipient: %w", err)
		}
		all = append(all, recipients...)
	}

	for _, path := range o.recipientsFiles {
		text, err := input.ReadFile(path, maxKeyFile)
		if err != nil {
			return nil, fmt.Errorf("--recipients-file: %w", err)
		}

		recipients, err := process.ParseRecipients(string(text))
		if err != nil {
			return nil, fmt.Errorf("--recipients-file %s: %w", path, err)
		}
		all = append(all, recipients...)
	}
	return all, nil
}

// readIdentities reads a file of age-keygen, or standard input for "-". The file may be encrypted with a passphrase.
func readIdentities(s *program.Session, path string) ([]age.Identity, error) {
	var saved []byte
	var err error
	if path == "-" {
		saved, err = program.ReadLimited(s.Stdin, "standard input", maxKeyFile)
	} else {
		saved, err = program.ReadAtMost(path, maxKeyFile)
	}
	if err != nil {
		return nil, err
	}

	text, err := input.Text(saved, "the file")
	if isEncrypted(saved) || isArmored(text) {
		text, err = s.Keyring().Unseal(path, saved)
	}
	if err != nil {
		return nil, err
	}

	identities, err := age.ParseIdentities(process.TrimLines(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%w: expected a file of age-keygen, with a line that begins with AGE-SECRET-KEY-", err)
	}
	return identities, nil
}

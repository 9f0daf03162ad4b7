package backups

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/input"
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

// readRecipients returns the keys of --recipient and --recipients-file. A value or a file without a key is an error, so
// that a mistake never gives a plain backup.
func readRecipients(values, paths []string) (all []age.Recipient, _ error) {
	for _, value := range values {
		recipients, err := parseRecipients(value)
		if err != nil {
			return nil, fmt.Errorf("--recipient: %w", err)
		}
		all = append(all, recipients...)
	}

	for _, path := range paths {
		text, err := input.ReadFile(path, maxKeyFile)
		if err != nil {
			return nil, fmt.Errorf("--recipients-file: %w", err)
		}

		recipients, err := parseRecipients(string(text))
		if err != nil {
			return nil, fmt.Errorf("--recipients-file %s: %w", path, err)
		}
		all = append(all, recipients...)
	}
	return all, nil
}

func parseRecipients(text string) ([]age.Recipient, error) {
	if isSecretKey(text) {
		return nil, errors.New("this is a secret key, which must stay off the server: give its public key, which age-keygen -y prints")
	}

	recipients, err := age.ParseRecipients(trimLines(text))
	if err != nil {
		return nil, fmt.Errorf("%w: expected a public key of age-keygen, which begins with age1", err)
	}
	return recipients, nil
}

func isSecretKey(text string) bool { return strings.Contains(strings.ToUpper(text), "AGE-SECRET-KEY-") }

// readIdentities reads a file of age-keygen, or standard input for "-". The file may be encrypted with a passphrase.
func readIdentities(s *cli.Session, path string) ([]age.Identity, error) {
	var saved []byte
	var err error
	if path == "-" {
		saved, err = cli.ReadLimited(s.Stdin, "standard input", maxKeyFile)
	} else {
		saved, err = cli.ReadAtMost(path, maxKeyFile)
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

	identities, err := age.ParseIdentities(trimLines(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%w: expected a file of age-keygen, with a line that begins with AGE-SECRET-KEY-", err)
	}
	return identities, nil
}

// trimLines removes the blanks that pasting leaves around each line.
func trimLines(text string) io.Reader {
	var trimmed bytes.Buffer
	for line := range strings.Lines(text) {
		trimmed.WriteString(input.Trim(line) + "\n")
	}
	return &trimmed
}

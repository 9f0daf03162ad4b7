package backupflags

import (
	"fmt"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
)

// maxKeyFile is the maximum size in bytes of an age recipients or identity file.
const maxKeyFile = 1 << 20

// IdentityFiles holds the paths given with --identity.
type IdentityFiles []string

// AddTo registers --identity on c.
func (files *IdentityFiles) AddTo(c *cobra.Command) {
	c.Flags().StringArrayVar((*[]string)(files), "identity", nil,
		"age identity `file` to decrypt the backup, or - for standard input; can be repeated")
}

// NewBackupInput returns a backups.Input that decrypts backups with these identity files.
func (files IdentityFiles) NewBackupInput(s *program.Session, backupSettings settings.BackupSettings) *backups.Input {
	read := func(path string) ([]age.Identity, error) {
		if settings.ContainsAgeSecretKey(path) {
			return nil, errtag.Usagef("--identity is a secret key: expected the name of a file that has the key")
		}
		identities, err := readIdentities(s, path)
		if err != nil {
			return nil, errtag.Usagef("--identity %s: %w", path, err)
		}
		return identities, nil
	}
	return &backups.Input{Env: NewBackupEnv(s, backupSettings), Stdin: s.Stdin, KeyFiles: files, ReadKeyFile: read}
}

// readIdentities reads an age identity file, or standard input for "-". The file may be encrypted with a passphrase.
func readIdentities(s *program.Session, path string) ([]age.Identity, error) {
	var saved []byte
	var err error
	if path == "-" {
		saved, err = input.ReadLimited(s.Stdin, "standard input", maxKeyFile)
	} else {
		saved, err = program.ReadRawFile(path, maxKeyFile)
	}
	if err != nil {
		return nil, err
	}

	text, err := input.DecodeText(saved, "the file")
	if backups.IsAgeEncrypted(saved) || backups.IsAgeEncrypted(text) {
		text, err = s.Keyring().DecryptWithPassphrase(path, saved)
	}
	if err != nil {
		return nil, err
	}

	identities, err := age.ParseIdentities(settings.NewTrimmedLinesReader(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%w: expected a file of age-keygen, with a line that begins with AGE-SECRET-KEY-", err)
	}
	return identities, nil
}

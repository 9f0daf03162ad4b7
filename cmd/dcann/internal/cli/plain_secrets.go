package cli

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// UnencryptedSecretsAnnotation marks a command that writes secrets and never encrypts them with a passphrase. The annotation's
// value tells the user how to encrypt them.
const UnencryptedSecretsAnnotation = "plain secrets"

// EncryptKeysAdvice is the value of UnencryptedSecretsAnnotation for a command that generates several keys.
const EncryptKeysAdvice = "leave it out, and encrypt the new keys afterwards with dcann key seal"

// AnnotateUnencryptedSecrets makes the root command reject --passphrase-file for c, with the given advice. Do not use it for a
// command that may need the passphrase to decrypt a key. Such a command calls Session.RejectUnusedPassphrase instead.
func AnnotateUnencryptedSecrets(c *cobra.Command, advice string) {
	annotate(c, UnencryptedSecretsAnnotation, advice)
}

// RejectUnusedPassphraseFlag rejects --passphrase-file for a command marked with AnnotateUnencryptedSecrets. The root command
// calls it before reading environment variables.
func RejectUnusedPassphraseFlag(c *cobra.Command) error {
	if advice := c.Annotations[UnencryptedSecretsAnnotation]; advice != "" && c.Flags().Changed("passphrase-file") {
		return program.UnusedPassphraseError(c, advice)
	}
	return nil
}

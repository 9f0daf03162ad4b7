package cli

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// UnencryptedSecretsAnnotation is the annotation of a command that writes secrets and never encrypts them with a passphrase. Its value is advice
// on how to encrypt them.
const UnencryptedSecretsAnnotation = "plain secrets"

// EncryptKeysAdvice is the UnencryptedSecretsAnnotation advice for a command that generates several keys.
const EncryptKeysAdvice = "leave it out, and encrypt the new keys afterwards with dcann key seal"

// MarkWritesUnencryptedSecrets makes the root command reject --passphrase-file for c, with the given advice. A command that may need the
// passphrase to decrypt a key calls Session.RejectUnusedPassphrase instead.
func MarkWritesUnencryptedSecrets(c *cobra.Command, advice string) {
	annotate(c, UnencryptedSecretsAnnotation, advice)
}

// RejectIneffectivePassphrase rejects --passphrase-file for a command marked with MarkWritesUnencryptedSecrets. The root command calls it before
// reading environment variables.
func RejectIneffectivePassphrase(c *cobra.Command) error {
	if advice := c.Annotations[UnencryptedSecretsAnnotation]; advice != "" && c.Flags().Changed("passphrase-file") {
		return program.UnusedPassphraseError(c, advice)
	}
	return nil
}

package cli

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// PlainSecrets is the annotation of a command that writes secrets, and never uses a passphrase. Its value says how to encrypt them.
const PlainSecrets = "plain secrets"

// SealAfterwards is the advice for a command that makes several keys.
const SealAfterwards = "leave it out, and encrypt the new keys afterwards with dcann key seal"

// WritesPlainSecrets makes the root refuse --passphrase-file for c, with this advice. A command that may need the
// passphrase to open a key calls Session.RefusePassphrase instead.
func WritesPlainSecrets(c *cobra.Command, advice string) { annotate(c, PlainSecrets, advice) }

// CheckPlainSecrets refuses --passphrase-file where it would encrypt nothing. The root calls it before it reads the environment.
func CheckPlainSecrets(c *cobra.Command) error {
	if advice := c.Annotations[PlainSecrets]; advice != "" && c.Flags().Changed("passphrase-file") {
		return program.EncryptsNothing(c, advice)
	}
	return nil
}

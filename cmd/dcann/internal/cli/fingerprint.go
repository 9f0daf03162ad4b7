package cli

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// HashCommandLine returns a hash of the running command, its arguments and its local flags. For a key file, the public key is
// hashed instead of the path, so the hash changes if the file holds another key. Outboxes store the hash, so it must not change
// between releases.
func HashCommandLine(s *program.Session) string {
	c := s.Command
	h := sha256.New()
	fmt.Fprintf(h, "%s %q\n", c.CommandPath(), c.Flags().Args())

	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || f.Name == "yes" {
			return
		}

		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = slices.Clone(list.GetSlice())
		}
		for i, value := range values {
			if f.Name == "rotation" || strings.HasSuffix(f.Name, "key") {
				values[i] = keyNamed(s, value)
			}
		}
		fmt.Fprintf(h, "%s %q\n", f.Name, values)
	})
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// keyNamed takes a flag value of the form [ID=]FILE, and replaces FILE with the public key in that file. The value is returned
// unchanged if FILE is a pipe or contains no key.
func keyNamed(s *program.Session, value string) string {
	id, file, named := strings.Cut(value, "=")
	if !named {
		id = ""
		file = value
	}
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return value // do not read a pipe here, because it can be read only once
	}
	public, _, err := s.Keyring().ResolvePublicKey(file)
	if err != nil {
		return value
	}
	return id + "=" + string(public)
}

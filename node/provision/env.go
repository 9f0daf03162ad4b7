package provision

import (
	"io"
	"time"

	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/node"
)

// Dependencies is what this package needs from its caller.
type Dependencies struct {
	Now    func() time.Time
	Notify func(format string, args ...any) // reports a warning or progress
	Keys   *keyring.Keyring

	// The remaining fields read and edit a node's settings file. The caller implements them, because the file is parsed by the
	// same rules as the caller's flags.

	// ReadConfig reads and validates a settings file, without applying flags or environment variables.
	ReadConfig func(path string) (node.Config, error)

	// ParseConfig is like ReadConfig, but reads the settings from a reader. The file at path need not exist yet.
	ParseConfig func(text io.Reader, path string) (node.Config, error)

	// RawSettings returns a file's settings as they are written, keyed by name.
	RawSettings func(path string) (map[string]string, error)

	// ReferencedFiles returns the input files that a settings file refers to. path must be absolute.
	ReferencedFiles func(path string) ([]string, error)

	// ReplaceSetting replaces the named setting with the given lines, and returns the new text. The saved argument is the current
	// text of the file at path.
	ReplaceSetting func(saved []byte, path, name string, lines []string) ([]byte, error)
}

package provision

import (
	"io"
	"time"

	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/node"
)

// Env is what provisioning needs from its caller.
type Env struct {
	Now  func() time.Time
	Say  func(format string, args ...any) // reports a warning or progress
	Keys *keyring.Keyring

	// The other fields read and edit a node's settings file. The caller has the rules, since they are those of its flags.

	// ReadConfig returns the checked configuration that a file alone describes.
	ReadConfig func(path string) (node.Config, error)

	// ParseConfig is ReadConfig for the text of a file that may not be at path yet.
	ParseConfig func(text io.Reader, path string) (node.Config, error)

	// SettingsIn returns the values in a file as they are written, by name.
	SettingsIn func(path string) (map[string]string, error)

	// FilesOf returns the files that the settings in a file name for reading. path is absolute.
	FilesOf func(path string) ([]string, error)

	// ReplaceSetting returns the text of the file at path with lines in place of the named setting.
	ReplaceSetting func(saved []byte, path, name string, lines []string) ([]byte, error)
}

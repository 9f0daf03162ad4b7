package keyring

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// Env is what a Keyring needs from its caller. Each method is called only when its result is needed, so the caller may still
// be reading its settings when it makes the Keyring.
type Env interface {
	// WalletDir returns the directory in which keys are found by name. It is empty if there is none.
	WalletDir() wallet.Dir

	// GivenPassphrase returns the path of a file whose first line is the passphrase, and the passphrase that counts if there is no
	// such path. Both may be empty.
	GivenPassphrase() (file, passphrase string)

	// AskSecret reads a line from a person without showing it. The error is ErrNoTerminal if there is nobody to ask.
	AskSecret(prompt string) (string, error)

	// Say reports a mistyped passphrase.
	Say(format string, args ...any)
}

// Keyring finds and reads the keys of one run. It asks for each passphrase once.
type Keyring struct {
	env        Env
	passphrase string               // the one that was given, or typed last
	unsealed   map[string]unsealing // by the content of the file

	unattended bool
	noPrompts  bool
	agentKeys  []jws.PrivateKey
}

// New returns a keyring that has read no key yet.
func New(env Env) *Keyring { return &Keyring{env: env} }

// Signer is a private key and the name of its file. Pass it on instead of reading the file again, because the
// file may be a pipe.
type Signer struct {
	jws.PrivateKey
	File string
	Kept bool // the file is in the wallet directory
}

// Key reads the private key that a flag names: a key file or, if there is no such file, the name of a key in
// the wallet directory. Its errors are usage errors.
func (ring *Keyring) Key(name string) (Signer, error) {
	file, kept := ring.KeyPath(name)
	key, err := ring.ReadKey(file)
	if err != nil && !exists(file) {
		return Signer{}, errtag.Usagef("%w%s", err, ring.nearKey(name))
	} else if err != nil {
		return Signer{}, errtag.Usage(err)
	}
	return Signer{key, file, kept}, nil
}

// KeyPath returns the file of the key that a flag names.
func (ring *Keyring) KeyPath(name string) (file string, kept bool) {
	if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
		return name, false
	}
	file, ok := ring.env.WalletDir().KeyFile(name)
	if !ok {
		return name, false
	}
	if _, err := os.Stat(file); err != nil {
		return name, false
	}
	return file, true
}

// PublicKey returns the key that a flag names: a Multikey, or the public key in a file that Key would find. private
// is nil unless that file has the private key.
func (ring *Keyring) PublicKey(arg string) (public jws.Multikey, private *Signer, err error) {
	if key, err := jws.ParseMultikey(arg); err == nil {
		return key.Multikey(), nil, nil
	}

	file, kept := ring.KeyPath(arg)
	k, err := ring.OpenKey(file)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !exists(file):
		return ring.typedKey(arg)
	case err != nil:
		return "", nil, errtag.Usage(err)
	case k.Private != nil:
		private = &Signer{*k.Private, file, kept}
	}
	return k.Public.Multikey(), private, nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// typedKey is PublicKey for an argument that names no file.
func (ring *Keyring) typedKey(arg string) (jws.Multikey, *Signer, error) {
	key, err := keyfile.ParseMultikey(arg)
	if err == nil {
		return key.Multikey(), nil, nil
	}

	text := input.Token(arg)
	looksLikeKey := len(text) > 40 && text[0] == 'z' && !strings.ContainsAny(text, "/.")
	if looksLikeKey {
		return "", nil, errtag.Usagef("key %q is mistyped: %v", arg, err)
	}
	return "", nil, errtag.Usagef("key %q: expected a key file, or a Multikey (z6Mk… or zDn…), or the name of a key in your "+
		"wallet directory%s", arg, ring.nearKey(arg))
}

// nearKey returns the end of a message that names a key of the wallet directory that name may mean.
func (ring *Keyring) nearKey(name string) string {
	names, _ := ring.env.WalletDir().Keys()
	return input.DidYouMean(name, names)
}

// Rotation reads the keys of --rotation, strongest first. Each is a key file, or the Multikey of a key that
// is kept elsewhere. strongest is the first key that comes from a file, or nil.
func (ring *Keyring) Rotation(args []string) (keys []jws.Multikey, strongest *Signer, err error) {
	for _, arg := range args {
		public, private, err := ring.PublicKey(arg)
		if err != nil {
			return nil, nil, err
		}
		keys = append(keys, public)
		if strongest == nil && private != nil {
			strongest = private
		}
	}
	return keys, strongest, nil
}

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

// Env is what a Keyring needs from its caller. The methods are called lazily, so the caller may create the Keyring before it has
// finished reading its settings.
type Env interface {
	// WalletDir returns the directory in which keys are looked up by name, or "" if there is none.
	WalletDir() wallet.Dir

	// GivenPassphrase returns the configured passphrase, either directly or as the path of a file whose first line holds it. The
	// file takes precedence. Both results may be empty.
	GivenPassphrase() (file, passphrase string)

	// AskSecret prompts for a line of input without echoing it. It returns ErrNoTerminal if there is no terminal.
	AskSecret(prompt string) (string, error)

	// Say reports a mistyped passphrase.
	Say(format string, args ...any)
}

// Keyring finds and reads the keys for one command invocation. It prompts for each passphrase only once.
type Keyring struct {
	env        Env
	passphrase string                   // the configured passphrase, or the last one typed
	decrypted  map[string]decryptResult // keyed by the encrypted file's content

	unattended bool
	noPrompts  bool
	agentKeys  []jws.PrivateKey
}

func New(env Env) *Keyring { return &Keyring{env: env} }

// Signer is a private key and the name of its file. Reuse the Signer instead of reading the file again: the file may be a pipe,
// which can be read only once.
type Signer struct {
	jws.PrivateKey
	File     string
	InWallet bool // the file is in the wallet directory
}

// LoadSigner reads the private key that a flag names. The flag's value is the path of a key file. If there is no such file, the
// value is the name of a key in the wallet directory. All errors are usage errors.
func (ring *Keyring) LoadSigner(nameOrPath string) (Signer, error) {
	file, inWallet := ring.ResolveKeyPath(nameOrPath)
	key, err := ring.ReadPrivateKey(file)
	if err != nil && !exists(file) {
		return Signer{}, errtag.Usagef("%w%s", err, ring.nearKey(nameOrPath))
	} else if err != nil {
		return Signer{}, errtag.Usage(err)
	}
	return Signer{key, file, inWallet}, nil
}

// ResolveKeyPath resolves a key flag's value to a file path. inWallet reports whether the key was found by name in the wallet
// directory.
func (ring *Keyring) ResolveKeyPath(nameOrPath string) (file string, inWallet bool) {
	if _, err := os.Stat(nameOrPath); !errors.Is(err, fs.ErrNotExist) {
		return nameOrPath, false
	}
	file, ok := ring.env.WalletDir().KeyFile(nameOrPath)
	if !ok {
		return nameOrPath, false
	}
	if _, err := os.Stat(file); err != nil {
		return nameOrPath, false
	}
	return file, true
}

// ResolvePublicKey resolves a flag's value to a public key. The value is a Multikey, or any path or name that LoadSigner
// accepts. The result "private" is nil unless the file holds the private key.
func (ring *Keyring) ResolvePublicKey(keyOrFile string) (public jws.Multikey, private *Signer, err error) {
	if key, err := jws.ParseMultikey(keyOrFile); err == nil {
		return key.Multikey(), nil, nil
	}

	file, inWallet := ring.ResolveKeyPath(keyOrFile)
	k, err := ring.ReadAndDecryptKey(file)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !exists(file):
		return ring.typedKey(keyOrFile)
	case err != nil:
		return "", nil, errtag.Usage(err)
	case k.Private != nil:
		private = &Signer{*k.Private, file, inWallet}
	}
	return k.Public.Multikey(), private, nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// typedKey parses a pasted Multikey. ResolvePublicKey calls it for an argument that is not a file.
func (ring *Keyring) typedKey(arg string) (jws.Multikey, *Signer, error) {
	key, err := keyfile.ParseMultikey(arg)
	if err == nil {
		return key.Multikey(), nil, nil
	}

	text := input.CleanToken(arg)
	looksLikeKey := len(text) > 40 && text[0] == 'z' && !strings.ContainsAny(text, "/.")
	if looksLikeKey {
		return "", nil, errtag.Usagef("key %q is mistyped: %v", arg, err)
	}
	return "", nil, errtag.Usagef("key %q: expected a key file, or a Multikey (z6Mk… or zDn…), or the name of a key in your "+
		"wallet directory%s", arg, ring.nearKey(arg))
}

// nearKey returns a "did you mean" suffix that suggests similarly named keys in the wallet directory.
func (ring *Keyring) nearKey(name string) string {
	names, _ := ring.env.WalletDir().Keys()
	return input.DidYouMean(name, names)
}

// ResolveRotationKeys resolves the values of --rotation, which are ordered strongest first. Each is a key file, or the Multikey
// of a key that is stored elsewhere. The result "strongest" is the first key whose private key is available, or nil.
func (ring *Keyring) ResolveRotationKeys(keysOrFiles []string) (keys []jws.Multikey, strongest *Signer, err error) {
	for _, arg := range keysOrFiles {
		public, private, err := ring.ResolvePublicKey(arg)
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

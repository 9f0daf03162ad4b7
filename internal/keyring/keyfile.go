package keyring

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/registry/jws"
)

// KeyFile holds the content of a key file, and the key that was parsed from it.
type KeyFile struct {
	keyfile.Key
	Path      string
	Plain     []byte // the unencrypted content; nil until an encrypted file is decrypted
	Encrypted bool
	Saved     []byte // the file as it is on disk
}

// ReadWithoutDecrypting reads a key file without decrypting it. Like ssh, it rejects an unencrypted private key that other users
// can access. The error is fs.ErrNotExist if the file is missing.
func ReadWithoutDecrypting(path string) (KeyFile, error) {
	f, err := hostfs.Open(path)
	if err != nil {
		return KeyFile{}, fmt.Errorf("key file: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return KeyFile{}, fmt.Errorf("key file: %w", err)
	}

	k := KeyFile{Path: path}
	if k.Saved, err = input.ReadLimited(f, path, keyfile.MaxBytes); err != nil {
		return KeyFile{}, fmt.Errorf("key file: %w", err)
	}

	k.Key, err = keyfile.Parse(k.Saved)
	switch {
	case errors.Is(err, keyfile.ErrEncrypted):
		k.Encrypted = true
	case err != nil:
		return KeyFile{}, fmt.Errorf("key file %s: %w", path, err)
	case k.Private != nil && k.Agent == nil && info.Mode().IsRegular() && othersHaveAccess(info):
		return KeyFile{}, fmt.Errorf("key file %s has mode %04o: others can read it; expected 0600 (chmod 600 %[1]s)",
			path, info.Mode().Perm())
	default:
		k.Plain = k.Saved
	}
	return k, nil
}

// ReadAndDecryptKey reads a key file like ReadWithoutDecrypting, and decrypts it if needed. A Keyring decrypts each file only
// once. ReadAndDecryptKey is not safe for concurrent use.
func (ring *Keyring) ReadAndDecryptKey(path string) (KeyFile, error) {
	k, err := ReadWithoutDecrypting(path)
	if err != nil {
		return k, err
	}
	return ring.DecryptKey(k)
}

// DecryptKey decrypts and parses a key file that ReadWithoutDecrypting returned. It returns an unencrypted file unchanged.
func (ring *Keyring) DecryptKey(k KeyFile) (KeyFile, error) {
	if k.Plain != nil {
		return k, nil
	}

	opened, known := ring.decrypted[string(k.Saved)]
	if !known {
		opened.plain, opened.err = ring.DecryptWithPassphrase(k.Path, k.Saved)
		if ring.decrypted == nil {
			ring.decrypted = map[string]decryptResult{}
		}
		ring.decrypted[string(k.Saved)] = opened
	}

	err := opened.err
	k.Plain = opened.plain
	if err == nil {
		k.Key, err = keyfile.Parse(k.Plain)
	}
	if err != nil {
		return KeyFile{}, fmt.Errorf("key file %s: %w", k.Path, err)
	}
	return k, nil
}

// decryptResult is the cached result of decrypting one key file.
type decryptResult struct {
	plain []byte
	err   error
}

// ReadPrivateKey opens a key file and returns its private key. It fails if the file holds only a public key.
func (ring *Keyring) ReadPrivateKey(path string) (jws.PrivateKey, error) {
	k, err := ring.ReadAndDecryptKey(path)
	switch {
	case err != nil:
		return jws.PrivateKey{}, err
	case k.Private == nil:
		return jws.PrivateKey{}, fmt.Errorf("key file %s has only a public key: signing needs the private key", path)
	case k.Agent != nil && ring.unattended:
		key := k.Agent.Signer(keyfile.ServerTimeout)
		ring.agentKeys = append(ring.agentKeys, key)
		return key, nil
	}
	return *k.Private, nil
}

// UseShortSSHAgentTimeout makes all ssh-agent keys that are read afterwards sign with the short keyfile.ServerTimeout, in place
// of keyfile.CommandTimeout. Servers call it.
func (ring *Keyring) UseShortSSHAgentTimeout() { ring.unattended = true }

// AgentKeys returns the ssh-agent keys that ReadPrivateKey has read since UseShortSSHAgentTimeout was called.
func (ring *Keyring) AgentKeys() []jws.PrivateKey { return ring.agentKeys }

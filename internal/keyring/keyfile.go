package keyring

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/registry/jws"
)

// KeyFile is a key file that has been read.
type KeyFile struct {
	keyfile.Key
	Path   string
	Plain  []byte // the file without its seal; nil until it is unsealed
	Sealed bool
	Saved  []byte // the file as it is on disk
}

// PeekKey reads a key file, and asks for no passphrase. Like ssh, it refuses a private key without a seal to which
// other users have access. The error is fs.ErrNotExist if there is no file.
func PeekKey(path string) (KeyFile, error) {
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
	case errors.Is(err, keyfile.ErrSealed):
		k.Sealed = true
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

// OpenKey is PeekKey that also unseals. A run unseals each key once. It is not safe for concurrent use.
func (ring *Keyring) OpenKey(path string) (KeyFile, error) {
	k, err := PeekKey(path)
	if err != nil {
		return k, err
	}
	return ring.Unsealed(k)
}

// Unsealed is the second half of OpenKey.
func (ring *Keyring) Unsealed(k KeyFile) (KeyFile, error) {
	if k.Plain != nil {
		return k, nil
	}

	opened, known := ring.unsealed[string(k.Saved)]
	if !known {
		opened.plain, opened.err = ring.Unseal(k.Path, k.Saved)
		if ring.unsealed == nil {
			ring.unsealed = map[string]unsealing{}
		}
		ring.unsealed[string(k.Saved)] = opened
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

// unsealing is the result of Keyring.Unseal.
type unsealing struct {
	plain []byte
	err   error
}

// ReadKey is OpenKey for a key that is to sign.
func (ring *Keyring) ReadKey(path string) (jws.PrivateKey, error) {
	k, err := ring.OpenKey(path)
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

// SetUnattended is for servers. The keys that are read afterwards wait only briefly for an ssh-agent.
func (ring *Keyring) SetUnattended() { ring.unattended = true }

// AgentKeys returns the keys in an ssh-agent that were read since SetUnattended.
func (ring *Keyring) AgentKeys() []jws.PrivateKey { return ring.agentKeys }

package operatorcmd

// This file finds the checkpoint keys that "dcann restore" trusts.

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/restore"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// trustOf returns the keys that a restore trusts, based on the flags and on the node's settings, which may be zero. Key sources
// that need the network or a passphrase come last.
func (o *restoreOptions) trustOf(a *program.Session, config node.Config) (restore.TrustConfig, error) {
	trust := restore.TrustConfig{HasKey: config.CheckpointKey != "" || a.TrustFile != "", IsTestRestore: o.IsTestRestore, Unverified: o.unverified}
	if a.TrustFile != "" {
		keys, hasQuorum, err := readLogKeys(a.TrustFile)
		if err != nil {
			return trust, errtag.Usagef("--trust: %w", err)
		}

		willSign := config.CheckpointKey != "" && !o.IsTestRestore && !o.PlanOnly
		if hasQuorum && willSign && !asksWitnesses(config) {
			return trust, errtag.Usagef("%s requires witnesses, but the settings have neither 'witnesses' nor 'zone-root', "+
				"so its users would reject all proofs of the restored registry. Add the setting that the registry had. "+
				"If its witnesses are gone for good, pass a copy of that file with the line 'quorum none'", a.TrustFile)
		}
		trust.Keys = append(trust.Keys, restore.KeySourceFromLogKeys(keys))
	}

	keyFile := config.CheckpointKey
	if keyFile == "" && config.Dev {
		keyFile = filepath.Join(config.Data, node.CheckpointKeyFile)
	}
	trust.Keys = append(trust.Keys, ownKey(keyFile, keyring.ReadWithoutDecrypting), policyKeys(config.Policy), zoneKeys(config),
		ownKey(keyFile, a.Keyring().ReadAndDecryptKey))
	return trust, nil
}

func asksWitnesses(config node.Config) bool { return config.Witnesses != "" || config.ZoneRoot != "" }

// readLogKeys returns the keys of all logs in a trust file, including logs that have ended. Its argument is the file's path, or
// else a comma-separated list of log keys.
func readLogKeys(value string) (keys []string, hasQuorum bool, _ error) {
	keys = strings.Split(input.CleanToken(value), ",")
	if _, err := note.NewVerifier(keys[0]); err == nil {
		return keys, false, nil
	}

	text, err := program.ReadTrustFile(value)
	if err != nil {
		return nil, false, err
	}
	trust, err := proof.ParseLogs(text)
	if err != nil {
		return nil, false, err
	}
	return trust.LogKeys(), len(trust.Witnesses("")) > 0 && !trust.IsQuorum(nil), nil
}

// ownKey returns a TrustedKeySource for the node's own checkpoint key. The source is empty if the key file is encrypted and the
// "read" callback does not decrypt it.
func ownKey(path string, read func(string) (keyring.KeyFile, error)) restore.TrustedKeySource {
	return func(context.Context, *state.Store) ([]ed25519.PublicKey, error) {
		if path == "" {
			return nil, nil
		}
		key, err := read(path)
		if err != nil || key.Public.IsZero() {
			return nil, err
		}
		return []ed25519.PublicKey{key.Public.Ed25519()}, nil
	}
}

func policyKeys(path string) restore.TrustedKeySource {
	return func(ctx context.Context, restored *state.Store) ([]ed25519.PublicKey, error) {
		text, err := input.ReadSignedStatement(path)
		if path == "" || errors.Is(err, fs.ErrNotExist) { // a node that has data does not need its policy file
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("policy: %w", err)
		}

		first, err := registry.ParsePolicy(text, nil)
		if err != nil {
			return nil, fmt.Errorf("policy %s: %w", path, err)
		}
		return restore.KeySourceFromPolicy(first)(ctx, restored)
	}
}

func zoneKeys(config node.Config) restore.TrustedKeySource {
	return func(ctx context.Context, restored *state.Store) ([]ed25519.PublicKey, error) {
		keys, err := node.FetchLogKeysFromZone(ctx, config, restored.Policy().Country)
		if err != nil {
			return nil, fmt.Errorf("the root zone: %w", err)
		}
		return restore.KeySourceFromLogKeys(keys)(ctx, restored)
	}
}

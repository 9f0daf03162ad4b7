package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file handles the policy: the signed document with a registry's country, limits and keys. The policy is stored in the
// replicated state, and a node is not ready without one. At the first start, a founding node proposes the first policy through
// Raft. At every start, the node checks its own settings against the stored policy. A policy is signed with an accreditation key,
// which the operator also uses to approve organisations.

// AccreditationKeyFile is the name of the key file that Config.Dev creates under Config.Data.
const AccreditationKeyFile = "accreditation.pem"

// readPolicy reads the signed first policy from a file.
func readPolicy(path string) (raw []byte, p *registry.Policy, err error) {
	if raw, err = input.ReadSignedStatement(path); err != nil {
		return nil, nil, invalid("policy: %v", err)
	}
	if p, err = registry.ParsePolicy(raw, nil); err != nil {
		return nil, nil, fmt.Errorf("policy %s: %w", path, err)
	}
	return raw, p, nil
}

// devPolicy makes the first policy of a test registry, and the key that signs it.
func devPolicy(c Config, now time.Time) ([]byte, error) {
	key, err := devKey(c.Data)
	if err != nil {
		return nil, err
	}

	p := registry.DefaultPolicy(cmp.Or(c.Country, DefaultDevCountry))
	p.Accreditation = []jws.Multikey{key.Public().Multikey()}
	p.Iat = now.Unix()
	if c.RecoveryWindow != 0 {
		p.RecoveryWindow = int64(c.RecoveryWindow / time.Second)
	}

	signed, err := p.Sign(key)
	if err != nil {
		return nil, err
	}
	return []byte(signed.Compact()), nil
}

// devKey returns the accreditation key under dir. If dir holds neither a key nor a registry, devKey creates the key. The key is
// on disk before the first policy is proposed, so a crash cannot leave a policy whose key is lost.
func devKey(dir string) (jws.PrivateKey, error) {
	path := filepath.Join(dir, AccreditationKeyFile)
	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o007 != 0 {
		return jws.PrivateKey{}, invalid(
			"the accreditation key %s has mode %04o, so everybody can read it: expected 0600 or 0640 (chmod 600 %s)",
			path, info.Mode().Perm(), path)
	}

	text, err := os.ReadFile(path)
	if err == nil {
		key, err := jws.ParsePrivateKey(text)
		if err != nil {
			return key, fmt.Errorf("%s: %w", path, err)
		}
		return key, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return jws.PrivateKey{}, err
	}

	// The key is missing. Create one only for a new registry.
	if hasData, err := checkData(dir); hasData || err != nil {
		return jws.PrivateKey{}, errors.Join(err, invalid("the accreditation key %s is missing, "+
			"and the existing registry would not accept a new key: put the file back, "+
			"or start a new registry by giving --data an empty directory", path))
	}
	return createKey(path)
}

// firstPolicy returns the policy that this node proposes if the registry has none. It checks a policy file
// against the rest of the configuration. The error's kind is Invalid if the configuration gives no policy.
func firstPolicy(c Config) ([]byte, error) {
	switch {
	case c.Dev:
		return devPolicy(c, time.Now())
	case c.Policy != "":
		raw, p, err := readPolicy(c.Policy)
		if err != nil {
			return nil, err
		}
		if c.Country != "" && c.Country != p.Country {
			return nil, invalid("the setting 'country' is %s, but policy %s is for country %s: they must match",
				c.Country, c.Policy, p.Country)
		}
		return raw, nil
	}
	return nil, invalid("the registry in the data directory %s has no policy yet: "+
		"give the signed first policy with --policy (made by dcann policy new), or --dev for a test registry", c.Data)
}

// checkCountry returns an error if the configured country differs from the country of the stored policy p.
func checkCountry(c Config, p *registry.Policy) error {
	if c.Country != "" && c.Country != p.Country {
		return invalid("the setting 'country' is %s, but the registry in the directory %s is of country %s: "+
			"a registry does not change its country", c.Country, c.Data, p.Country)
	}
	return nil
}

// checkAgainstPolicy returns an error if the configuration contradicts the current policy p. The message shows both values.
func checkAgainstPolicy(c Config, p *registry.Policy) error {
	if err := checkCountry(c, p); err != nil {
		return err
	}

	if c.RecoveryWindow != 0 && c.RecoveryWindow != p.Window() {
		return invalid("the setting recovery-window is %v, but the current policy of the registry in the directory %s says %v: "+
			"change or remove the setting", c.RecoveryWindow, c.Data, p.Window())
	}

	if c.Policy != "" {
		_, given, err := readPolicy(c.Policy)
		if err != nil {
			return err
		}
		// The file's version may differ from the stored policy's, since policies are updated. But two different policies with the
		// same version must come from different registries.
		conflicts := given.Version == p.Version && !reflect.DeepEqual(given, p)
		if given.Country != p.Country || conflicts {
			return invalid("the data under %s belong to another registry than the policy file %s: the stored policy is %s, "+
				"but the file says %s. Point this node at the right data directory or, if the data are right, "+
				"remove the setting 'policy'",
				c.Data, c.Policy, describe(p), describe(given))
		}
	}

	if c.Dev {
		return checkDevKey(c, p)
	}
	return nil
}

// checkDevKey checks that a registry that runs with Config.Dev is a test registry. It also checks that the policy lists the
// accreditation key that is on disk. It does not recreate a missing key, because the policy would not list the new one.
func checkDevKey(c Config, p *registry.Policy) error {
	if !p.Country.UserAssigned() {
		return invalid("--dev is set, but the registry under %s belongs to country %s: "+
			"--dev is only for test countries with user-assigned codes, such as xa",
			c.Data, p.Country)
	}

	path := filepath.Join(c.Data, AccreditationKeyFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	key, err := devKey(c.Data)
	if err != nil {
		return err
	}
	if mine := key.Public().Multikey(); !slices.Contains(p.Accreditation, mine) {
		return invalid("the file %s holds the accreditation key %s, but the registry's policy accepts only the keys %v: "+
			"put back the file that belongs to this registry", path, mine, p.Accreditation)
	}
	return nil
}

// describe summarises a policy for an error message.
func describe(p *registry.Policy) string {
	return fmt.Sprintf("version %d, country %s, accreditation %v, recovery window %v, %d/%d operations an hour/a day, signed at %d",
		p.Version, p.Country, p.Accreditation, p.Window(), p.PerHour, p.PerDay, p.Iat)
}

// ensurePolicy proposes the first policy if the registry has none, and checks the configuration against the current
// policy. It first waits until the node has caught up, because after a crash a policy may be in the Raft log but not
// yet applied.
func (n *Node) ensurePolicy(ctx context.Context, s *session) error {
	for s.cluster.CheckReady() != nil {
		select {
		case <-time.After(policyPoll):
		case <-ctx.Done():
			return ctx.Err()
		case <-s.cluster.Done():
			return s.cluster.Err()
		}
	}

	if p := s.store.Policy(); p != nil {
		return checkAgainstPolicy(n.config, p)
	}

	raw, err := firstPolicy(n.config)
	if err != nil {
		return err
	}
	first, err := registry.ParseSignedPolicy(raw)
	if err != nil {
		return err
	}
	p, err := n.propose(ctx, s, first)
	if err != nil {
		return fmt.Errorf("cannot propose the first policy: %w", err)
	}

	n.log.Info("the registry's first policy is in force",
		slog.String("country", string(p.Country)), slog.Duration("recovery_window", p.Window()))
	return checkAgainstPolicy(n.config, p)
}

// policyPoll is how often ensurePolicy checks whether the node has caught up.
const policyPoll = 5 * time.Millisecond

// proposeRetry is the pause between two attempts to propose the first policy.
const proposeRetry = 10 * policyPoll

// propose submits the first policy, and retries until this node has applied a policy. The applied policy may come from
// another founding node.
func (n *Node) propose(ctx context.Context, s *session, first *registry.SignedPolicy) (*registry.Policy, error) {
	for {
		_, err := s.cluster.Submit(ctx, first)
		if p := s.store.Policy(); p != nil {
			return p, nil
		}
		if err != nil && !errors.Is(err, registry.Unavailable) {
			return nil, err
		}

		select {
		case <-time.After(proposeRetry):
		case <-ctx.Done():
			return nil, errors.Join(err, ctx.Err())
		case <-s.cluster.Done():
			return nil, s.cluster.Err()
		}
	}
}

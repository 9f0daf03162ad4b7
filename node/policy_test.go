package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// signedPolicy writes a signed policy for country to a file, and returns the path and the policy.
func signedPolicy(t *testing.T, country registry.Country) (path string, p *registry.Policy) {
	t.Helper()
	key := testkit.NewKeyWithAlgorithm(jws.ES256)
	policy := registry.DefaultPolicy(country)
	policy.Accreditation = []jws.Multikey{key.Public().Multikey()}
	policy.Iat = 1_795_000_000
	signed, err := policy.Sign(key)
	if err != nil {
		t.Fatal(err)
	}

	path = filepath.Join(t.TempDir(), "policy.jwt")
	if err := os.WriteFile(path, []byte(signed.Compact()+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	_, p, err = readPolicy(path)
	if err != nil {
		t.Fatal(err)
	}
	return path, p
}

// A node's settings must not contradict the policy that its registry has stored. The field "want" lists parts of the error, or is
// nil if the settings are accepted. Each call of signedPolicy uses a new accreditation key.
func TestConfigIsCheckedAgainstStoredPolicy(t *testing.T) {
	t.Parallel()
	file, inForce := signedPolicy(t, "fr")
	other, _ := signedPolicy(t, "fr")
	foreign, _ := signedPolicy(t, "de")
	later := *inForce
	later.Version = 2
	dev := *inForce
	dev.Country = "xz"

	for _, tt := range []struct {
		name   string
		config Config
		policy *registry.Policy
		want   []string
	}{
		{"no settings", Config{}, inForce, nil},
		{"matching settings", Config{Country: "fr", Policy: file}, inForce, nil},
		{"the first policy, after it was followed by another", Config{Policy: file}, &later, nil},
		{"another country", Config{Country: "de"}, inForce, []string{"de", "fr"}},
		{"a policy of another country", Config{Policy: foreign}, &later, []string{"country de", "country fr"}},
		{
			"another policy",
			Config{Policy: other},
			inForce,
			[]string{string(inForce.Accreditation[0]), "stored policy", "to another registry"},
		},
		// The stored policy has the default recovery window of 72 hours.
		{"another window", Config{Dev: true, RecoveryWindow: time.Hour}, &dev, []string{"1h0m0s", "72h0m0s"}},
		{"dev on a real registry", Config{Dev: true}, inForce, []string{"dev", "fr"}},
		{"dev whose key is gone", Config{Dev: true}, &dev, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			tt.config.Data = t.TempDir()
			err := checkAgainstPolicy(tt.config, tt.policy)
			if len(tt.want) == 0 && err != nil {
				t.Fatal(err)
			}
			if len(tt.want) > 0 && !errors.Is(err, registry.Invalid) {
				t.Fatalf("got %v, want kind invalid", err)
			}

			for _, part := range tt.want {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%q does not name %q", err, part)
				}
			}
		})
	}
}

// A node may be started on another node's data, with settings that also name a different policy. The error must then name the
// node that owns the data. An error about the policy would hide the real mistake.
func TestOtherNodesDataIsReportedBeforePolicyMismatch(t *testing.T) {
	t.Parallel()
	first := runNode(t, func(c *Config) { c.Name = "n1" })
	first.stop()
	first.wait(t)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}

	c := first.config
	c.Name, c.Dev = "n2", false
	c.Policy, _ = signedPolicy(t, DefaultDevCountry)
	if _, err := openNode(t, c); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "holds the data of node n1") {
		t.Errorf("got %v, want an error that says whose data these are", err)
	}
}

// A --dev node refuses to start if the accreditation key in its data directory is not listed in the stored policy.
func TestWrongAccreditationKeyIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key, err := devKey(dir)
	if err != nil {
		t.Fatal(err)
	}
	_, p := signedPolicy(t, "xz")
	err = checkAgainstPolicy(Config{Dev: true, Data: dir}, p)
	if !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), string(key.Public().Multikey())) ||
		!strings.Contains(err.Error(), string(p.Accreditation[0])) {
		t.Errorf("got %v, want both keys to be named", err)
	}
}

func TestDevKeyIsCreatedOnceWithPrivateMode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first, err := devKey(dir)
	if err != nil {
		t.Fatal(err)
	}

	again, err := devKey(dir)
	if err != nil || again.Public().Multikey() != first.Public().Multikey() {
		t.Errorf("got %v, %v, want %v again", again, err, first)
	}

	info, err := os.Stat(filepath.Join(dir, AccreditationKeyFile))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v, want mode 0600", info.Mode(), err)
	}
}

// A new registry reads its first policy from a file, or generates one with --dev. An empty "want" means success.
func TestNewRegistryRequiresPolicyFileOrDevMode(t *testing.T) {
	t.Parallel()
	file, _ := signedPolicy(t, "fr")
	for _, tt := range []struct {
		name   string
		config Config
		want   string // expected substring of the error
	}{
		{"none", Config{}, "dcann policy new"},
		{"file", Config{Policy: file}, ""},
		{"file of another country", Config{Policy: file, Country: "de"}, "country fr"},
		{"no such file", Config{Policy: "none.jwt"}, "none.jwt"},
		{"dev", Config{Dev: true, RecoveryWindow: time.Second}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			tt.config.Data = t.TempDir()
			raw, err := firstPolicy(tt.config)
			if tt.want != "" {
				if !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), tt.want) {
					t.Errorf("got %v, want invalid, with %q", err, tt.want)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}

			if _, err := registry.ParsePolicy(raw, nil); err != nil {
				t.Error(err)
			}
		})
	}
}

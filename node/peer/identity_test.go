package peer

import (
	"bytes"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/testkit"
)

// Each case breaks node n1's valid configuration or files. Open must fail, and name the file or setting and the cause.
func TestOpenRejectsBadCertificatesAndSettings(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		edit func(t *testing.T, ca *testAuthority, c *Config)
		want []string
	}{
		{
			name: "wrong name",
			edit: func(t *testing.T, ca *testAuthority, c *Config) {
				// This replaces n1's files by a certificate for n2.
				ca.issueAt(t, "n1", ca.authority, time.Now(), "n2")
			},
			want: []string{"n1-cert.pem", `is for "n2", "localhost", expected "n1"`},
		},
		{
			name: "name not first",
			// The certificate lists localhost too, but only its first name identifies the node.
			edit: func(_ *testing.T, _ *testAuthority, c *Config) { c.Name = "localhost" },
			want: []string{"n1-cert.pem", `"n1"`, `expected "localhost" as the first`},
		},
		{
			name: "expired",
			edit: func(t *testing.T, ca *testAuthority, _ *Config) {
				ca.issueAt(t, "n1", ca.authority, time.Now().Add(-48*time.Hour), "n1")
			},
			want: []string{"n1-cert.pem", "expired on"},
		},
		{
			name: "of the future",
			edit: func(t *testing.T, ca *testAuthority, _ *Config) {
				ca.issueAt(t, "n1", ca.authority, time.Now().Add(48*time.Hour), "n1")
			},
			want: []string{"n1-cert.pem", "valid only from"},
		},
		{
			name: "another CA",
			edit: func(t *testing.T, ca *testAuthority, _ *Config) {
				ca.issueAt(t, "n1", newTestAuthority(t).authority, time.Now(), "n1")
			},
			want: []string{"n1-cert.pem", "ca.pem", "unknown authority"},
		},
		{
			name: "CA without certificate",
			edit: func(t *testing.T, ca *testAuthority, c *Config) { replaceFile(t, c.CA, []byte("none")) },
			want: []string{"ca.pem", "at least one certificate"},
		},
		{
			name: "huge CA",
			edit: func(t *testing.T, ca *testAuthority, c *Config) {
				replaceFile(t, c.CA, bytes.Repeat([]byte("\n"), pemfile.MaxBytes+1))
			},
			want: []string{"ca.pem", "at most"},
		},
		{
			name: "another key",
			edit: func(t *testing.T, ca *testAuthority, c *Config) { c.Key = ca.issue(t, "n2").Key },
			want: []string{"n1-cert.pem", "n2-key.pem", "does not match"},
		},
		{
			name: "key for everybody",
			edit: func(t *testing.T, ca *testAuthority, c *Config) {
				if err := os.Chmod(c.Key, 0o604); err != nil {
					t.Fatal(err)
				}
			},
			want: []string{"node-key", "n1-key.pem", "0604", "0600"},
		},
		{
			name: "no file",
			edit: func(_ *testing.T, ca *testAuthority, c *Config) { c.Cert = ca.path("none") },
			want: []string{"node-cert", "none.pem", "no such file"},
		},
		{
			name: "bad name",
			edit: func(_ *testing.T, _ *testAuthority, c *Config) { c.Name = "n 1" },
			want: []string{`"n 1"`},
		},
		{
			name: "bad port",
			edit: func(_ *testing.T, _ *testAuthority, c *Config) { c.Listen = "127.0.0.1:x" },
			want: []string{"node-listen"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			ca := newTestAuthority(t)
			c := ca.issue(t, "n1")
			tt.edit(t, ca, &c)
			m, err := Open(c)
			if err == nil {
				m.Close()
			}
			expectErrorWith(t, err, tt.want...)
		})
	}
}

func TestOpenWaitsForCertificateRenewalToFinish(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(t *testing.T, c Config, newKey []byte){
		"new key, old certificate": func(t *testing.T, c Config, newKey []byte) { replaceFile(t, c.Key, newKey) },
		"empty certificate":        func(t *testing.T, c Config, _ []byte) { replaceFile(t, c.Cert, nil) },
		"empty key":                func(t *testing.T, c Config, _ []byte) { replaceFile(t, c.Key, nil) },
		"empty CA":                 func(t *testing.T, c Config, _ []byte) { replaceFile(t, c.CA, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				ca := newTestAuthority(t)
				c := ca.issue(t, "n1")
				trusted, _, err := ca.authority.PEM()
				if err != nil {
					t.Fatal(err)
				}
				newCert, newKey, err := ca.authority.IssueCertificate("n1", nil, time.Now(), time.Hour)
				if err != nil {
					t.Fatal(err)
				}

				begin(t, c, newKey)
				var renewal sync.WaitGroup
				defer renewal.Wait()
				renewal.Go(func() {
					time.Sleep(time.Second)
					replaceFile(t, c.Key, newKey)
					replaceFile(t, c.Cert, newCert)
					replaceFile(t, c.CA, trusted)
				})

				m := open(t, c)
				renewal.Wait()

				// Reload, because Open may have read the old, still valid key pair just before it was replaced.
				if _, err := m.ReloadCertificates(); err != nil {
					t.Fatal(err)
				}
				got := m.identity.Load().pair.Leaf
				if !bytes.Equal(certToPEM(got), newCert) {
					t.Errorf("got a certificate that expires at %s, want the new one", got.NotAfter)
				}
			})
		})
	}
}

// A registry moves to another CA, and trusts both CAs during the move. Connections that were made with the old CA stay open until
// that CA is removed.
func TestMeshCanSwitchCAWithoutRestart(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m1 := open(t, ca.issue(t, "n1"))
		m2 := open(t, ca.issue(t, "n2"))
		if changed, err := m1.ReloadCertificates(); changed || err != nil {
			t.Fatalf("Reload of unchanged files: got %v, %v, want false, nil", changed, err)
		}

		raft1 := m1.OpenRaftStreamLayer()
		echo(t, raft1)
		raft2 := m2.OpenRaftStreamLayer()
		old, err := raft2.Dial(raftTarget(m1), 0)
		if err != nil {
			t.Fatal(err)
		}

		ping(t, old)

		next := newTestAuthority(t)
		oldCA, _ := os.ReadFile(ca.path("ca"))
		newCA, _ := os.ReadFile(next.path("ca"))

		// A certificate from the new CA is refused while that CA is not trusted, and the old certificate stays in use.
		ca.issueAt(t, "n1", next.authority, time.Now(), "n1")
		changed, err := m1.ReloadCertificates()
		if changed {
			t.Error("a certificate of another CA was taken")
		}
		expectErrorWith(t, err, "n1-cert.pem", "ca.pem")
		if changed, err := m1.ReloadCertificates(); changed || err != nil {
			t.Errorf("second Reload of the same bad files: got %v, %v, want false, nil", changed, err)
		}

		probe, err := raft2.Dial(raftTarget(m1), 0)
		if err != nil {
			t.Fatalf("the old set no longer serves: %v", err)
		}

		ping(t, probe)

		// With both CAs trusted, old and new connections work.
		replaceFile(t, ca.path("ca"), append(oldCA, newCA...))
		for _, m := range []*Mesh{m1, m2} {
			if changed, err := m.ReloadCertificates(); !changed || err != nil {
				t.Fatalf("Reload of %s with both CAs: got %v, %v, want true, nil", m.config.Name, changed, err)
			}
		}

		if probe, err = raft2.Dial(raftTarget(m1), 0); err != nil {
			t.Fatal(err)
		}
		ping(t, probe)
		ping(t, old)

		// From here on, n1 trusts only the new CA. n2 still has a certificate from the old CA, so n1 refuses it.
		replaceFile(t, ca.path("ca"), newCA)
		if changed, err := m1.ReloadCertificates(); !changed || err != nil {
			t.Fatalf("Reload with only the new CA: got %v, %v, want true, nil", changed, err)
		}
		if _, err := raft2.Dial(raftTarget(m1), 0); err == nil {
			t.Error("a certificate of the former CA still opens connections")
		}
		expectClosed(t, old)
		expectClosed(t, probe)
	})
}

// ReloadCertificates rejects a certificate that is not valid yet, and accepts it later without another change to the files.
func TestReloadAcceptsCertificateOnceItIsValid(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ca := newTestAuthority(t)
		m := open(t, ca.issue(t, "n1"))
		// The times in a certificate are rounded down to whole seconds, so this certificate becomes valid in 2 to 3 s.
		ca.issueAt(t, "n1", ca.authority, time.Now().Add(backdate+3*time.Second), "n1")
		_, err := m.ReloadCertificates()
		expectErrorWith(t, err, "valid only from")
		time.Sleep(3 * time.Second)
		if changed, err := m.ReloadCertificates(); !changed || err != nil {
			t.Errorf("Reload after the certificate became valid: got %v, %v, want true, nil", changed, err)
		}
	})
}

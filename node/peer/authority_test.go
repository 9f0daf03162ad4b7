package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/node/peerrpc"
)

// testAuthority is a registry's CA, with a directory for its certificate files.
type testAuthority struct {
	dir       string
	authority *CertificateAuthority
}

func newTestAuthority(t *testing.T) *testAuthority {
	t.Helper()
	a, err := NewCertificateAuthority("test", time.Now().Add(-100*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	ca := &testAuthority{dir: t.TempDir(), authority: a}
	cert, _, err := a.PEM()
	if err != nil {
		t.Fatal(err)
	}
	replaceFile(t, ca.path("ca"), cert)
	return ca
}

func (ca *testAuthority) path(name string) string { return filepath.Join(ca.dir, name+".pem") }

// issue writes a node's certificate and key, and returns a Config that uses them.
func (ca *testAuthority) issue(t *testing.T, name string) Config {
	t.Helper()
	return ca.issueAt(t, name, ca.authority, time.Now(), name)
}

// issueAt writes the named node's certificate and key. The other arguments are the issuing CA, the start of the certificate's
// one-day validity, and the name in the certificate.
func (ca *testAuthority) issueAt(t *testing.T, name string, by *CertificateAuthority, at time.Time, subject string) Config {
	t.Helper()
	cert, key, err := by.IssueCertificate(subject, []string{"localhost", "127.0.0.1"}, at, 24*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	c := Config{Name: name, Listen: "127.0.0.1:0", Cert: ca.path(name + "-cert"), Key: ca.path(name + "-key"), CA: ca.path("ca")}
	replaceFile(t, c.Cert, cert)
	replaceFile(t, c.Key, key)
	return c
}

func replaceFile(t *testing.T, path string, data []byte) {
	t.Helper()
	// Replace the file by renaming, as renewal tools do. The new file has a different modification time.
	if err := os.WriteFile(path+".new", data, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

// The helper open returns a new Mesh on the in-memory network.
func open(t *testing.T, c Config) *Mesh {
	t.Helper()
	listen := func(context.Context, string, string) (net.Listener, error) { return memnet.Listen(), nil }
	m, err := openOn(network{listen, memnet.Dial}, c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { m.Close() })
	return m
}

// clientConfig returns a TLS client configuration that uses the files in c, for connecting without a Mesh.
func clientConfig(t *testing.T, c Config) *tls.Config {
	t.Helper()
	caPEM, err := os.ReadFile(c.CA)
	if err != nil {
		t.Fatal(err)
	}

	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(caPEM)
	config := &tls.Config{RootCAs: pool, ServerName: "n1", MinVersion: tls.VersionTLS12}
	if c.Cert != "" {
		pair, err := tls.LoadX509KeyPair(c.Cert, c.Key)
		if err != nil {
			t.Fatal(err)
		}
		// Unlike config.Certificates, this callback sends the certificate even if the server does not list its issuer.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	return config
}

// logBuffer captures log output. It is safe for concurrent use.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func (l *logBuffer) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

func (m *Mesh) connsOfKind(k kind) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.count[k]
}

func (m *Mesh) connCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.links)
}

// expectClosed fails the test unless the other end closes the connection. It ignores what arrives before that.
func expectClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	if err := conn.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}

	b := make([]byte, 512)
	for {
		_, err := conn.Read(b)
		if ne, ok := err.(net.Error); ok && ne.Timeout() {
			t.Fatal("the connection is still open")
		}
		if err != nil {
			return
		}
	}
}

// expectErrorWith fails the test unless the text of err contains all the given strings.
func expectErrorWith(t *testing.T, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want one with %q", parts)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q, want it to mention %q", err, part)
		}
	}
}

// expectRefusal checks that err is the named node's rejection of a dial, with the given cause.
func expectRefusal(t *testing.T, err error, name string, want cause.Cause) {
	t.Helper()
	if dial, ok := errors.AsType[*peerrpc.DialError](err); !ok || dial.Name != name || cause.Of(err) != want {
		t.Errorf("error %q with the cause %q, want %q from node %s", err, cause.Of(err), want, name)
	}
}

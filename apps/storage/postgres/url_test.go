package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit/pemtest"
)

var must = storagetest.Must

// If a password has unescaped special characters, the URL parser may take part of it for the host or the database name. That
// part, here "hunter2", must not appear in an error message.
func TestUnescapedPasswordDoesNotLeakIntoErrors(t *testing.T) {
	for _, password := range []string{"1/hunter2", "x/hunter2", "x@hunter2", "%zzhunter2", "x hunter2#", "1?hunter2"} {
		config, err := parse("postgres://gate:" + password + "@127.0.0.1/gate")
		shown := ""
		if err != nil {
			shown = err.Error()
		} else { // a connection error would include these fields
			shown = config.ConnConfig.Host + config.ConnConfig.User + config.ConnConfig.Database
		}
		if strings.Contains(shown, "hunter2") {
			t.Errorf("the password %q shows in %q", password, shown)
		}
	}
}

// The parse function either applies each libpq connection parameter, or rejects it with an error that names the parameter. (libpq
// is PostgreSQL's C client.) The hostaddr parameter needs one address for each host.
func TestLibpqParametersAreAppliedOrRejected(t *testing.T) {
	const url = "postgres://gate@a.example,b.example/gate?sslmode=require&"
	config, err := parse(url + "hostaddr=127.0.0.1,127.0.0.2&ssl_min_protocol_version=TLSv1.3")
	must(t, err)
	second := config.ConnConfig.Fallbacks[0]
	if got, _ := config.ConnConfig.LookupFunc(t.Context(), second.Host); got[0] != "127.0.0.2" {
		t.Errorf("address of the second host: got %v, want 127.0.0.2", got)
	}
	if second.TLSConfig.MinVersion != tls.VersionTLS13 {
		t.Errorf("minimum TLS version: got %s, want TLS 1.3", tls.VersionName(second.TLSConfig.MinVersion))
	}

	// Parameters that are unsupported, or have an invalid value.
	const refused = "gssencmode=require sslcrl=x keepalives_idle=soon hostaddr=127.0.0.1 ssl_max_protocol_version=3"
	for bad := range strings.FieldsSeq(refused) {
		name, _, _ := strings.Cut(bad, "=")
		_, err := parse(url + bad)
		if refusal, _ := errors.AsType[storage.SettingError](err); !strings.Contains(string(refusal), name) {
			t.Errorf("parse with %s: got %v, want a SettingError that names the parameter", bad, err)
		}
	}
}

// Each new connection rereads the root certificate file. If that fails, the last valid certificates are used.
func TestEachConnectionReloadsRootCertificates(t *testing.T) {
	file := filepath.Join(t.TempDir(), "root.crt")
	c := &credentials{url: "host=db.example sslmode=verify-full sslrootcert=" + file, last: new(pgx.ConnConfig)}
	authorities := func() *x509.CertPool {
		var config pgx.ConnConfig
		must(t, c.apply(t.Context(), &config))
		return config.TLSConfig.RootCAs
	}

	pemtest.WriteCertificate(t, file, file+".key", 1)
	first := authorities()
	pemtest.WriteCertificate(t, file, file+".key", 2)
	second := authorities()
	if second.Equal(first) {
		t.Error("after the file has changed: got the old root certificate, want the new one")
	}

	must(t, os.Remove(file))
	if !authorities().Equal(second) {
		t.Error("after the file was removed: got other root certificates, want the last ones")
	}
	if err := c.explain(errors.New("refused")); !strings.Contains(err.Error(), file) {
		t.Errorf("got the error %v, want it to name the missing file %s", err, file)
	}
}

// Without sslrootcert, pgx checks the host name even with sslmode=verify-ca.
func TestHostMismatchErrorMentionsSSLRootCert(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.crt")
	pemtest.WriteCertificate(t, file, file+".key", 1)
	pair, err := tls.LoadX509KeyPair(file, file+".key")
	must(t, err)
	config, err := parse("host=elsewhere.example sslmode=verify-ca sslrootcert=")
	must(t, err)

	err = new(credentials).explain(config.ConnConfig.TLSConfig.VerifyPeerCertificate(pair.Certificate, nil))
	if err == nil || !strings.Contains(err.Error(), "sslrootcert") {
		t.Errorf("got the error %v, want it to name sslrootcert", err)
	}
}

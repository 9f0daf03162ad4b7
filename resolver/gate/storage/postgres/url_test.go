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

	"github.com/dcann/dcann/internal/testkit/pemtest"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

var must = storagetest.Must

func TestUnescapedPasswordStaysSecret(t *testing.T) {
	for _, password := range []string{"1/hunter2", "x/hunter2", "x@hunter2", "%zzhunter2", "x hunter2#", "1?hunter2"} {
		config, err := parse("postgres://gate:" + password + "@127.0.0.1/gate")
		shown := ""
		if err != nil {
			shown = err.Error()
		} else { // a failed connect names these
			shown = config.ConnConfig.Host + config.ConnConfig.User + config.ConnConfig.Database
		}
		if strings.Contains(shown, "hunter2") {
			t.Errorf("the password %q shows in %q", password, shown)
		}
	}
}

func TestParametersOfLibpq(t *testing.T) {
	const url = "postgres://gate@a.example,b.example/gate?sslmode=require&"
	config, err := parse(url + "hostaddr=127.0.0.1,127.0.0.2&ssl_min_protocol_version=TLSv1.3")
	must(t, err)
	second := config.ConnConfig.Fallbacks[0]
	if got, _ := config.ConnConfig.LookupFunc(t.Context(), second.Host); got[0] != "127.0.0.2" {
		t.Errorf("the second host is at %v", got)
	}
	if second.TLSConfig.MinVersion != tls.VersionTLS13 {
		t.Error("ssl_min_protocol_version has no effect")
	}
	const refused = "gssencmode=require sslcrl=x keepalives_idle=soon hostaddr=127.0.0.1 ssl_max_protocol_version=3"
	for bad := range strings.FieldsSeq(refused) {
		name, _, _ := strings.Cut(bad, "=")
		_, err := parse(url + bad)
		if refusal, _ := errors.AsType[storage.SettingError](err); !strings.Contains(string(refusal), name) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}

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
		t.Error("the old authority is still in use")
	}

	must(t, os.Remove(file))
	if !authorities().Equal(second) {
		t.Error("without the file, the last authority is not in use")
	}
	if err := c.explain(errors.New("refused")); !strings.Contains(err.Error(), file) {
		t.Errorf("the missing file is not named: %v", err)
	}
}

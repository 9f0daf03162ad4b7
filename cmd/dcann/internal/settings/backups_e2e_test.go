//go:build e2e

package settings

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/registry"
)

func TestBackupCAAndProxySettingsAreApplied(t *testing.T) {
	endpoint := storagetest.StartMinIO(t)
	target, err := url.Parse(endpoint)
	check(t, err)
	private := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(target))
	defer private.Close()
	authority := fileWith(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: private.Certificate().Raw})))

	list := func(text string) error {
		settings, err := ReadBackupSettings(new(program.Session), fileWith(t, text))
		check(t, err)
		env := backups.Env{Now: time.Now, Say: t.Logf}.WithDefaultRetryPeriod(time.Minute)
		env.Bucket = settings.S3Options()
		in := backups.Input{Env: env}
		defer in.Close()
		_, err = in.ListBackups(t.Context(), "s3://vault")
		return err
	}

	err = list("backup-endpoint: " + private.URL)
	if errors.Is(err, registry.Unavailable) || !strings.Contains(fmt.Sprint(err), "backup-ca") {
		t.Errorf("got %v: expected the advice backup-ca, and not to try later", err)
	}
	check(t, list("backup-endpoint: "+private.URL+"\nbackup-ca: "+authority))

	// Nothing listens at this endpoint, so only the proxy leads to the server.
	check(t, list("backup-endpoint: http://127.0.0.1:1\nbackup-proxy: "+storagetest.NewS3FaultProxy(t, endpoint).URL))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fileWith(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

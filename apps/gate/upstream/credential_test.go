package upstream

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

// The server accepts only "Bearer new".
func TestCredentialsFileIsReloaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer new" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}))

		file := filepath.Join(t.TempDir(), "credential")
		storagetest.Must(t, os.WriteFile(file, []byte("Bearer old\n"), 0o600))
		v, err := New(server.URL, Options{AuthorizationFile: file, Transport: memnet.Transport()})
		storagetest.Must(t, err)
		if v.Ping(t.Context()) == nil {
			t.Error("Ping with the old credential succeeded, want an error")
		}

		// A new credential is in use within a second.
		storagetest.Must(t, os.WriteFile(file, []byte("Bearer new\r\n"), 0o600))
		time.Sleep(time.Second)
		storagetest.Must(t, v.Ping(t.Context()))

		// If the file becomes empty, the last credential stays in use.
		storagetest.Must(t, os.Truncate(file, 0))
		time.Sleep(time.Second)
		storagetest.Must(t, v.Ping(t.Context()))
		if warnings := v.AuthFileWarnings(); len(warnings) != 1 || !strings.HasSuffix(warnings[0], "the file is empty") {
			t.Errorf("got the warnings %q, want one that the file is empty", warnings)
		}
	})
}

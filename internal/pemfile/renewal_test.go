package pemfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoadIsRetriedDuringCertificateRenewal(t *testing.T) {
	t.Parallel()
	regular := filepath.Join(t.TempDir(), "cert.pem")
	if err := os.WriteFile(regular, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		name     string
		file     string
		loadErr  error
		wantWait time.Duration
	}{
		{name: "good files", file: regular},
		{name: "lasting mismatch", file: regular, loadErr: ErrKeyMismatch, wantWait: renewalTimeout},
		{name: "file stays empty", file: regular, loadErr: errEmpty, wantWait: renewalTimeout},
		{name: "another error", file: regular, loadErr: fs.ErrPermission},
		{name: "no regular file", file: os.DevNull, loadErr: ErrKeyMismatch},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			err := RetryLoadDuringRenewal(func() error { return tt.loadErr }, tt.file)
			waited := time.Since(start)

			if !errors.Is(err, tt.loadErr) || waited != tt.wantWait {
				t.Errorf("%s: got %v after %s, want %v after %s", tt.name, err, waited, tt.loadErr, tt.wantWait)
			}
		})
	}
}

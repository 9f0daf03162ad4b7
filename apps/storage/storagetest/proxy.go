//go:build e2e

package storagetest

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// StartNginxProxy runs nginx for the rest of the test, and returns the path of its error log. The directives go in the http
// block, and must make nginx listen on the given address.
func StartNginxProxy(t testing.TB, listenAddress, directives string) (errorLogPath string) {
	t.Helper()
	program := testkit.ToolPath(t, "nginx")
	dir := t.TempDir()
	Must(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(`daemon off; master_process off; pid pid;
		error_log errors; events {}
		http { access_log off; client_body_temp_path 1; proxy_temp_path 2; fastcgi_temp_path 3; uwsgi_temp_path 4; scgi_temp_path 5;
		`+directives+"\n}"), 0o600))

	start(t, exec.Command(program, "-p", dir, "-e", "errors", "-c", "nginx.conf"), os.Kill, func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", listenAddress)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return filepath.Join(dir, "errors")
}

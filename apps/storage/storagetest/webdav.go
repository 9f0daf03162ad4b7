//go:build e2e

package storagetest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// Each exported function in this file starts a WebDAV server from a Debian package, on loopback, for the rest of the test. It
// returns the URL of an empty root collection, which anybody may write to.

// StartNginxWebDAV starts nginx with its dav and dav_ext modules.
func StartNginxWebDAV(t testing.TB) (baseURL string) {
	t.Helper()
	const module = "/usr/lib/nginx/modules/ngx_http_dav_ext_module.so"
	d := newDAV(t, module)
	return d.nginx("load_module "+module+";", "root DIR/files; dav_methods PUT DELETE MKCOL MOVE; dav_ext_methods PROPFIND OPTIONS;")
}

// StartApacheWebDAV starts Apache with mod_dav. It serves .gz files with the header Content-Encoding: gzip.
func StartApacheWebDAV(t testing.TB) (baseURL string) {
	t.Helper()
	const modules = "/usr/lib/apache2/modules/"
	d := newDAV(t, modules+"mod_dav_fs.so")

	var config string
	for name := range strings.FieldsSeq("mpm_event authz_core mime dav dav_fs") {
		config += "LoadModule " + name + "_module " + modules + "mod_" + name + ".so\n"
	}
	config += `ServerName localhost
		Listen ADDRESS
		PidFile DIR/apache.pid
		ErrorLog DIR/error.log
		StartServers 1
		TypesConfig /dev/null
		AddEncoding gzip .gz
		DocumentRoot DIR/files
		DavLockDB DIR/locks
		<Directory DIR/files>
			Dav On
		</Directory>`
	return d.serve("apache2", "-d", d.dir, "-f", d.file("apache.conf", config), "-DFOREGROUND")
}

// StartSabreWebDAV starts sabre/dav under PHP-FPM, behind an nginx that does not buffer request bodies.
func StartSabreWebDAV(t testing.TB) (baseURL string) {
	t.Helper()
	const library = "/usr/share/php/Sabre/autoload.php"
	d := newDAV(t, library)
	fpm := "php-fpm"
	if found, _ := filepath.Glob("/usr/sbin/php-fpm*"); len(found) > 0 {
		fpm = filepath.Base(found[len(found)-1])
	}

	d.file("dav.php", `<?php
		error_reporting(E_ERROR);
		require '`+library+`';
		$server = new Sabre\DAV\Server(new Sabre\DAV\FSExt\Directory('DIR/files'));
		$server->setBaseUri('/');
		$server->exec();`)

	config := d.file("fpm.conf", "error_log = DIR/error.log\n[dav]\nlisten = DIR/fpm.sock\npm = static\npm.max_children = 4\n")
	p := start(t, d.command(fpm, "--nodaemonize", "--fpm-config", config), syscall.SIGTERM, func(context.Context) error {
		_, err := os.Stat(filepath.Join(d.dir, "fpm.sock"))
		return err
	})
	cancel, err := proc.RunCommandAtExit("/bin/sh", "-c", fmt.Sprint("kill ", p.Pid())) // PHP-FPM escapes its process group, so kill it explicitly
	Must(t, err)
	t.Cleanup(cancel)

	return d.nginx("", `include /etc/nginx/fastcgi_params; fastcgi_param SCRIPT_FILENAME DIR/dav.php;
		fastcgi_request_buffering off; fastcgi_pass unix:DIR/fpm.sock;`)
}

// StartRcloneWebDAV starts "rclone serve webdav" with case-insensitive file names, as on macOS and Windows.
func StartRcloneWebDAV(t testing.TB) (baseURL string) {
	t.Helper()
	d := newDAV(t)
	return d.serve("rclone", "serve", "webdav", "files", "--addr", d.address, "--config", d.file("rclone.conf", ""),
		"--vfs-case-insensitive")
}

// dav holds the working directory and the listen address of a WebDAV test server.
type dav struct {
	t            testing.TB
	dir, address string
}

func newDAV(t testing.TB, needed ...string) *dav {
	t.Helper()
	d := &dav{t: t}
	for _, path := range needed {
		_, err := os.Stat(path)
		testkit.FailIfToolMissing(t, path, err)
	}

	dir := sharedDir(t)
	t.Cleanup(func() {
		if log, _ := os.ReadFile(filepath.Join(dir, "error.log")); t.Failed() {
			t.Logf("the end of error.log:\n%s", log[max(0, len(log)-2000):])
		}
	})
	d.dir = dir
	d.address = "127.0.0.1:" + testkit.FreePort(t)
	proc.Output(t, d.command("mkdir", "files"))
	return d
}

// The file method writes a file in the server's directory, with DIR and ADDRESS filled in, and returns the file's path.
func (d *dav) file(name, text string) string {
	path := filepath.Join(d.dir, name)
	Must(d.t, os.WriteFile(path, []byte(strings.NewReplacer("DIR", d.dir, "ADDRESS", d.address).Replace(text)+"\n"), 0o644))
	return path
}

func (d *dav) command(name string, args ...string) *exec.Cmd {
	d.t.Helper()
	cmd := exec.Command(testkit.ToolPath(d.t, name), args...)
	cmd.Dir = d.dir
	cmd.Env = []string{"HOME=" + d.dir, "TMPDIR=" + d.dir}
	Must(d.t, dropRoot(cmd))
	return cmd
}

func (d *dav) nginx(main, location string) (base string) {
	d.t.Helper()
	var temporary string
	for name := range strings.FieldsSeq("client_body proxy fastcgi uwsgi scgi") {
		temporary += name + "_temp_path DIR/" + name + ";"
	}
	config := fmt.Sprintf(`%s daemon off; master_process off; pid DIR/nginx.pid; events {}
		http { access_log off; client_max_body_size 0; %s server { listen ADDRESS; location / { %s } } }`, main, temporary, location)
	return d.serve("nginx", "-p", d.dir, "-e", "stderr", "-c", d.file("nginx.conf", config))
}

func (d *dav) serve(name string, args ...string) (base string) {
	d.t.Helper()
	base = "http://" + d.address + "/"
	start(d.t, d.command(name, args...), syscall.SIGTERM, answers(http.MethodOptions, base))
	return base
}

package storagetest

import (
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/testkit"
)

// Password is that of the PostgreSQL user, and the secret key of the S3 server.
const Password = "only-for-this-test"

// S3 starts SeaweedFS on loopback for the rest of the test, with the empty bucket "vault", and returns its URL. It
// sets the credentials in the environment, so the test cannot be parallel.
func S3(t testing.TB) (endpoint string) {
	t.Helper()
	weed, err := exec.LookPath("weed")
	Need(t, "an S3 server", "install SeaweedFS, so that weed is on the PATH", err)
	dir := t.TempDir()
	identities := `{"identities":[{"name":"gate","credentials":[{"accessKey":"gate","secretKey":"` + Password + `"}],
		"actions":["Admin","Read","Write","List"]}]}`
	Must(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	cmd := exec.Command(weed, "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.electionTimeout=1s", "-master.volumeSizeLimitMB=1024", "-volume.max=20", "-volume.minFreeSpace=0",
		"-filer.localSocket=filer.sock", "-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0")
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "TMPDIR=" + dir}
	ports := make([]string, 8)
	for i := range ports {
		ports[i] = testkit.Port(t)
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		cmd.Args = append(cmd.Args, "-"+part+".port="+ports[2*i], "-"+part+".port.grpc="+ports[2*i+1])
		// SeaweedFS makes these sockets whatever TMPDIR says, and leaves them when it is killed.
		t.Cleanup(func() { _ = os.Remove("/tmp/seaweedfs-" + part + "-grpc-" + ports[2*i+1] + ".sock") })
	}
	host := "127.0.0.1:" + ports[0]
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewStaticV4("gate", Password, ""), MaxRetries: 1})
	Must(t, err)
	start(t, cmd, os.Kill, func(ctx context.Context) error {
		made := client.MakeBucket(ctx, "vault", minio.MakeBucketOptions{})
		if _, err := client.PutObject(ctx, "vault", "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{}); err != nil {
			return errors.Join(made, err)
		}
		return client.RemoveObject(ctx, "vault", "ready", minio.RemoveObjectOptions{})
	})
	t.Setenv("AWS_ACCESS_KEY_ID", "gate")
	t.Setenv("AWS_SECRET_ACCESS_KEY", Password)
	t.Setenv("AWS_SESSION_TOKEN", "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "none"))
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "none"))
	return "http://" + host
}

// Solid starts the Community Solid Server on loopback for the rest of the test, and returns the URL of its root,
// where anybody may write. It keeps its files in a directory.
func Solid(t testing.TB) (base string) {
	t.Helper()
	const program = "scripts/interop/solid/node_modules/@solid/community-server/bin/server.js"
	root, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}").Output()
	Must(t, err)
	server := filepath.Join(strings.TrimSpace(string(root)), program)
	_, err = os.Stat(server)
	Need(t, "a Solid server", "run npm ci --ignore-scripts in scripts/interop/solid", err)
	// The server has no setting for its address. So it listens on a Unix socket, and forward passes loopback on to that.
	socket, front := filepath.Join(t.TempDir(), "s"), listen(t)
	base = "http://" + front.Addr().String() + "/"
	forward(t, front, socket)
	cmd := exec.Command("node", server, "--socket", socket, "--baseUrl", base, "--loggingLevel", "warn",
		"--config", "@css:config/file-root.json", "--rootFilePath", "files")
	cmd.Dir = filepath.Dir(socket)
	start(t, cmd, os.Kill, func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, http.MethodHead, base, nil)
		if err != nil {
			return err
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		return resp.Body.Close()
	})
	return base
}

// Need skips the test if err says that something is missing, or fails it in CI.
func Need(t testing.TB, what, remedy string, err error) {
	t.Helper()
	if err != nil && os.Getenv("CI") == "true" {
		t.Fatalf("this is CI, and it lacks %s (%v): %s", what, err, remedy)
	}
	if err != nil {
		t.Skipf("SKIPPED: this was NOT tried with %s (%v): %s", what, err, remedy)
	}
}

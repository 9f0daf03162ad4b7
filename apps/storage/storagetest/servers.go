//go:build e2e

package storagetest

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// ServerPassword is the PostgreSQL user's password, and the S3 server's secret key.
const ServerPassword = "only-for-this-test"

// StartS3 starts SeaweedFS on loopback for the rest of the test, and returns the server's URL. The server has one empty bucket,
// "vault". StartS3 sets the credentials in the environment, so the test cannot be parallel.
func StartS3(t testing.TB) (endpoint string) {
	t.Helper()
	weed := testkit.ToolPath(t, "weed")
	dir := t.TempDir()
	identities := `{"identities":[{"name":"gate","credentials":[{"accessKey":"gate","secretKey":"` + ServerPassword + `"}],
		"actions":["Admin","Read","Write","List"]}]}`
	Must(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))

	cmd := exec.Command(weed, "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.electionTimeout=1s", "-master.volumeSizeLimitMB=1024", "-volume.max=20", "-volume.minFreeSpace=0",
		"-filer.localSocket=filer.sock", "-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0")
	cmd.Dir = dir
	cmd.Env = []string{"HOME=" + dir, "TMPDIR=" + dir}
	ports := make([]string, 8)
	for i := range ports {
		ports[i] = testkit.FreePort(t)
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		cmd.Args = append(cmd.Args, "-"+part+".port="+ports[2*i], "-"+part+".port.grpc="+ports[2*i+1])
		// SeaweedFS creates these sockets in /tmp regardless of TMPDIR, and leaves them behind when it is killed.
		t.Cleanup(func() { _ = os.Remove("/tmp/seaweedfs-" + part + "-grpc-" + ports[2*i+1] + ".sock") })
	}

	return startS3(t, cmd, "127.0.0.1:"+ports[0])
}

// StartMinIO is like StartS3, but starts a MinIO server.
func StartMinIO(t testing.TB) (endpoint string) {
	t.Helper()
	host := "127.0.0.1:" + testkit.FreePort(t)
	cmd := exec.Command(testkit.ToolPath(t, "minio"), "server", "--quiet", "--certs-dir", "certs", "--address", host, "objects")
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"HOME=" + cmd.Dir, "MINIO_ROOT_USER=gate", "MINIO_ROOT_PASSWORD=" + ServerPassword,
		"MINIO_BROWSER=off", "MINIO_UPDATE=off"}
	return startS3(t, cmd, host)
}

// startS3 starts a server, creates its bucket, and sets the credentials.
func startS3(t testing.TB, cmd *exec.Cmd, host string) (endpoint string) {
	t.Helper()
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewStaticV4("gate", ServerPassword, ""), MaxRetries: 1})
	Must(t, err)
	start(t, cmd, os.Kill, func(ctx context.Context) error {
		made := client.MakeBucket(ctx, "vault", minio.MakeBucketOptions{})
		if _, err := client.PutObject(ctx, "vault", "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{}); err != nil {
			return errors.Join(made, err)
		}
		return client.RemoveObject(ctx, "vault", "ready", minio.RemoveObjectOptions{})
	})

	t.Setenv("AWS_ACCESS_KEY_ID", "gate")
	t.Setenv("AWS_SECRET_ACCESS_KEY", ServerPassword)
	t.Setenv("AWS_SESSION_TOKEN", "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(cmd.Dir, "none"))
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(cmd.Dir, "none"))
	return "http://" + host
}

// StartSolidServer starts the Community Solid Server on loopback for the rest of the test, with file-based storage. It returns
// the URL of the root container, which anybody may write to.
func StartSolidServer(t testing.TB) (baseURL string) {
	t.Helper()
	const program = "apps/storage/storagetest/solid/node_modules/@solid/community-server/bin/server.js"
	root := proc.Output(t, exec.Command("go", "list", "-m", "-f", "{{.Dir}}"))
	server := filepath.Join(strings.TrimSpace(root), program)
	if _, err := os.Stat(server); err != nil {
		t.Fatalf("this test needs a Solid server (%v): run `npm ci --ignore-scripts` in apps/storage/storagetest/solid", err)
	}

	// The server cannot be told to bind only to loopback. So it listens on a Unix socket instead, and the test proxies a loopback
	// port to that socket.
	socket := filepath.Join(sharedDir(t), "s")
	front, err := net.Listen("tcp", "127.0.0.1:0")
	Must(t, err)
	baseURL = "http://" + front.Addr().String() + "/"
	forward(t, front, socket)

	cmd := exec.Command(testkit.ToolPath(t, "node"), server, "--socket", socket, "--baseUrl", baseURL, "--loggingLevel", "warn",
		"--config", "@css:config/file-root.json", "--rootFilePath", "files")
	cmd.Dir = filepath.Dir(socket)
	proc.Start(t, cmd)
	// On a busy machine, the server needs longer to start than the timeout of Process.Await allows.
	testkit.RetryUntilOKWithin(t, 4*testkit.WaitTimeout, func() error { return answers(http.MethodHead, baseURL)(t.Context()) })
	return baseURL
}

// The forward function accepts connections on the listener "front". It proxies each connection to a Unix socket, until either
// side closes the connection.
func forward(t testing.TB, front net.Listener, socket string) {
	var wg sync.WaitGroup
	t.Cleanup(func() {
		_ = front.Close()
		wg.Wait()
	})

	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	wg.Go(func() {
		for {
			in, err := front.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("unix", socket)
			if err != nil {
				_ = in.Close()
				continue
			}
			wg.Go(func() { pipe(in, out) })
			wg.Go(func() { pipe(out, in) })
		}
	})
}

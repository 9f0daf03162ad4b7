//go:build e2e

package deploy_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/testkit"
)

// A node backs up to MinIO. A test restore, which uses a second key, writes a metrics file. Prometheus reads these metrics from a
// node exporter. This Go test does not run in parallel, because the bucket's credentials are in the environment.
func TestFailedTestRestoreTriggersAlert(t *testing.T) {
	testkit.SkipIfShort(t)
	testkit.ToolPath(t, "prometheus-node-exporter")
	testkit.ToolPath(t, "prometheus")
	check(t, build())
	endpoint := storagetest.StartMinIO(t)
	dir := shortTempDir(t)
	host := testkit.RandomLoopbackIP()
	dcann := func(line string) string { return run(t, dir, strings.Fields("dcann "+line)...) }

	//lint:ignore SA1019 X25519 keys are supported
	inSafe, err := age.GenerateX25519Identity()
	check(t, err)
	//lint:ignore SA1019 X25519 keys are supported
	second, err := age.GenerateX25519Identity()
	check(t, err)
	settings := fmt.Sprintf("backup-dir: s3://vault/registry\nbackup-endpoint: %s\nbackup-recipients: [%s, %s]\n",
		endpoint, inSafe.Recipient(), second.Recipient())
	check(t, os.WriteFile(filepath.Join(dir, "key.txt"), []byte(second.String()), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "backups.yaml"), []byte(settings), 0o600))

	dcann(fmt.Sprintf("cluster init --dir xa --country xa --log-host xa.example --node n1=%s:7500,%[1]s:7400 --set min-free=1MiB", host))
	config := filepath.Join(dir, "xa/n1/node.yaml")
	check(t, os.WriteFile(config, []byte(read(t, config)+settings), 0o600))
	start(t, exec.Command("dcann", "serve", "--config", config))
	dcann("health --retry 2m http://" + host + ":7400")
	dcann("key new --out holder.pem")

	p := startPrometheus(t, dir, host, []object{startExporter(t, dir, host)})
	const firing = `ALERTS{alertname="DcannRehearsalFails",alertstate="firing",server="registry"}`
	testRestore := func(maxAge string) error {
		_, err := try(dir, strings.Fields("dcann restore --config backups.yaml --identity key.txt --rehearse scratch --unattended "+
			"--trust xa/trust.txt --metrics-file rehearsal.prom --max-age "+maxAge)...)
		if _, left := os.Stat(filepath.Join(dir, "scratch")); left == nil {
			t.Error("the rehearsal has left its directory behind")
		}
		return err
	}
	expectAlert := func(err error, cause string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(err), cause) {
			t.Fatalf("the rehearsal ends with %v: expected %q", err, cause)
		}
		until(t, func() error { return p.expectNone("absent(" + firing + ")") })
	}
	expectQuiet := func() {
		t.Helper()
		dcann("passport create --rotation holder.pem --proof-wait 0 --registry http://" + host + ":7400")
		dcann("backup --changes --config " + config)
		check(t, testRestore("1h"))
		until(t, func() error { return p.expectNone("absent(dcann_rehearsal_success == 1) or " + firing) })
	}

	backup := dcann("backup --config " + config)
	expectQuiet()

	// Simulate stopped backups: no new change file reaches the bucket.
	stopped := time.Now()
	until(t, testkit.ConditionAsErrorFunc("the last change file is too old", func() bool { return time.Since(stopped) > 2*time.Second }))
	expectAlert(testRestore("2s"), "backup timers run")
	expectQuiet()

	// Corrupt the only full backup.
	client, err := s3.NewClient(s3.Options{Endpoint: endpoint})
	check(t, err)
	const garbage = "garbage"
	_, err = client.Client.PutObject(t.Context(), "vault", strings.TrimPrefix(backup, "s3://vault/"), strings.NewReader(garbage),
		int64(len(garbage)), minio.PutObjectOptions{})
	check(t, err)
	expectAlert(testRestore("1h"), "No other backup")
}

//go:build e2e

package clitest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
)

// listBench is a single-node registry with one provider. Each command runs in its own process.
type listBench struct {
	*testing.B
	dir, address string
	provider     registry.ID
	cpu          time.Duration // CPU time of the last command
}

// newListBench starts a node that rate-limits even loopback clients. Only the limit on new records is off.
func newListBench(b *testing.B) *listBench {
	l := &listBench{B: b, dir: b.TempDir()}
	var accreditation string
	l.address, accreditation = devNode(b, func(c *node.Config) {
		c.LimitLoopback = true
		c.CreationsPerHour = -1
	})

	l.run("key", "new", "--out", "owner.pem")
	l.run("key", "new", "--out", "sign.pem")
	id, _, _ := l.run("org", "create", "--rotation", "owner.pem", "--sign-key", "sign.pem", "--name", "Vault", "--role", "provider",
		"--endpoint", "https://vault.example/")
	l.provider = registry.ID(id[:len(id)-1])
	l.run("org", "status", "--accreditation-key", accreditation, "--status", "active", string(l.provider))
	return l
}

func (l *listBench) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// The run method runs a command. It returns the command's output, duration, and peak memory in MiB as Linux reports it.
func (l *listBench) run(args ...string) (out string, took time.Duration, peak float64) {
	cmd := exec.Command("dcann", args...)
	cmd.Dir = l.dir
	cmd.Env = append(os.Environ(), "DCANN_REGISTRY="+l.address, "DCANN_WALLET=wallet", "DCANN_PROOF_WAIT=0")
	var stdout, stderr strings.Builder
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr

	began := time.Now()
	p := proc.Start(l.B, cmd)
	defer p.Close()

	tick := time.Tick(20 * time.Millisecond)
	for {
		select {
		case <-p.Done():
			if code := p.WaitForExitCode(); code != 0 {
				l.Fatalf("dcann %s: exit code %d: %s", args, code, &stderr)
			}
			l.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			return stdout.String(), time.Since(began), peak
		case <-tick: // poll the memory use, because the peak reported by Wait includes the test process
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
			_, rest, _ := strings.Cut(string(status), "VmHWM:")
			var kib float64
			_, _ = fmt.Sscan(rest, &kib)
			peak = max(peak, kib/1024)
		}
	}
}

// The customers method creates passports with one public strand each, and returns "identifier,digest" for each passport.
func (l *listBench) customers(n int) []string {
	c, err := client.New(l.address, client.Options{Retry: time.Minute})
	l.check(err)
	defer c.Close()

	rows := make([]string, n)
	var work errgroup.Group
	work.SetLimit(64)
	for i := range rows {
		work.Go(func() error {
			key := testkit.Key()
			d, err := registry.NewDisclosure(registry.Strand{ID: "shop", Provider: l.provider, Path: fmt.Sprint("s/", i),
				Visibility: registry.Public, Class: []string{dpv.PersonalDataPrefix + purchases}})
			if err != nil {
				return err
			}

			record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()},
				Strands: registry.PadStrands([]registry.Digest{d.Digest})}
			op, err := registry.Content{Act: registry.Create, Country: "xz", Iat: time.Now().Unix(), Record: record}.Sign(key, d)
			if err != nil {
				return err
			}
			rows[i] = fmt.Sprintf("%s,%s", op.ID, d.Digest)
			_, err = c.Submit(l.Context(), op.Bytes())
			return err
		})
	}

	l.check(work.Wait())
	return rows
}

// The table method writes a CSV file of n rows, and returns the file's name. It repeats customers if there are fewer than n.
func (l *listBench) table(n int, customers []string) (name string) {
	name = fmt.Sprint(n, ".csv")
	f, err := os.Create(filepath.Join(l.dir, name))
	l.check(err)
	w := bufio.NewWriter(f)
	fmt.Fprintln(w, "customer,name,passport,strand")
	for i := range n {
		fmt.Fprintf(w, "%d,\"Customer, no. %[1]d\",%s\n", i, customers[i%len(customers)])
	}
	l.check(w.Flush())
	l.check(f.Close())
	return name
}

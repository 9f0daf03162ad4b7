//go:build e2e && linux

package clitest

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// TestServersReportUnusableDataDirectory checks each program against the table in docs/reference/servers.md.
//
// Each expected outcome is a pattern, which must match one of two texts. The /readyz response has the form "STATUS BODY". The
// program's exit has the form "exit CODE: OUTPUT".
func TestServersReportUnusableDataDirectory(t *testing.T) {
	t.Parallel()
	testkit.FailUnlessRoot(t)
	f := newServerFixture(t)
	const (
		noSpace        = `exit 3: .*(disk.* full|make space)`
		readOnly       = `exit 1: .*read-only file system`
		refusesUploads = `200 ok\nwarning: the disk is nearly full`
		cannotSign     = `503 .*full or cannot be written`
	)
	for name, c := range map[string]struct {
		command    string
		fills      string // the outcome if the disk fills up while the program runs; "" skips this case
		leftFree   int64  // bytes left free when filling the disk
		startsFull string // outcome of starting on a full disk
		readOnly   string // outcome of starting on a read-only disk
		isDamaged  string // outcome of starting with corrupt files
	}{
		"node": {
			command:    "serve --dev --data DATA --http ADDRESS --admin off --min-free 1MiB",
			fills:      `200 ok, but .*disk is nearly full`,
			startsFull: noSpace,
			readOnly:   readOnly,
			isDamaged:  `exit [12]: .*DATA/`,
		},
		"resolver": {
			command:    "resolver --trust trust.txt --data DATA --listen ADDRESS --min-free 1MiB",
			fills:      `503 .*disk`,
			startsFull: noSpace,
			readOnly:   readOnly,
			isDamaged:  `exit 1: .*DATA/.*move it away`,
		},
		"gate": {
			command: "gate --trust trust.txt --provider VAULT --sign-key sign.pem --data DATA --http 127.0.0.1:0 --monitor ADDRESS " +
				"--admin off --min-free 1MiB",
			fills: refusesUploads,
			// Leave some space. On a completely full disk, the heartbeat write may fail, which would make the gate unready.
			leftFree:   256 << 10,
			startsFull: refusesUploads,
			readOnly:   readOnly,
			isDamaged:  `exit 1: .*DATA/files.*"format"`,
		},
		"witness": {
			command:    "witness --trust trust.txt --data DATA --key sign.pem --name w.example --http ADDRESS",
			fills:      cannotSign,
			startsFull: cannotSign,
			readOnly:   readOnly,
			isDamaged:  `exit 2: .*DATA/.*/checkpoint .*damaged`,
		},
		"auditor": {
			command:    "audit --trust trust.txt --data DATA --key sign.pem --name a.example --http ADDRESS REGISTRY",
			fills:      cannotSign,
			startsFull: cannotSign,
			readOnly:   readOnly,
			isDamaged:  `exit 2: .*DATA/.*damaged`,
		},
		"keeper": {
			command:    "zone keep --dir zone --data DATA --key online.pem --http ADDRESS",
			startsFull: `503 .*cannot be signed`,
			readOnly:   readOnly,
			isDamaged:  `503 .*cannot be signed`,
		},
		"resolve": {
			command:    "resolve --trust trust.txt --wallet DATA ALICE",
			startsFull: `exit 3: .*DATA/.*no space left`,
			readOnly:   `exit 3: .*DATA/.*read-only`,
			isDamaged:  `exit 3: .*DATA/`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			// Start on a healthy disk of 32 MiB, and let the program store something.
			disk := smallDisk(t, 32)
			restartable := f.restartable(t, c.command, filepath.Join(disk, "data"))
			restartable.start().expect(`200 ok|exit 0`)
			switch name {
			case "witness", "auditor":
				restartable.cosign()
			case "resolve": // change the record, so that "dcann resolve" has something new to cache
				f.mustRun("passport", "rotate", "--yes", "--key", f.file("vault.pem"), "--rotation", f.file("sign.pem"), f.alice)
			}

			// The disk fills up while the program runs.
			filler := fillDisk(t, disk, c.leftFree)
			if c.fills != "" {
				restartable.expect(c.fills)
				restartable.check(os.Remove(filler))
				restartable.expect(`200 ok(, but no witness.*)?$`)
			}
			restartable.stop()

			// Start on a full disk.
			fillDisk(t, disk, 0)
			restartable.start().expect(c.startsFull).stop()
			restartable.check(os.Remove(filler))

			// Start on a read-only disk.
			restartable.check(unix.Mount("", disk, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
			restartable.start().expect(c.readOnly).stop()

			restartable.check(unix.Mount("", disk, "", unix.MS_REMOUNT, ""))
			restartable.start().expect(`200 ok|exit 0`).stop() // the data is still intact

			// Start with corrupt files.
			restartable.check(overwriteAll(restartable.data))
			restartable.start().expect(c.isDamaged).stop()
		})
	}
}

func TestGateWarnsBeforeInodesRunOut(t *testing.T) {
	t.Parallel()
	testkit.FailUnlessRoot(t)
	f := newServerFixture(t)
	const command = "gate --trust trust.txt --provider VAULT --sign-key sign.pem --data DATA --http 127.0.0.1:0 --monitor ADDRESS " +
		"--admin off --min-free 1MiB"
	metrics := func(gate *restartable) string {
		return fetchStatusAndBody(http.MethodGet, "http://"+gate.address+"/metrics", "")
	}

	// Mount a file system that reports no inode count on the data directory. Then mount one with 1,000 inodes, either over the
	// data directory or on one of its subdirectories.
	for _, mountPoint := range []string{".", "files", "resolver"} {
		t.Run("few inodes in "+mountPoint, func(t *testing.T) {
			t.Parallel()
			data := t.TempDir()
			mountWithInodes(t, data, 0)
			disk := filepath.Join(data, mountPoint)
			mountWithInodes(t, disk, 1000)
			gate := f.restartable(t, command, data)
			defer gate.start().stop()
			gate.expect(`200 ok$`)

			filler := filepath.Join(disk, "filler")
			useInodes(t, filler, 50)
			gate.expect(`200 ok\nwarning: less than 10% of the inodes`)
			want := regexp.MustCompile(`(?s)\ndcann_gate_inodes 1000\n.*\ndcann_gate_inodes_free \d\d\n`)
			if got := metrics(gate); !want.MatchString(got) {
				t.Errorf("the metrics are\n%s\nwant %s", got, want)
			}

			gate.check(os.RemoveAll(filler))
			gate.expect(`200 ok$`)
		})
	}

	t.Run("no inode count", func(t *testing.T) {
		t.Parallel()
		data := t.TempDir()
		mountWithInodes(t, data, 0)
		gate := f.restartable(t, command, data)
		defer gate.start().stop()

		gate.expect(`200 ok$`)
		if got := metrics(gate); !strings.Contains(got, "dcann_gate_ready 1") || strings.Contains(got, "dcann_gate_inodes") {
			t.Errorf("the metrics are\n%s\nwant a ready gate without inode counts", got)
		}
	})
}

// mountWithInodes mounts a small tmpfs on dir, with the given number of inodes. If that number is 0, the tmpfs has no inode limit
// and reports no inode count.
func mountWithInodes(t *testing.T, dir string, count int) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=32m,mode=0700,nr_inodes=%d", count)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
}

// useInodes creates dir, and fills it with empty files until only the given number of inodes is free.
func useInodes(t *testing.T, dir string, left uint64) {
	t.Helper()
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		t.Fatal(err)
	}

	for i := range stat.Ffree - left {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// overwriteAll overwrites every file under dir with junk of the same size.
func overwriteAll(dir string) error {
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		return os.WriteFile(path, bytes.Repeat([]byte{'x'}, int(info.Size())), 0o600)
	})
}

// A restartable is a dcann command that runs in its own process, and can be stopped and started again.
type restartable struct {
	*testing.T
	fixture       serverFixture
	args          []string
	data, address string

	process *proc.Process
}

// restartable returns a restartable for the given command line, after filling in its upper-case placeholders.
func (f serverFixture) restartable(t *testing.T, command, data string) *restartable {
	p := &restartable{T: t, fixture: f, data: data, address: testkit.FreeAddress(t)}
	values := strings.NewReplacer("DATA", data, "ADDRESS", p.address, "VAULT", f.vault, "ALICE", f.alice, "REGISTRY", f.registry)
	p.args = strings.Fields(values.Replace(command))
	return p
}

func (p *restartable) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *restartable) start() *restartable {
	p.Helper()
	cmd := exec.Command("dcann", p.args...)
	cmd.Dir = p.fixture.dir
	cmd.Env = []string{"DCANN_REGISTRY=" + p.fixture.registry}
	p.process = proc.Start(p.T, cmd)
	return p
}

// stop sends SIGTERM, and checks that the program exits, whatever the state of its disk.
func (p *restartable) stop() {
	p.Helper()
	p.process.Signal(syscall.SIGTERM)
	select {
	case <-p.process.Done():
	case <-time.After(waitTimeout):
		p.Fatalf("the program still runs %v after SIGTERM", waitTimeout)
	}
}

// expect waits until the given pattern matches either the program's /readyz response, or its exit code and output.
func (p *restartable) expect(outcome string) *restartable {
	p.Helper()
	want := regexp.MustCompile(`(?s)^(` + strings.ReplaceAll(outcome, "DATA", regexp.QuoteMeta(p.data)) + ")")
	got := ""
	err := testkit.PollUntilOK(p.Context(), waitTimeout, func() error {
		select {
		case <-p.process.Done():
			if got = fmt.Sprintf("exit %d: %s", p.process.WaitForExitCode(), p.process.CapturedOutput()); !want.MatchString(got) {
				p.Errorf("%s: expected %s", got, outcome)
			}
		default:
			if got = fetchStatusAndBody(http.MethodGet, "http://"+p.address+"/readyz", ""); !want.MatchString(got) {
				return fmt.Errorf("/readyz says %s: expected %s", got, outcome)
			}
		}
		return nil
	})
	if err != nil {
		p.Error(err)
	}
	return p
}

// cosign sends the registry's checkpoint to the witness or auditor, so that the server has some data on disk.
func (p *restartable) cosign() {
	p.Helper()
	checkpoint := strings.TrimPrefix(fetchStatusAndBody(http.MethodGet, p.fixture.registry+"/checkpoint", ""), "200 ")
	got := fetchStatusAndBody(http.MethodPost, "http://"+p.address+"/add-checkpoint", "old 0\n\n"+checkpoint+"\n")
	if !strings.HasPrefix(got, "200 ") {
		p.Fatalf("POST /add-checkpoint: got %s: expected status 200", got)
	}
}

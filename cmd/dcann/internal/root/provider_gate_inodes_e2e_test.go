//go:build e2e && linux

package root

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit"
)

func TestGateWarnsBeforeInodesRunOut(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	f := newServerFixture(t)
	const command = "gate --trust trust.txt --provider VAULT --sign-key sign.pem --data DATA --http 127.0.0.1:0 --monitor ADDRESS " +
		"--admin off --min-free 1MiB"
	metrics := func(gate *restartable) string {
		return fetchStatusAndBody(http.MethodGet, "http://"+gate.address+"/metrics", "")
	}

	// The data directory has no inode count. One of its subdirectories may be a mount point that has one.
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

// mountWithInodes mounts a small file system. With a count of 0, it has no limit on inodes and reports none.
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

// useInodes creates dir, and empty files in it until only so many inodes are left.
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

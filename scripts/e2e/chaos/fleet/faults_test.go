//go:build e2e && linux

package fleet

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

func TestMain(m *testing.M) {
	proc.ReexecInNamespaces()
	m.Run()
}

// listenIn opens a UDP socket in the network of a node.
func listenIn(t *testing.T, n *namespaces, node int) (socket net.PacketConn) {
	t.Helper()
	network, err := os.Open("/run/netns/" + n.name(node))
	if err != nil {
		t.Fatal(err)
	}
	defer network.Close()

	var entered sync.WaitGroup
	entered.Go(func() {
		runtime.LockOSThread() // never unlocked, so no other goroutine gets this thread
		if err = unix.Setns(int(network.Fd()), unix.CLONE_NEWNET); err == nil {
			socket, err = net.ListenPacket("udp4", n.ip(node)+":0")
		}
	})
	entered.Wait()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	return socket
}

func TestNetworkPartitionAffectsOnlyChosenNodes(t *testing.T) {
	t.Parallel()
	testkit.SkipIfShort(t)
	n := newNamespaces(t, 2)
	client, err := net.ListenPacket("udp4", n.subnet+".254:0")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	a := listenIn(t, n, 0)
	b := listenIn(t, n, 1)

	// UDP needs no reply, so each direction is tested on its own.
	arrives := func(from, to net.PacketConn, word string) bool {
		_, _ = from.WriteTo([]byte(word), to.LocalAddr())
		_ = to.SetReadDeadline(time.Now().Add(300 * time.Millisecond))
		for buf := make([]byte, 100); ; {
			if k, _, err := to.ReadFrom(buf); err != nil || string(buf[:k]) == word {
				return err == nil
			}
		}
	}

	testkit.Eventually(t, "a whole cable carries", func() bool { return arrives(a, b, "before") })
	if err := n.Cut(0, 1); err != nil {
		t.Fatal(err)
	}
	if arrives(a, b, "lost") {
		t.Error("a cut cable still carries")
	}

	testkit.Eventually(t, "a node that is cut off from another reaches clients", func() bool { return arrives(a, client, "client") })
	if err := n.Mend(0, 1); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "a mended cable carries", func() bool { return arrives(a, b, "after") })
}

// testDisk mounts a new disk image until the test ends.
func testDisk(t *testing.T) *disk {
	t.Helper()
	testkit.SkipIfShort(t)
	testkit.FailUnlessRoot(t)
	dir := t.TempDir()
	mount := filepath.Join(dir, "m")
	if err := os.Mkdir(mount, 0o700); err != nil {
		t.Fatal(err)
	}

	d, err := newDisk(mount, filepath.Join(dir, "i"), diskSize)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

func TestPowerCutDropsUnsyncedData(t *testing.T) {
	t.Parallel()
	d := testDisk(t)
	for name, sync := range map[string]bool{"kept": true, "gone": false} {
		f, err := os.Create(filepath.Join(d.mount, name))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Write(make([]byte, 5000)); err != nil {
			t.Fatal(err)
		}
		if sync {
			err = f.Sync()
		}
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}

	if err := d.powerCut(); err != nil {
		t.Fatal(err)
	}
	if kept, err := os.ReadFile(filepath.Join(d.mount, "kept")); err != nil || len(kept) != 5000 {
		t.Errorf("synced file after the power cut: got %d bytes, %v, want 5000", len(kept), err)
	}
	if gone, err := os.ReadFile(filepath.Join(d.mount, "gone")); err == nil && len(gone) > 0 {
		t.Errorf("a file that was not synced has %d bytes after a power cut, want none", len(gone))
	}
}

// TestBindMountedDiskIsWritableAfterPowerCut holds a bind mount during a power cut. Until the bind mount is released, each
// remount reuses the file system that was shut down. Every call on that file system fails.
func TestBindMountedDiskIsWritableAfterPowerCut(t *testing.T) {
	t.Parallel()
	d := testDisk(t)
	held := filepath.Join(t.TempDir(), "held")
	if err := os.Mkdir(held, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount(d.mount, held, "", unix.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}

	released := make(chan error, 1)
	go func() {
		time.Sleep(200 * time.Millisecond) // the power cut itself takes far less time
		released <- unix.Unmount(held, 0)
	}()

	err := d.powerCut()
	if err := errors.Join(err, <-released); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(d.mount, "new"), []byte("x"), 0o600); err != nil {
		t.Errorf("write after the power cut: got %v, want success", err)
	}
}

func TestInjectedDiskFaultsAffectWrites(t *testing.T) {
	t.Parallel()
	d := testDisk(t)
	written := make(chan error, 1)
	if err := d.freeze(); err != nil {
		t.Fatal(err)
	}
	go func() { written <- os.WriteFile(filepath.Join(d.mount, "late"), []byte("x"), 0o600) }()
	select {
	case err := <-written:
		t.Fatalf("a write to a frozen disk returned %v, want it to block", err)
	case <-time.After(200 * time.Millisecond):
	}
	if err := d.thaw(); err != nil {
		t.Fatal(err)
	}
	if err := <-written; err != nil {
		t.Errorf("blocked write after the thaw: got %v, want success", err)
	}

	// Fill the disk with a ballast file, and delete the file. A power cut must not bring the file back.
	if err := d.fill(0); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(d.mount, "more"), make([]byte, 4<<20), 0o600); err == nil {
		t.Error("a full disk takes 4 MiB")
	}
	if err := d.free(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(d.mount, "more"), make([]byte, 4<<20), 0o600); err != nil {
		t.Errorf("write after freeing the disk: got %v, want success", err)
	}
	if err := d.powerCut(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(d.ballast()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("ballast file after a power cut: got %v, want ErrNotExist", err)
	}
}

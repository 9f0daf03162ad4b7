package proc

import (
	"fmt"
	"os"
	"syscall"
)

// Isolate starts the test program again, with a network and mounts of its own. It is the first call in the TestMain of
// tests that make network interfaces or cut the power of a file system. Chromium drops its requests when the host's network
// changes, and a mount of the host stays alive in each namespace that has copied it.
//
// Only root can do that. For other users Isolate does nothing, and testkit.NeedRoot fails the tests.
func Isolate() {
	const done = "PROC_ISOLATED"
	if os.Getenv(done) != "" || os.Geteuid() != 0 {
		return
	}
	args := []string{"env", done + "=1", "unshare", "--mount", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}
	err := syscall.Exec("/usr/bin/env", append(args, os.Args...), os.Environ())
	panic(fmt.Errorf("start the tests in namespaces: %w", err))
}

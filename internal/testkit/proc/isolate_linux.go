package proc

import (
	"fmt"
	"os"
	"syscall"
)

// ReexecInNamespaces re-executes the test binary in its own network and mount namespaces. Call it first in TestMain if the tests
// create network interfaces or simulate a file system's power loss. Without isolation, such tests would disturb other processes.
// For example, Chromium drops its requests when the host's network changes. Also, other namespaces could copy a test's mount and
// keep it alive.
//
// The function needs root. For other users it does nothing, and testkit.FailUnlessRoot fails the tests.
func ReexecInNamespaces() {
	const done = "PROC_ISOLATED"
	if os.Getenv(done) != "" || os.Geteuid() != 0 {
		return
	}
	args := []string{"env", done + "=1", "unshare", "--mount", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}
	err := syscall.Exec("/usr/bin/env", append(args, os.Args...), os.Environ())
	panic(fmt.Errorf("start the tests in namespaces: %w", err))
}

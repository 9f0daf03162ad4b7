//go:build !linux

package storagetest

import (
	"os/exec"
	"testing"
)

// SmallDisk skips the test.
func SmallDisk(t testing.TB) string {
	t.Skip("SKIPPED: this was NOT tried with a full disk, which needs Linux")
	return ""
}

func dropRoot(*exec.Cmd) error { return nil }

func dieWithParent(*exec.Cmd) {}

func ownGroup(*exec.Cmd) {}

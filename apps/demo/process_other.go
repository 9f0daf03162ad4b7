//go:build !linux

package demo

import "os/exec"

// endWithParent does nothing on this system: if this process is killed, its children keep running.
func endWithParent(*exec.Cmd) {}

//go:build !unix

package proc

import "os/exec"

// startInGroup starts cmd. This system has no process groups.
func startInGroup(cmd *exec.Cmd) (kill func(), err error) { return func() {}, cmd.Start() }

//go:build e2e && !unix

package storagetest

import "os/exec"

func dropRoot(*exec.Cmd) error { return nil }

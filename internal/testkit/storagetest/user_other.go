//go:build !unix

package storagetest

import "os/exec"

func dropRoot(*exec.Cmd) error { return nil }

//go:build !linux

package httpservice

import "syscall"

// keepLittleUnsent does nothing: on these systems, accepted connections may not inherit the limit.
func keepLittleUnsent(string, string, syscall.RawConn) error { return nil }

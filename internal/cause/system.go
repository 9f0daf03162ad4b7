package cause

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"net"
	"os"
	"syscall"
)

// This file recognises the errors of the operating system and of Go's standard library.

var errnos = map[syscall.Errno]Cause{
	syscall.ENOSPC:       DiskFull,
	syscall.EDQUOT:       DiskQuota,
	syscall.EROFS:        ReadOnlyDisk,
	syscall.EACCES:       PermissionDenied,
	syscall.EPERM:        NotPermitted,
	syscall.EIO:          DiskError,
	syscall.EMFILE:       TooManyFiles,
	syscall.ENFILE:       TooManyFiles,
	syscall.ENOENT:       NoSuchPath,
	syscall.ENOTDIR:      NotDirectory,
	syscall.EISDIR:       IsDirectory,
	syscall.ECONNREFUSED: ConnectionRefused,
	syscall.ECONNRESET:   ConnectionReset,
	syscall.EHOSTUNREACH: NoRoute,
	syscall.ENETUNREACH:  NetworkUnreachable,
}

// alerts are the TLS alerts with which a server refuses this machine's certificate (RFC 8446, section 6).
var alerts = map[tls.AlertError]Cause{
	42:  OwnCertificateRefused, // bad_certificate
	45:  OwnCertificateExpired, // certificate_expired
	48:  OwnAuthorityUntrusted, // unknown_ca
	116: OwnCertificateRefused, // certificate_required
}

// IsLocalOSError reports whether err is a failed system call on this machine, such as too many open files, a missing permission
// or an I/O error. Such an error does not mean that stored data is damaged, so its message must not advise a reset, a restore or
// a deletion. The result is false for a missing file, and for errors that another server reports.
func IsLocalOSError(err error) bool {
	switch FromFormatArgs(err) { // also finds the cause of an error that was flattened into a message
	case DiskFull, DiskQuota, ReadOnlyDisk, PermissionDenied, NotPermitted, DiskError, TooManyFiles:
		return true
	}

	_, isErrno := errors.AsType[syscall.Errno](err)
	return isErrno && !errors.Is(err, fs.ErrNotExist)
}

func ofSystem(err error) Cause {
	return ofCall(err).PickMoreSpecific(ofTLS(err)).PickMoreSpecific(ofNetwork(err))
}

// ofCall returns the cause of a failed system call.
func ofCall(err error) Cause {
	errno, _ := errors.AsType[syscall.Errno](err)
	switch known := errnos[errno]; {
	case known != "":
		return known
	case errors.Is(err, fs.ErrPermission):
		return PermissionDenied
	case errors.Is(err, fs.ErrNotExist):
		return FileMissing
	}
	return ""
}

func ofTLS(err error) Cause {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return CertificateExpired
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return CertificateUntrusted
	}
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return CertificateName
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return CertificateInvalid
	}
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok && header.Conn != nil { // Conn is only set for the first TLS record
		return NoHTTPS
	}

	// The type of a received alert is not exported, but it prints like the AlertError of the same number.
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		for alert, known := range alerts {
			if op.Err.Error() == alert.Error() {
				return known
			}
		}
	}
	return ""
}

func ofNetwork(err error) Cause {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "proxyconnect" {
		return ProxyUnreachable
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		if lookup.IsNotFound {
			return NoSuchHost
		}
		return DNSFailed
	}
	if isTimeout(err) {
		return Timeout
	}
	return ""
}

func isTimeout(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		return true
	}
	// Do not count a system error as a timeout. A locked file can cause EAGAIN, whose Timeout method returns true.
	if _, ok := errors.AsType[syscall.Errno](err); ok {
		return false
	}

	failure, ok := errors.AsType[net.Error](err)
	return ok && failure.Timeout()
}

// Package cause says why something has failed, in fixed words that name no path, host or person. Anybody may see them, for
// example in a public /readyz.
//
// A cause never depends on the wording of this program's messages. It has one of three sources:
//
//   - The code that creates an error attaches a constant, with Cause.Attach or by formatting a Phrase into the message.
//   - An error of the operating system, DNS or TLS is recognised by its type (system.go).
//   - An error from another server arrives as text, in which InText looks for the phrases (phrases.go).
//
// A constructor that flattens errors into its message, such as registry.Errorf, keeps their cause with Among. An error
// without a cause gets a vaguer message.
package cause

import (
	"errors"
	"slices"
	"strconv"
)

// Cause is the public text of a cause. It is an error itself, and wraps nothing. The zero value is an unknown cause.
type Cause string

// Causes in this machine's files.
const (
	DiskFull         Cause = "no space left on device"
	DiskQuota        Cause = "disk quota exceeded"
	ReadOnlyDisk     Cause = "read-only file system"
	PermissionDenied Cause = "permission denied"
	NotPermitted     Cause = "operation not permitted"
	DiskError        Cause = "input/output error"
	TooManyFiles     Cause = "too many open files"
	NoSuchPath       Cause = "no such file or directory"
	NotDirectory     Cause = "not a directory"
	IsDirectory      Cause = "is a directory"
	FileMissing      Cause = "file does not exist"
	FileEmpty        Cause = "the file is empty"
	FileDamaged      Cause = "a file is damaged"
)

// Causes in TLS. "It" is the other server.
const (
	CertificateExpired    Cause = "its certificate has expired, or this machine's clock is wrong"
	CertificateUntrusted  Cause = "this machine does not trust the authority of its certificate"
	CertificateName       Cause = "its certificate is for another name"
	CertificateInvalid    Cause = "failed to verify certificate"
	OwnCertificateExpired Cause = "by its clock, this machine's certificate is not valid"
	OwnAuthorityUntrusted Cause = "it does not trust the authority of this machine's certificate"
	OwnCertificateRefused Cause = "it does not accept this machine's certificate"
	NoHTTPS               Cause = "it does not speak https"
	OnlyHTTPS             Cause = "it speaks only https"
)

// Causes in the network.
const (
	ProxyUnreachable   Cause = "this machine cannot connect to its proxy"
	ProxyRefuses       Cause = "this machine's proxy refuses the connection"
	ProxyNoTunnel      Cause = "this machine's proxy has not reached it"
	ProxyFailed        Cause = "this machine's proxy has failed"
	NoSuchHost         Cause = "DNS has no address for its name"
	DNSFailed          Cause = "this machine's DNS lookup has failed"
	AddressNotPublic   Cause = "its address is not public"
	ConnectionRefused  Cause = "connection refused"
	ConnectionReset    Cause = "connection reset"
	NoRoute            Cause = "no route to host"
	NetworkUnreachable Cause = "network is unreachable"
	Timeout            Cause = "no answer in time"
)

// Causes in the other server or its response. See also Status.
const (
	NotMember          Cause = "it does not know this node as a member"
	NotAccepting       Cause = "it is starting or stopping"
	TooManyConnections Cause = "too many connections"
	AddressUnknown     Cause = "its address is not known"
	Redirect           Cause = "it answers with a redirect"
	WebPage            Cause = "it answers with a web page"
	NoQuorum           Cause = "the checkpoint lacks cosignatures from witnesses"
	SealTooOld         Cause = "its seal is too old, or this machine's clock is ahead"
	NoLeader           Cause = "its node has no leader"
	UntrustedLog       Cause = "its log or key is not trusted here: get the new trust file, or a newer root zone"
)

// ranking decides between several causes of one error. The more specific cause comes first, and a status comes last.
var ranking = []Cause{
	DiskFull, DiskQuota, ReadOnlyDisk, PermissionDenied, NotPermitted, DiskError, TooManyFiles, NoSuchPath, NotDirectory,
	IsDirectory, FileMissing, FileEmpty,
	CertificateExpired, CertificateUntrusted, CertificateName, CertificateInvalid, OwnCertificateExpired, OwnAuthorityUntrusted,
	OwnCertificateRefused, NoHTTPS, OnlyHTTPS,
	ProxyUnreachable, ProxyRefuses, ProxyNoTunnel, ProxyFailed, NoSuchHost, DNSFailed, AddressNotPublic, ConnectionRefused,
	ConnectionReset, NoRoute, NetworkUnreachable, Timeout,
	NotMember, NotAccepting, TooManyConnections, AddressUnknown, Redirect, WebPage, NoQuorum, SealTooOld, NoLeader, UntrustedLog,
	FileDamaged,
}

// Status returns the cause for a response with this HTTP status. It is unknown unless the status is a redirect or an error.
func Status(code int) Cause {
	if code < 300 || code > 599 {
		return ""
	}
	return Cause("status " + strconv.Itoa(code))
}

func (c Cause) Error() string { return string(c) }

// Err returns c, or nil for an unknown cause.
func (c Cause) Err() error {
	if c == "" {
		return nil
	}
	return c
}

// Or returns the more specific one of two causes.
func (c Cause) Or(other Cause) Cause {
	if other.rank() < c.rank() {
		return other
	}
	return c
}

func (c Cause) rank() int {
	if c == "" {
		return len(ranking) + 1
	}
	if i := slices.Index(ranking, c); i >= 0 {
		return i
	}
	return len(ranking)
}

// Of returns the cause of err, which may be nil.
func Of(err error) Cause {
	if err == nil {
		return ""
	}

	attached, _ := errors.AsType[Cause](err)
	return attached.Or(ofSystem(err))
}

// Among returns the most specific cause of the errors and phrases among the arguments of a format.
func Among(args ...any) (found Cause) {
	for _, arg := range args {
		switch arg := arg.(type) {
		case error:
			found = found.Or(Of(arg))
		case Phrase:
			found = found.Or(arg.cause())
		}
	}
	return found
}

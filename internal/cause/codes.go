package cause

// To add a cause, add its constant and its row in the table. A code is part of every API, so it never changes.

// The outcome of a write.
const (
	// OutcomeUnknown means that the write may have been stored, or may still be stored later. It outranks all other causes.
	OutcomeUnknown Cause = "outcome-unknown"
)

// Local file system failures.
const (
	DiskFull         Cause = "disk-full"
	DiskQuota        Cause = "disk-quota"
	ReadOnlyDisk     Cause = "read-only-disk"
	PermissionDenied Cause = "permission-denied"
	NotPermitted     Cause = "not-permitted"
	DiskError        Cause = "disk-error"
	TooManyFiles     Cause = "too-many-files"
	NoSuchPath       Cause = "no-such-path"
	NotDirectory     Cause = "not-directory"
	IsDirectory      Cause = "is-directory"
	FileMissing      Cause = "file-missing"
	FileEmpty        Cause = "file-empty"
	FileDamaged      Cause = "file-damaged"
)

// TLS failures.
const (
	CertificateExpired    Cause = "certificate-expired"
	CertificateUntrusted  Cause = "certificate-untrusted"
	CertificateName       Cause = "certificate-name"
	CertificateInvalid    Cause = "certificate-invalid"
	OwnCertificateExpired Cause = "own-certificate-expired"
	OwnAuthorityUntrusted Cause = "own-authority-untrusted"
	OwnCertificateRefused Cause = "own-certificate-refused"
	NoHTTPS               Cause = "no-https"
	OnlyHTTPS             Cause = "only-https"
)

// Network failures.
const (
	ProxyUnreachable   Cause = "proxy-unreachable"
	ProxyRefuses       Cause = "proxy-refuses"
	ProxyNoTunnel      Cause = "proxy-no-tunnel"
	ProxyFailed        Cause = "proxy-failed"
	NoSuchHost         Cause = "no-such-host"
	DNSFailed          Cause = "dns-failed"
	AddressNotPublic   Cause = "address-not-public"
	ConnectionRefused  Cause = "connection-refused"
	ConnectionReset    Cause = "connection-reset"
	NoRoute            Cause = "no-route"
	NetworkUnreachable Cause = "network-unreachable"
	Timeout            Cause = "timeout"
)

// Failures of the remote server, and unusable responses. See also FromHTTPStatus.
const (
	Stopping           Cause = "stopping"
	Overloaded         Cause = "overloaded"
	NotMember          Cause = "not-member"
	NotAccepting       Cause = "not-accepting"
	TooManyConnections Cause = "too-many-connections"
	AddressUnknown     Cause = "address-unknown"
	Redirect           Cause = "redirect"
	WebPage            Cause = "web-page"
	NoQuorum           Cause = "no-witness-quorum"
	SealTooOld         Cause = "seal-too-old"
	ClockSuspect       Cause = "clock-suspect"
	NoLeader           Cause = "no-leader"
	UntrustedLog       Cause = "untrusted-log"
)

// Exceeded quotas.
const (
	RateLimit     Cause = "rate-limit"
	CreationLimit Cause = "creation-limit"
	RecordLimit   Cause = "record-limit"
	StrandLimit   Cause = "strand-limit"
)

// table holds the public text of each cause. In the texts, "it" is the remote server. If an error has several causes, the
// earliest row wins, so more specific causes come first. HTTP statuses rank below all rows.
var table = []struct {
	cause Cause
	text  string
}{
	{OutcomeUnknown, "the write may or may not have been stored"},

	{DiskFull, "no space left on device"},
	{DiskQuota, "disk quota exceeded"},
	{ReadOnlyDisk, "read-only file system"},
	{PermissionDenied, "permission denied"},
	{NotPermitted, "operation not permitted"},
	{DiskError, "input/output error"},
	{TooManyFiles, "too many open files"},
	{NoSuchPath, "no such file or directory"},
	{NotDirectory, "not a directory"},
	{IsDirectory, "is a directory"},
	{FileMissing, "file does not exist"},
	{FileEmpty, "the file is empty"},

	{CertificateExpired, "its certificate has expired, or this machine's clock is wrong"},
	{CertificateUntrusted, "this machine does not trust the authority of its certificate"},
	{CertificateName, "its certificate is for another name"},
	{CertificateInvalid, "failed to verify certificate"},
	{OwnCertificateExpired, "by its clock, this machine's certificate is not valid"},
	{OwnAuthorityUntrusted, "it does not trust the authority of this machine's certificate"},
	{OwnCertificateRefused, "it does not accept this machine's certificate"},
	{NoHTTPS, "it does not speak https"},
	{OnlyHTTPS, "it speaks only https"},

	{ProxyUnreachable, "this machine cannot connect to its proxy"},
	{ProxyRefuses, "this machine's proxy refuses the connection"},
	{ProxyNoTunnel, "this machine's proxy has not reached it"},
	{ProxyFailed, "this machine's proxy has failed"},
	{NoSuchHost, "DNS has no address for its name"},
	{DNSFailed, "this machine's DNS lookup has failed"},
	{AddressNotPublic, "its address is not public"},
	{ConnectionRefused, "connection refused"},
	{ConnectionReset, "connection reset"},
	{NoRoute, "no route to host"},
	{NetworkUnreachable, "network is unreachable"},
	{Timeout, "no answer in time"},

	{Stopping, "it is stopping"},
	{Overloaded, "it is overloaded"},
	{NotMember, "it does not know this node as a member"},
	{NotAccepting, "it is starting or stopping"},
	{TooManyConnections, "too many connections"},
	{AddressUnknown, "its address is not known"},
	{Redirect, "it answers with a redirect"},
	{WebPage, "it answers with a web page"},
	{NoQuorum, "the checkpoint lacks cosignatures from witnesses"},
	{SealTooOld, "its seal is too old, or this machine's clock is ahead"},
	{ClockSuspect, "its node suspects its own clock"},
	{NoLeader, "its node has no leader"},
	{UntrustedLog, "its log or key is not trusted here: get the new trust file, or a newer root zone"},

	{RateLimit, "its rate limit was reached"},
	{CreationLimit, "its limit on new records was reached"},
	{RecordLimit, "the limit on changes of one record was reached"},
	{StrandLimit, "the limit on strands was reached"},

	{FileDamaged, "a file is damaged"},
}

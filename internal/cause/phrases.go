package cause

import (
	"regexp"
	"strings"
)

// Phrase is a part of a message that crosses the network, where only its text shows the cause. Pass it as an argument to
// Errorf, or to a constructor that calls Among. It then also attaches its cause to the error on this side.
type Phrase string

// The phrases are a wire format: servers send them and look for them, so rewording one breaks a rolling upgrade.
const (
	// From one node to another.
	PhraseNotMember          Phrase = "knows no member named"
	PhraseNotAccepting       Phrase = "is not accepting connections"
	PhraseTooManyConnections Phrase = "too many connections"
	PhraseAddressUnknown     Phrase = "its address is not known"

	// From a node to its clients.
	PhraseNoLeader Phrase = "no leader"
	PhraseInTime   Phrase = "in time"

	// From a resolver or a gate to its clients, about the registry that it has asked.
	PhraseNoHTTPS      Phrase = "speaks http, not https"
	PhraseOnlyHTTPS    Phrase = "speaks https, not http"
	PhraseProxyRefuses Phrase = "the proxy refuses CONNECT"
	PhraseNoTunnel     Phrase = "the proxy has not opened a tunnel"
	PhraseProxyFailed  Phrase = "the proxy has failed"
	PhraseNoQuorum     Phrase = "the checkpoint lacks cosignatures from witnesses"
	PhraseSealTooOld   Phrase = "(seal) is too old"
	PhraseUntrustedLog Phrase = "get the new trust file"
	PhraseDamaged      Phrase = "is damaged"
	PhraseAnswered     Phrase = "answered" // followed by a space and an HTTP status
)

// phrases has the cause of each Phrase, and of the words of Go's standard library, which servers pass on.
var phrases = map[Phrase]Cause{
	PhraseNotMember:          NotMember,
	PhraseNotAccepting:       NotAccepting,
	PhraseTooManyConnections: TooManyConnections,
	PhraseAddressUnknown:     AddressUnknown,
	PhraseNoLeader:           NoLeader,
	PhraseInTime:             Timeout,
	PhraseNoHTTPS:            NoHTTPS,
	PhraseOnlyHTTPS:          OnlyHTTPS,
	PhraseProxyRefuses:       ProxyRefuses,
	PhraseNoTunnel:           ProxyNoTunnel,
	PhraseProxyFailed:        ProxyFailed,
	PhraseNoQuorum:           NoQuorum,
	PhraseSealTooOld:         SealTooOld,
	PhraseUntrustedLog:       UntrustedLog,
	PhraseDamaged:            FileDamaged,

	"certificate has expired or is not yet valid":      CertificateExpired,
	"certificate signed by unknown authority":          CertificateUntrusted,
	"certificate is valid for":                         CertificateName,
	"remote error: tls: expired certificate":           OwnCertificateExpired,
	"remote error: tls: unknown certificate authority": OwnAuthorityUntrusted,
	"remote error: tls: certificate required":          OwnCertificateRefused,
	"remote error: tls: bad certificate":               OwnCertificateRefused,
	"does not look like a TLS handshake":               NoHTTPS,
	"proxyconnect":                                     ProxyUnreachable,
	"no such host":                                     NoSuchHost,
	"dial tcp: lookup ":                                DNSFailed,
	"prohibited IP address":                            AddressNotPublic,
	"deadline exceeded":                                Timeout,
}

// verbatim are the causes whose own text a server may pass on. Most of them are also the words of the operating system.
var verbatim = []Cause{
	DiskFull, DiskQuota, ReadOnlyDisk, PermissionDenied, NotPermitted, DiskError, TooManyFiles, NoSuchPath, NotDirectory,
	IsDirectory, FileMissing, FileEmpty, CertificateInvalid, ConnectionRefused, ConnectionReset, NoRoute,
	NetworkUnreachable,
}

var (
	timeoutWord = regexp.MustCompile(`(?:^| )timeout(?:$|[\s",;:)])`) // not as a part of a host name or a setting
	statusWords = regexp.MustCompile(`\b(?:status|` + string(PhraseAnswered) + `) ([345]\d\d)\b`)
)

func (p Phrase) cause() Cause { return phrases[p] }

// InText returns the cause in a message that another server has sent. Call it where the text arrives, and never on a message
// of this program.
func InText(text string) (found Cause) {
	for phrase, known := range phrases {
		if startsWord(text, string(phrase)) {
			found = found.Or(known)
		}
	}
	for _, known := range verbatim {
		if startsWord(text, string(known)) {
			found = found.Or(known)
		}
	}

	if strings.Contains(text, "timeout") && timeoutWord.MatchString(text) {
		found = found.Or(Timeout)
	}
	if found != "" {
		return found
	}

	if match := statusWords.FindStringSubmatch(text); match != nil {
		return Cause("status " + match[1])
	}
	return ""
}

// startsWord reports whether text has part at the start of a word. "A certain time" does not say "in time".
func startsWord(text, part string) bool {
	for {
		before, after, found := strings.Cut(text, part)
		if !found {
			return false
		}
		if before == "" || before[len(before)-1] < 'a' || before[len(before)-1] > 'z' {
			return true
		}
		text = after
	}
}

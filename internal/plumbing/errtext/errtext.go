// Package errtext words the cause of an error for readers who must not see all of it, such as the strangers who can ask a
// public /readyz.
package errtext

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/dcann/dcann/internal/plumbing/outbound"
)

// known has the causes that Cause finds, the more specific first. It matches text, because most errors have lost their types
// on the way: they were formatted into a refusal, or have crossed the network.
var known = []struct{ text, shown string }{
	{text: "no space left on device"},
	{text: "disk quota exceeded"},
	{text: "read-only file system"},
	{text: "permission denied"},
	{text: "operation not permitted"},
	{text: "input/output error"},
	{text: "too many open files"},
	{text: "no such file or directory"},
	{text: "not a directory"},
	{text: "is a directory"},
	{text: "file does not exist"},
	{text: "the file is empty"},

	{text: "certificate has expired or is not yet valid", shown: "its certificate has expired, or this machine's clock is wrong"},
	{text: "certificate signed by unknown authority", shown: "this machine does not trust the authority of its certificate"},
	{text: "certificate is valid for", shown: "its certificate is for another name"},
	{text: "failed to verify certificate"},
	{text: "remote error: tls: expired certificate", shown: "by its clock, this machine's certificate is not valid"},
	{text: "remote error: tls: unknown certificate authority", shown: "it does not trust the authority of this machine's certificate"},
	{text: "remote error: tls: certificate required", shown: "it does not accept this machine's certificate"},
	{text: "remote error: tls: bad certificate", shown: "it does not accept this machine's certificate"},
	{text: "does not look like a TLS handshake", shown: "it does not speak https"},
	{text: "speaks http, not https", shown: "it does not speak https"},
	{text: "speaks https, not http", shown: "it speaks only https"},

	{text: "proxyconnect", shown: "this machine cannot connect to its proxy"},
	{text: "the proxy refuses CONNECT", shown: "this machine's proxy refuses the connection"},
	{text: "the proxy has not opened a tunnel", shown: "this machine's proxy has not reached it"},
	{text: "the proxy has failed", shown: "this machine's proxy has failed"},
	{text: "no such host", shown: "DNS has no address for its name"},
	{text: "dial tcp: lookup ", shown: "this machine's DNS lookup has failed"},
	{text: "prohibited IP address", shown: "its address is not public"},
	{text: "connection refused"},
	{text: "connection reset"},
	{text: "no route to host"},
	{text: "network is unreachable"},
	{text: "timeout", shown: "no answer in time"},
	{text: "deadline exceeded", shown: "no answer in time"},
	{text: " in time", shown: "no answer in time"},

	{text: "knows no member named", shown: "it does not know this node as a member"},
	{text: "is not accepting connections", shown: "it is starting or stopping"},
	{text: "too many connections"},
	{text: "its address is not known"},

	{text: "a redirect", shown: "it answers with a redirect"},
	{text: "a page of its own", shown: "it answers with a web page"},
	{text: "the checkpoint lacks cosignatures from witnesses"},
	{text: "(seal) is too old", shown: "its seal is too old, or this machine's clock is ahead"},
	{text: "no leader", shown: "its node has no leader"},
	{text: "get the new trust file", shown: "its log or key is not trusted here: get the new trust file, or a newer root zone"},
	{text: "has expired", shown: "a signature has expired"},
	{text: "is damaged", shown: "a file is damaged"},
}

var status = regexp.MustCompile(`\b(?:status|answered|sent) ([345]\d\d)\b`)

// Cause returns the cause of err in fixed words, which name no path, host or person. It returns "" for nil, and for a cause that
// it does not know.
func Cause(err error) string {
	if err == nil {
		return ""
	}

	text := err.Error()
	for _, c := range known {
		if strings.Contains(text, c.text) {
			return cmp.Or(c.shown, c.text)
		}
	}
	if match := status.FindStringSubmatch(text); match != nil {
		return "status " + match[1]
	}
	return ""
}

// CauseOrLog is Cause for an error that was logged. For an unknown cause it refers to the log.
func CauseOrLog(err error) string { return cmp.Or(Cause(err), "the log says why") }

// CauseSuffix returns a colon and the cause, or "" if Cause knows none.
func CauseSuffix(err error) string {
	if why := Cause(err); why != "" {
		return ": " + why
	}
	return ""
}

var identifiers = regexp.MustCompile(`did:dcann:[a-z]{2}:[a-z2-7]*`)

// ForOperator returns the whole text of err, without credentials in URLs, and without DIDs. Those would reveal which people
// were looked up.
func ForOperator(err error) string {
	return identifiers.ReplaceAllString(outbound.Redact(err.Error()), "a record")
}

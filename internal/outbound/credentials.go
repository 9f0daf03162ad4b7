package outbound

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// credentialMask replaces the user name as well as the password, because many hosts accept a token as the user name.
const credentialMask = "xxxxx@"

// RedactURL masks the credentials in a URL, for use in a message. The URL may be malformed.
func RedactURL(address string) string {
	at := strings.LastIndex(address, "@")
	if at < 0 {
		return address
	}
	if u, err := url.Parse(address); err == nil && u.User == nil && u.Opaque == "" {
		return address
	}

	if scheme, _, ok := strings.Cut(address[:at], "://"); ok {
		return scheme + "://" + credentialMask + address[at+1:]
	}
	return credentialMask + address[at+1:]
}

var credentials = regexp.MustCompile(`(https?://)[^/\s",]*@`)

// RedactURLsInText masks the credentials in all http and https URLs in a text.
func RedactURLsInText(text string) string {
	return credentials.ReplaceAllString(text, "${1}"+credentialMask)
}

// StripCredentials is like RedactURLsInText, but removes the credentials instead of masking them. The URLs stay usable for
// programs that need no credentials.
func StripCredentials(text []byte) []byte { return credentials.ReplaceAll(text, []byte("${1}")) }

// SetBasicAuthFromURL sends the credentials of a request's URL as Basic authentication. http.Client does that by itself, but
// a transport does not.
func SetBasicAuthFromURL(r *http.Request) {
	if user := r.URL.User; user != nil {
		password, _ := user.Password()
		r.SetBasicAuth(user.Username(), password)
	}
}

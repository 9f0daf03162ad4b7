// Package errtext describes errors for readers who must not see the full message, such as anonymous clients of a public /readyz.
package errtext

import (
	"cmp"
	"regexp"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
)

// PublicCause returns the fixed public text for the cause of err. That text names no path, host or person. PublicCause returns ""
// if err is nil or has no cause. See package cause for how an error gets a cause.
func PublicCause(err error) string { return cause.Of(err).Error() }

// PublicCauseOrLogHint is like PublicCause, but refers the reader to the server log if the cause is unknown. Use it only for
// errors that were logged.
func PublicCauseOrLogHint(err error) string {
	return cmp.Or(PublicCause(err), "the server log says why")
}

// PublicCauseSuffix returns ": " followed by the cause of err, or "" if the cause is unknown.
func PublicCauseSuffix(err error) string {
	if why := PublicCause(err); why != "" {
		return ": " + why
	}
	return ""
}

var identifiers = regexp.MustCompile(`did:dcann:[a-z]{2}:[a-z2-7]*`)

// TextForOperator is like TextWithPrivateDetails, but removes credentials from URLs. It also removes DIDs, which would reveal who
// was looked up.
func TextForOperator(err error) string {
	return identifiers.ReplaceAllString(outbound.RedactURLsInText(TextWithPrivateDetails(err)), "a record")
}

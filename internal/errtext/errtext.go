// Package errtext words the cause of an error for readers who must not see all of it, such as the strangers who can ask a
// public /readyz.
package errtext

import (
	"cmp"
	"regexp"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
)

// Cause returns the cause of err in fixed words, which name no path, host or person. It returns "" for nil, and for an error
// without a cause. Package cause says how an error gets one.
func Cause(err error) string { return cause.Of(err).Error() }

// CauseOrLog is Cause for an error that was logged. For an unknown cause it refers to the log.
func CauseOrLog(err error) string { return cmp.Or(Cause(err), "the server log says why") }

// CauseSuffix returns a colon and the cause, or "" if Cause knows none.
func CauseSuffix(err error) string {
	if why := Cause(err); why != "" {
		return ": " + why
	}
	return ""
}

var identifiers = regexp.MustCompile(`did:dcann:[a-z]{2}:[a-z2-7]*`)

// ForOperator is like Full, but without credentials in URLs, and without DIDs. Those would reveal which people were
// looked up.
func ForOperator(err error) string {
	return identifiers.ReplaceAllString(outbound.Redact(Full(err)), "a record")
}

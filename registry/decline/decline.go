// Package decline defines how a registry's operator declines an organisation that was never accredited.
//
// A decline is a status statement with the status "suspended", and a reason such as "declined at operation 2". The number is the
// seq of the operation that the operator reviewed. Any later operation means that the organisation has applied again. Comparing
// times would not work, because a second suspension keeps the time of the first. To verifiers, a decline is an ordinary
// suspension.
package decline

import (
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry"
)

const prefix = "declined at operation "

// FormatReason returns the reason text for a status statement that declines an operation. The explanation is public, and may be empty.
func FormatReason(declinedSeq uint64, explanation string) string {
	reason := prefix + strconv.FormatUint(declinedSeq, 10)
	if explanation != "" {
		reason += ": " + explanation
	}
	return reason
}

// IsDecline reports whether a status with this reason is a decline.
func IsDecline(status registry.OrgStatus, reason string) bool {
	_, declined := parse(status, reason)
	return declined
}

// ExtractExplanation returns the operator's free text from a status's reason. For a decline, that is the part after the operation
// number. For any other status, it is the whole reason.
func ExtractExplanation(status registry.OrgStatus, reason string) string {
	if !IsDecline(status, reason) {
		return reason
	}

	_, explanation, _ := strings.Cut(reason, ":")
	return strings.TrimSpace(explanation)
}

// HasReapplied reports whether an organisation has changed its record since it was declined. headSeq is the seq of its newest
// operation.
func HasReapplied(status registry.OrgStatus, reason string, headSeq uint64) bool {
	seq, declined := parse(status, reason)
	return declined && headSeq > seq
}

func parse(status registry.OrgStatus, reason string) (seq uint64, declined bool) {
	rest, found := strings.CutPrefix(reason, prefix)
	if status != registry.OrgSuspended || !found {
		return 0, false
	}

	number, _, _ := strings.Cut(rest, ":")
	seq, err := strconv.ParseUint(number, 10, 64)
	return seq, err == nil
}

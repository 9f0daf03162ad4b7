package registry

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// The largest values of Days and of Frequency.N. Like a record's limits, they are part of the format and not configurable.
const (
	maxDays     = 36500
	maxAccesses = 1000
)

// Days is a duration of 1 to 36,500 days of 24 hours each, encoded as an ISO 8601 duration such as P90D. Zero means unset, and
// cannot be encoded.
type Days int

// ParseDays accepts only the form that String writes. The error's kind is Invalid.
func ParseDays(isoDuration string) (Days, error) {
	number, begins := strings.CutPrefix(isoDuration, "P")
	number, ends := strings.CutSuffix(number, "D")
	n, ok := parseCount(number, maxDays)
	if !begins || !ends || !ok {
		return 0, invalid("%.24q: expected 1 to %d days, written like P90D", isoDuration, maxDays)
	}
	return Days(n), nil
}

// parseCount parses a number in the range [1, most], without sign or leading zeros.
func parseCount(s string, most int) (int, bool) {
	n, err := strconv.Atoi(s)
	return n, err == nil && n >= 1 && n <= most && strconv.Itoa(n) == s
}

// String returns d as an ISO 8601 duration, such as P90D.
func (d Days) String() string { return "P" + strconv.Itoa(int(d)) + "D" }

// Duration converts d to a time.Duration.
func (d Days) Duration() time.Duration { return time.Duration(d) * 24 * time.Hour }

// MarshalText implements encoding.TextMarshaler. It refuses a value that ParseDays would refuse.
func (d Days) MarshalText() ([]byte, error) {
	_, err := ParseDays(d.String())
	return []byte(d.String()), err
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Days) UnmarshalText(text []byte) (err error) {
	*d, err = ParseDays(string(text))
	return err
}

// Frequency is a rate limit of N accesses in any period of length Per, where N is 1 to 1,000. Four accesses in 30 days are
// encoded as 4/P30D. The zero value means unset.
type Frequency struct {
	N   int
	Per Days
}

// ParseFrequency accepts only the form that String writes. The error's kind is Invalid.
func ParseFrequency(s string) (Frequency, error) {
	number, span, _ := strings.Cut(s, "/")
	n, ok := parseCount(number, maxAccesses)
	per, err := ParseDays(span)
	if !ok || err != nil {
		return Frequency{}, invalid("%.24q: expected 1 to %d accesses in 1 to %d days, written like 4/P30D", s, maxAccesses, maxDays)
	}
	return Frequency{N: n, Per: per}, nil
}

// String returns the text of f, such as 4/P30D.
func (f Frequency) String() string { return strconv.Itoa(f.N) + "/" + f.Per.String() }

// IsZero reports whether f is unset.
func (f Frequency) IsZero() bool { return f == Frequency{} }

// MarshalText implements encoding.TextMarshaler. It refuses a value that ParseFrequency would refuse.
func (f Frequency) MarshalText() ([]byte, error) {
	_, err := ParseFrequency(f.String())
	return []byte(f.String()), err
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (f *Frequency) UnmarshalText(text []byte) (err error) {
	*f, err = ParseFrequency(string(text))
	return err
}

// Bounds holds the upper limits on what a company may request under one of its uses. A zero field sets no limit. A valid record
// never contains a Bounds whose fields are all zero.
type Bounds struct {
	Life      Days      `json:"life,omitzero"`      // how long a grant may last
	Frequency Frequency `json:"frequency,omitzero"` // how often one strand may be accessed
	Retention Days      `json:"retention,omitzero"` // how long the company may keep what it has read
}

// AccreditedUses returns the uses that appear in both of two versions of an organisation's record. currentRecord is the
// current version, and approvedRecord is the version that the last "active" status statement approved. Either may be nil.
// Uses are compared with [Purpose.Equal]. The result shares memory with currentRecord.
//
// The caller must check the organisation's status, because an accredited use is valid only while that status is OrgActive.
func AccreditedUses(currentRecord, approvedRecord *Record) []Purpose {
	if currentRecord == nil || approvedRecord == nil {
		return nil
	}
	var both []Purpose
	for _, u := range currentRecord.Uses {
		if slices.ContainsFunc(approvedRecord.Uses, u.Equal) {
			both = append(both, u)
		}
	}
	return both
}

// Equal reports whether two uses have the same purposes, classes and bounds, in any order.
func (p Purpose) Equal(other Purpose) bool {
	sameBounds := p.Max == other.Max || p.Max != nil && other.Max != nil && *p.Max == *other.Max
	return sameBounds && sameSet(p.Purpose, other.Purpose) && sameSet(p.Class, other.Class)
}

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

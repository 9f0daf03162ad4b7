package wire

import (
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
)

// Time is registry time, encoded as RFC 3339 in UTC with exactly three decimals, such as
// 2026-11-21T17:50:00.123Z. Each time therefore has one spelling, and the strings sort chronologically. The
// zero value means no time, and is omitted.
type Time registry.Millis

// SecondsLayout is the form of times in DID Resolution: UTC with Z and no fractions.
const SecondsLayout = "2006-01-02T15:04:05Z"

// Millis returns t as registry time.
func (t Time) Millis() registry.Millis { return registry.Millis(t) }

// AppendText implements encoding.TextAppender. It never fails. Years must be from 0 to 9999.
func (t Time) AppendText(dst []byte) ([]byte, error) { return AppendTime(dst, registry.Millis(t)), nil }

// MarshalText implements encoding.TextMarshaler.
func (t Time) MarshalText() ([]byte, error) { return t.AppendText(nil) }

// String returns the text of t.
func (t Time) String() string { return string(AppendTime(nil, registry.Millis(t))) }

// UnmarshalText accepts any RFC 3339 time, in any zone, and truncates it to milliseconds.
func (t *Time) UnmarshalText(text []byte) error {
	at, err := time.Parse(time.RFC3339, string(text))
	if err != nil {
		return fmt.Errorf("time %.40q: expected RFC 3339", text)
	}
	*t = Time(registry.MillisOf(at))
	return nil
}

// AppendTime appends the timestamp to dst, in the format of Time.
func AppendTime(dst []byte, timestamp registry.Millis) []byte {
	dst = appendSeconds(dst, timestamp)
	ms := timestamp.Time().Nanosecond() / 1e6
	return append(dst, '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10), 'Z')
}

// AppendSeconds appends the timestamp to dst in SecondsLayout, truncated to the second.
func AppendSeconds(dst []byte, timestamp registry.Millis) []byte {
	return append(appendSeconds(dst, timestamp), 'Z')
}

// appendSeconds formats m up to the second. It avoids package time's formatting, which took a third of the
// time to render a response.
func appendSeconds(dst []byte, m registry.Millis) []byte {
	t := m.Time()
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	dst = append(dst, byte('0'+year/1000%10), byte('0'+year/100%10), byte('0'+year/10%10), byte('0'+year%10), '-')
	dst = append(two(dst, int(month)), '-')
	dst = append(two(dst, day), 'T')
	dst = append(two(dst, hour), ':')
	dst = append(two(dst, minute), ':')
	return two(dst, second)
}

func two(dst []byte, n int) []byte { return append(dst, byte('0'+n/10), byte('0'+n%10)) }

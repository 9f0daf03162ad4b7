package registry

import (
	"crypto/sha256"
	"errors"
	"testing"
	"time"
)

// UserAssigned is true for the country codes that ISO 3166 leaves to users: aa, qm to qz, xa to xz and zz. The exception
// is xk, which is in use for Kosovo.
func TestUserAssignedCountryCodesAreRecognised(t *testing.T) {
	t.Parallel()
	cases := map[Country]bool{
		"aa": true,
		"zz": true,
		"qm": true,
		"qz": true,
		"xa": true,
		"xz": true,
		"xk": false,
		"ql": false,
		"fr": false,
		"ab": false,
		"zy": false,
		"":   false,
	}

	for c, want := range cases {
		if c.UserAssigned() != want {
			t.Errorf("Country(%q).UserAssigned() = %t, want %t", c, !want, want)
		}
	}
}

func TestMalformedIDHasNoCountryAndDoesNotPanic(t *testing.T) {
	t.Parallel()
	for _, id := range []ID{"", "did:dcann:fr:b", "x"} {
		if id.Country() != "" || id.Create() != "" {
			t.Errorf("ID %q: got country %q and create %q, want both empty", id, id.Country(), id.Create())
		}

		// A malformed ID has no country, so the registry of fr reports it as misdirected.
		wantKind(t, Home(nil).Check(id, "fr"), Misdirected)
	}

	// unknownProvider returns a well-formed identifier.
	if unknownProvider().Subject() != sha256.Sum256([]byte(unknownProvider())) {
		t.Error("the subject of an identifier is not its SHA-256")
	}
}

// Millis truncates a time to whole milliseconds. It never rounds up, not even 1 ns before the next second.
func TestTimeIsRoundedDownToWholeMilliseconds(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 11, 21, 12, 0, 0, 999_999_999, time.UTC)
	m := MillisOf(at)
	switch {
	case m.Time() != at.Truncate(time.Millisecond):
		t.Errorf("MillisOf(%v): Time() = %v, want %v", at, m.Time(), at.Truncate(time.Millisecond))
	case m.Unix() != at.Unix():
		t.Errorf("MillisOf(%v): Unix() = %v, want %v", at, m.Unix(), at.Unix())
	case m.Add(time.Second)-m != 1000:
		t.Errorf("MillisOf(%v): Add(time.Second)-m = %v, want 1000", at, m.Add(time.Second)-m)
	}
}

// KindOf finds the kind of a wrapped error. An error that has no kind counts as Internal.
func TestWrappedErrorKeepsItsKind(t *testing.T) {
	t.Parallel()
	if k := KindOf(errors.New("disk")); k != Internal {
		t.Errorf("KindOf(plain error) = %s, want internal", k)
	}
	_, err := ParseID("x")
	if k := KindOf(errors.Join(errors.New("with"), err)); k != Invalid {
		t.Errorf("KindOf(wrapped parse error) = %s, want invalid", k)
	}
}

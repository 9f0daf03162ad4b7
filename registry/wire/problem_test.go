package wire_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// The map "statuses" gives the expected HTTP status of each error kind.
var statuses = map[registry.Kind]int{
	registry.Invalid:      400,
	registry.Unauthorised: 401,
	registry.Forbidden:    403,
	registry.BadSignature: 403,
	registry.NotFound:     404,
	registry.Conflict:     409,
	registry.Gone:         410,
	registry.TooLarge:     413,
	registry.Misdirected:  421,
	registry.Quota:        429,
	registry.Unverifiable: 502,
	registry.Unavailable:  503,
	registry.Internal:     500,
}

var now = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

func problemHeader() http.Header {
	return http.Header{"Content-Type": {"application/problem+json; charset=utf-8"}}
}

// An error keeps its kind and details when it is sent as an HTTP problem and read back. RetryAfter is rounded up to
// whole seconds, and an internal error reveals no details.
func TestErrorRoundTripsThroughProblemDocument(t *testing.T) {
	t.Parallel()
	for kind, status := range statuses {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			in := &registry.Error{
				Kind:       kind,
				Detail:     "what, where, expected",
				Head:       "bhead",
				Country:    "de",
				RetryAfter: 1500 * time.Millisecond,
				Cause:      cause.DiskFull,
			}

			p := wire.ProblemOf(fmt.Errorf("outer: %w", in))
			if p.Status != status || wire.StatusOf(kind) != status ||
				p.Type != "https://dcann.org/problems/"+string(kind) || p.Title == "" {
				t.Fatalf("%s: problem %+v, want status %d", kind, p, status)
			}

			body, err := wire.Encode(p)
			if err != nil {
				t.Fatal(err)
			}
			out := wire.ReadProblem(status, problemHeader(), body, now)
			if !errors.Is(out, kind) {
				t.Errorf("got kind %s, want %s", out.Kind, kind)
			}
			if kind == registry.Internal {
				if p.Detail != "" || p.Cause != "" || p.Head != "" || out.Head != "" {
					t.Errorf("got problem %+v, want no details for an internal error", p)
				}
				return
			}

			switch {
			case out.CauseCode() != "disk-full" || cause.IsLocalOSError(out):
				t.Errorf("got the cause %q, want the other server's disk-full", out.CauseCode())
			case out.Detail != "outer: what, where, expected":
				t.Errorf("after the round trip: out.Detail = %v, want outer: what, where, expected", out.Detail)
			case out.Head != in.Head:
				t.Errorf("after the round trip: out.Head = %v, want %v", out.Head, in.Head)
			case out.Country != in.Country:
				t.Errorf("after the round trip: out.Country = %v, want %v", out.Country, in.Country)
			case out.RetryAfter != 2*time.Second:
				t.Errorf("after the round trip: out.RetryAfter = %v, want %v", out.RetryAfter, 2*time.Second)
			}
		})
	}
}

func TestErrorKindDeterminesHTTPStatus(t *testing.T) {
	t.Parallel()
	if p := wire.ProblemOf(errors.New("pebble: /var/lib is on fire")); p.Status != 500 || p.Detail != "" {
		t.Errorf("unknown error: got %+v, want 500 without detail", p)
	}

	_, err := jws.ParseMultikey("x")
	if p := wire.ProblemOf(err); p.Status != 400 || p.Detail == "" {
		t.Errorf("parse error: got %+v, want 400 with detail", p)
	}
	if p := wire.ProblemOf(&registry.Error{Kind: "no-such-kind", Detail: "x"}); p.Status != 500 {
		t.Errorf("unknown kind: got %+v, want 500", p)
	}
}

// Only a DCANN problem document is treated as the registry's own error. Any other response is Unavailable or Quota if its status
// suggests a retry, and otherwise Unverifiable. Retry-After is capped at a day. If Retry-After is a date, the delay is measured
// from the time passed to ReadProblem.
func TestReadProblemClassifiesAnyResponse(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
		status int
		header http.Header
		body   string
		kind   registry.Kind
		retry  time.Duration
	}{
		"a proxy's page": {
			status: 503,
			header: http.Header{"Content-Type": {"text/html"}},
			body:   "<h1>no</h1>",
			kind:   registry.Unavailable,
			retry:  0,
		},
		"a gateway's time-out": {status: 504, header: http.Header{}, kind: registry.Unavailable, retry: 0},
		"a bad gateway":        {status: 502, header: http.Header{}, kind: registry.Unavailable, retry: 0},
		"too slow a body":      {status: 408, header: http.Header{}, kind: registry.Unavailable, retry: 0},
		"a bare 404":           {status: 404, header: http.Header{}, kind: registry.Unverifiable, retry: 0},
		"another server's 404": {
			status: 404,
			header: problemHeader(),
			body:   `{"type":"about:blank","title":"Not Found","status":404}`,
			kind:   registry.Unverifiable,
			retry:  0,
		},
		"a proxy's 413": {status: 413, header: http.Header{}, kind: registry.Unverifiable, retry: 0},
		"a teapot":      {status: 418, header: http.Header{}, kind: registry.Unverifiable, retry: 0},
		"an empty 200":  {status: 200, header: http.Header{}, kind: registry.Unverifiable, retry: 0},
		"seconds in the header": {
			status: 429,
			header: http.Header{"Retry-After": {"7"}},
			kind:   registry.Quota,
			retry:  7 * time.Second,
		},
		"a date in the header": {
			status: 503,
			header: http.Header{"Retry-After": {"Sat, 21 Nov 2026 12:00:09 GMT"}},
			kind:   registry.Unavailable,
			retry:  9 * time.Second,
		},
		"a date in the past": {
			status: 503,
			header: http.Header{"Retry-After": {"Sat, 21 Nov 2020 12:00:09 GMT"}},
			kind:   registry.Unavailable,
			retry:  0,
		},
		"an absurd wait": {
			status: 503,
			header: http.Header{"Retry-After": {"999999999999"}},
			kind:   registry.Unavailable,
			retry:  24 * time.Hour,
		},
		"no JSON": {status: 409, header: problemHeader(), body: "{", kind: registry.Unverifiable, retry: 0},
		"a kind of the future": {
			status: 451,
			header: problemHeader(),
			body:   `{"type":"https://dcann.org/problems/shy","status":451}`,
			kind:   registry.Invalid,
			retry:  0,
		},
		"blank": {
			status: 405,
			header: problemHeader(),
			body:   `{"type":"about:blank","title":"Method Not Allowed","status":405}`,
			kind:   registry.Unverifiable,
			retry:  0,
		},
		"body against status": {
			status: 409,
			header: problemHeader(),
			body:   `{"type":"https://dcann.org/problems/conflict","status":200}`,
			kind:   registry.Conflict,
			retry:  0,
		},
		"unknown members": {
			status: 410,
			header: problemHeader(),
			body:   `{"type":"https://dcann.org/problems/gone","title":"t","status":410,"x":[null]}`,
			kind:   registry.Gone,
			retry:  0,
		},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := wire.ReadProblem(c.status, c.header, []byte(c.body), now)
			if err.Kind != c.kind || err.RetryAfter != c.retry || err.Detail == "" {
				t.Errorf("got %+v, want kind %s after %v", err, c.kind, c.retry)
			}
		})
	}
}

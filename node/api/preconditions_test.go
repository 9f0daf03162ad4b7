package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// doUnchecked is like fixture.do, but does not validate the response against openapi.yaml. Use it for behaviour that HTTP itself
// defines.
func (f *fixture) doUnchecked(method, path string, body []byte, header ...string) answer {
	f.Helper()
	h := make(http.Header)
	for i := 0; i < len(header); i += 2 {
		h.Add(header[i], header[i+1])
	}
	a, err := f.exchange(method, path, body, h)
	if err != nil {
		f.Fatalf("%s %s: %v", method, path, err)
	}
	return a
}

// If-Match and If-None-Match must follow RFC 9110, section 13. In the table, TAG is a placeholder for the response's ETag.
func TestConditionalRequestsFollowRFC9110(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		deactivated, _ := f.passport()
		deactivated.deactivate()
		record := wire.RecordPath(holder.id)
		did := wire.PathIdentifiers + string(holder.id)
		history := wire.HistoryPath(holder.id, nil, 0)

		for _, c := range []struct {
			method, path string
			header       string // the request headers, separated by "| "
			want         int
		}{
			{"GET", record, `If-Match: TAG`, 200},
			{"GET", record, `If-Match: "x", TAG`, 200},
			{"GET", record, `If-Match: *`, 200},
			{"GET", record, `If-Match: "x"`, 412},
			{"GET", record, `If-Match: W/TAG`, 412}, // If-Match uses strong comparison
			{"HEAD", record, `If-Match: "x"`, 412},
			{"GET", record, `If-None-Match: W/TAG`, 304},
			{"HEAD", record, `If-None-Match: TAG`, 304},
			{"GET", record, `If-None-Match: "a,b",,W/"c" , TAG`, 304},
			{"GET", record, `If-None-Match: "a,*,b"`, 200}, // a comma may be part of a tag
			{"GET", record, `If-None-Match: "a\", TAG`, 304},
			{"GET", record, `If-None-Match: x, TAG`, 200}, // the header is malformed, so no tag matches
			{"GET", record, `If-Match: TAG| If-None-Match: TAG`, 304},
			{"GET", record, `If-Match: "x"| If-None-Match: TAG`, 412}, // If-Match comes first
			{"GET", record, `If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT`, 200},
			{"GET", record, `If-Unmodified-Since: Thu, 01 Jan 1970 00:00:01 GMT`, 200},
			{"GET", wire.PathRecords + "x", `If-Match: "x"`, 400}, // the malformed identifier is reported first
			{"GET", wire.PathIdentifiers + string(deactivated.id), `If-None-Match: *`, 410},
			{"GET", did, `If-Match: "x"`, 412},
			{"GET", did, `If-None-Match: TAG`, 304},
			{"POST", did, `If-Match: TAG`, 200},
			{"POST", did, `If-Match: "x"`, 412},
			{"POST", did, `If-None-Match: "x"`, 200},
			{"POST", did, `If-None-Match: TAG`, 412}, // only GET and HEAD can get a 304
			{"GET", wire.PathOpenAPI, `If-None-Match: TAG`, 304},
			{"GET", wire.PathOpenAPI, `If-Match: "x"`, 412},

			// Responses without an ETag: "*" matches them, but no tag does.
			{"GET", history, `If-Match: *`, 200},
			{"GET", history, `If-Match: "x"`, 412},
			{"GET", history, `If-None-Match: *`, 304},
			{"GET", history, `If-None-Match: "x"`, 200},
			{"GET", wire.PathOrganisations, `If-Match: "x"`, 412},
			{"GET", wire.PathEvents + "?follow=false", `If-Match: "x"`, 412},
			{"GET", wire.PathEvents + "?follow=false", `If-None-Match: *`, 304},
			{"GET", wire.PathRegistry, `If-Match: "x"`, 412},
			{"GET", wire.PathLive, `If-Match: "x"`, 412},
			{"GET", wire.PathMetrics, `If-Match: "x"`, 412},

			// These routes have no "current representation" (RFC 9110), so nothing matches, not even "*".
			{"POST", wire.PathResolve, `If-Match: *`, 412},
			{"POST", wire.PathResolve, `If-None-Match: *`, 200},
			{"POST", wire.PathResolve + "?x=1", `If-Match: "x"`, 400}, // the unknown parameter is reported first
			{"OPTIONS", record, `If-Match: "x"`, 204},
		} {
			header := []string{"Content-Type", wire.TypeJSON}
			body := []byte(nil)
			if c.method == "POST" {
				body = []byte("{}")
				if strings.HasPrefix(c.path, wire.PathResolve) {
					body = []byte("[]")
				}
			}

			// Repeat the request without conditions, to get the ETag and the expected headers.
			unconditional := f.doUnchecked(c.method, c.path, body, header...)
			tag := unconditional.Header.Get("Etag")
			for condition := range strings.SplitSeq(c.header, "| ") {
				name, value, _ := strings.Cut(condition, ": ")
				header = append(header, name, strings.ReplaceAll(value, "TAG", tag))
			}

			a := f.doUnchecked(c.method, c.path, body, header...)
			if a.StatusCode != c.want {
				t.Errorf("%s %s with %s: got %d, want %d: %.200s", c.method, c.path, c.header, a.StatusCode, c.want, a.body)
			}
			if c.want == 304 && (len(a.body) > 0 || a.Header.Get("Content-Type") != "") {
				t.Errorf("%s %s with %s: 304 with %q %v, want no content", c.method, c.path, c.header, a.body, a.Header)
			}
			if strings.Join(a.Header["Vary"], ", ") != strings.Join(unconditional.Header["Vary"], ", ") {
				t.Errorf("%s %s with %s: %d with Vary %q, want %q",
					c.method, c.path, c.header, a.StatusCode, a.Header["Vary"], unconditional.Header["Vary"])
			}

			for _, name := range []string{"Etag", "Cache-Control"} { // RFC 9110, section 15.4.5
				if c.want == 304 && a.Header.Get(name) != unconditional.Header.Get(name) {
					t.Errorf("%s %s with %s: 304 with %v, want %s as with 200: %v", c.method, c.path, c.header, a.Header, name, unconditional.Header)
				}
			}
		}
	})
}

// A 412 response must name the header whose condition failed, and must not claim that an unchanged ETag has changed.
func TestStatus412IdentifiesFailedHeader(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		did := wire.PathIdentifiers + string(holder.id)
		tag := f.get(did).Header.Get("Etag")

		for _, c := range []struct{ path, header, value, want string }{
			{did, "If-Match", `"x"`, "If-Match is not met: the ETag is now " + tag},
			{did, "If-None-Match", tag, "If-None-Match is not met: the ETag is still " + tag},
			{wire.PathResolve, "If-Match", "*", "If-Match is not met: this resource has no ETag"},
		} {
			p := f.post(c.path, wire.TypeJSON, nil, c.header, c.value).want(t, http.StatusPreconditionFailed).decodeProblem(t)
			if !strings.HasPrefix(p.Detail, c.want) {
				t.Errorf("%s with %s: %s gives %q, want %q", c.path, c.header, c.value, p.Detail, c.want)
			}
		}
	})
}

// A write with If-Match is rejected, because the write routes have no ETag. Clients do not need the header: an operation's "prev"
// member already makes the write conditional.
func TestWriteWithIfMatchIsRefused(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		op := holder.sign(nil)
		line := []byte(`"` + string(op.Bytes()) + `"`)
		f.doUnchecked("POST", wire.PathOperations, op.Bytes(), "Content-Type", wire.TypeOperation, "If-Match", `"x"`).want(t, http.StatusPreconditionFailed)
		f.doUnchecked("POST", wire.PathBatch, line, "Content-Type", wire.TypeNDJSON, "If-Match", `"x"`).want(t, http.StatusPreconditionFailed)
		if v, err := f.store.Record(holder.id); err != nil || v.Head != holder.head {
			t.Errorf("the head is %v %v, want %s", v, err, holder.head)
		}

		// The write routes have no ETag, so "If-None-Match: *" is satisfied.
		f.doUnchecked("POST", wire.PathOperations, op.Bytes(), "Content-Type", wire.TypeOperation, "If-None-Match", "*").want(t, http.StatusCreated)
	})
}

func TestHEADOnEventStreamReturnsHeadersAtOnce(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		for accept, want := range map[string]string{"": wire.TypeNDJSON, wire.TypeEventStream: wire.TypeEventStream} {
			a := f.do("HEAD", wire.PathEvents, nil, "Accept", accept).want(t, http.StatusOK)
			if len(a.body) > 0 || a.Header.Get("Content-Type") != want || a.Header.Get("Dcann-Index") == "" {
				t.Errorf("HEAD with Accept %q: got %q with %v, want no body, Dcann-Index and the type %s", accept, a.body, a.Header, want)
			}
		}
		f.doUnchecked("HEAD", wire.PathEvents+"?after=x", nil).want(t, http.StatusBadRequest)
	})
}

// A 415 response must name the supported media type or content coding (RFC 9110, section 15.5.16).
func TestStatus415IncludesSupportedMediaType(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})

		// Each row has the request's media type and content coding, followed by the name and value of the response header that
		// says what is supported.
		for _, c := range []struct{ typ, coding, header, want string }{
			{"text/plain", "", "Accept", wire.TypeJSON},
			{wire.TypeJSON, "gzip", "Accept-Encoding", "identity"},
			{wire.TypeJSON, "Identity", "", ""}, // accepted: codings are case-insensitive
		} {
			a := f.doUnchecked("POST", wire.PathResolve, []byte("[]"), "Content-Type", c.typ, "Content-Encoding", c.coding)
			if refused := a.StatusCode == http.StatusUnsupportedMediaType; refused != (c.want != "") || a.Header.Get(c.header) != c.want {
				t.Errorf("%s %s: got %d %v, want %s: %s", c.typ, c.coding, a.StatusCode, a.Header, c.header, c.want)
			}
		}

		a := f.post(wire.PathStatuses, wire.TypeOperation, nil)
		if a.want(t, http.StatusUnsupportedMediaType).Header.Get("Accept") != wire.TypeStatement {
			t.Errorf("wrong type for a statement: got %v, want Accept: %s", a.Header, wire.TypeStatement)
		}
	})
}

package readiness

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"

	"github.com/dcann/dcann/internal/cause"
)

// JSONFormatQueryString is the query string that makes /readyz respond in JSON. The Accept header is ignored, because many
// monitors accept JSON by default, even when they are configured to search the plain-text response.
const JSONFormatQueryString = "format=json"

// Audience describes who can reach a listener, and determines how much detail /readyz reveals there.
type Audience int

// The audiences.
const (
	// StatusOnly is for an organisation's public listener, where details would leak information about its customers.
	StatusOnly Audience = iota
	// Public is for any other server. The response is one line, which says "ok, but" if there are warnings.
	Public
	// Operator is for an organisation's private listeners. The response has one line per warning.
	Operator
)

// Report is the JSON response of /readyz. It contains the same messages as the plain-text response on the same listener.
type Report struct {
	Ready    bool      `json:"ready"`
	Problem  string    `json:"problem,omitzero"`   // why the server is not ready
	Warnings []string  `json:"warnings,omitempty"` // set only if the server is ready
	Checks   []Finding `json:"checks,omitempty"`
	ServerInfo
}

// Finding is one problem that a check has found.
type Finding struct {
	Check string      `json:"name"`
	Level Severity    `json:"level"`
	Cause cause.Cause `json:"cause,omitzero"`
	Text  string      `json:"text"`
}

// ServerInfo describes the server that has responded.
type ServerInfo struct {
	Role    string `json:"role,omitzero"` // a node's role (leader, follower, candidate or replica), or the type of server
	Version string `json:"version,omitzero"`

	// LagSeconds is how far a node's data may be behind the leader's. It is nil until the node has caught up once.
	LagSeconds *float64 `json:"lagSeconds,omitzero"`
}

// Findings returns the problems of all checks.
func (l CheckList) Findings() (all []Finding) {
	for _, c := range l {
		for _, err := range c.Problems {
			all = append(all, Finding{Check: c.Name, Level: c.Level, Cause: cause.Of(err), Text: err.Error()})
		}
	}
	return all
}

// FirstFindingText returns the text of the named check's first finding, or "".
func FirstFindingText(findings []Finding, checkName string) string {
	for _, f := range findings {
		if f.Check == checkName {
			return f.Text
		}
	}
	return ""
}

// Report returns the full /readyz report for a server with these checks.
func (l CheckList) Report(server ServerInfo) Report {
	r := Report{Ready: l.Err() == nil, Checks: l.Findings(), ServerInfo: server}
	if r.Ready {
		r.Warnings = l.Warnings()
	} else {
		r.Problem = l.Err().Error()
	}
	return r
}

// WantsJSON reports whether r requests the JSON form of /readyz.
func WantsJSON(r *http.Request) bool { return r.URL.Query().Get("format") == "json" }

// Write responds to a /readyz request with status 200 or 503, in JSON or plain text as requested.
func (r Report) Write(w http.ResponseWriter, request *http.Request, audience Audience) {
	if audience == StatusOnly {
		r = Report{Ready: r.Ready}
	}
	status := http.StatusOK
	if !r.Ready {
		status = http.StatusServiceUnavailable
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")

	if WantsJSON(request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.MarshalWrite(w, r, jsontext.AllowInvalidUTF8(true)) // an error means that the client has disconnected
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	fmt.Fprintln(w, r.text(audience))
}

// text returns the plain-text response. Monitors match on its wording.
func (r Report) text(to Audience) string {
	switch {
	case r.Problem != "":
		return "not ready: " + r.Problem
	case !r.Ready:
		return "not ready"
	case len(r.Warnings) == 0:
		return "ok"
	case to == Operator:
		return "ok\nwarning: " + strings.Join(r.Warnings, "\nwarning: ")
	}
	return "ok, but " + strings.Join(r.Warnings, "; and ")
}

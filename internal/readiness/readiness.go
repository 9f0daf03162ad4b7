// Package readiness has the JSON form of /readyz, which all servers share.
package readiness

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/http"
)

// Query selects the JSON form. The Accept header does not, because many monitors that match the text accept JSON by default.
const Query = "format=json"

// Report is the body of the response. Its texts are those of the text form at the same address.
type Report struct {
	Ready    bool     `json:"ready"`
	Problem  string   `json:"problem,omitzero"` // why the server is not ready
	Warnings []string `json:"warnings,omitempty"`
	Server
}

// Server describes the server that has responded.
type Server struct {
	Role    string `json:"role,omitzero"` // leader, follower, candidate or replica; for other servers, their kind
	Version string `json:"version,omitzero"`

	// LagSeconds is how far a node's data may be behind the leader's. It is nil until the node has caught up once.
	LagSeconds *float64 `json:"lagSeconds,omitzero"`
}

// Requested reports whether r asks for the JSON form.
func Requested(r *http.Request) bool { return r.URL.Query().Get("format") == "json" }

// Write sends the report, with the status 200 or 503.
func (r Report) Write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	if !r.Ready {
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	_ = json.MarshalWrite(w, r, jsontext.AllowInvalidUTF8(true)) // an error means that the client has disconnected
}

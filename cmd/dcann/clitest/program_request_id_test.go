package clitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

func TestErrorShowsRequestIDOnlyIfWellFormed(t *testing.T) {
	t.Parallel()
	failingWith := func(id string) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", wire.TypeProblem)
			w.Header().Set(wire.HeaderRequestID, id)
			w.WriteHeader(http.StatusInternalServerError)
			_, _ = io.WriteString(w, `{"type":"`+wire.ProblemBase+`internal","title":"The registry failed","status":500}`)
		}))
		t.Cleanup(server.Close)
		return server.URL
	}

	valid := failingWith("ABC-1")
	runAt(t, valid, "passport", "history", unregisteredID).expect(1, "The registry failed\nhint: ", "request ID ABC-1\n")
	runAt(t, valid, "passport", "history", unregisteredID, "-o", "json").expect(1, `"requestId": "ABC-1"`, "!request ID")
	runAt(t, failingWith("call this number"), "passport", "history", unregisteredID).expect(1, "!number", "!request ID")
}

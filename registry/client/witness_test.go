package client_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// A witness need not serve its latest checkpoint. If the witness serves none, Latest returns no checkpoint and no error. Latest
// returns an error only for a status that means a temporary failure.
func TestLatestReturnsEmptyIfWitnessServesNoCheckpoint(t *testing.T) {
	t.Parallel()
	cases := map[int]error{
		200: nil,
		302: nil,
		400: nil,
		403: nil,
		404: nil,
		405: nil,
		501: nil,
		429: registry.Unavailable,
		500: registry.Unavailable,
		503: registry.Unavailable,
	}

	for status, want := range cases {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<!doctype html><p>A witness", status)
		}))
		signed, err := client.Witness{URL: server.URL, Transport: server.Client().Transport}.Latest(t.Context(), "log.example/xa")
		server.Close()
		if !errors.Is(err, want) || err == nil && signed != "" {
			t.Errorf("status %d: got %q, %v, want no checkpoint and error %v", status, signed, err, want)
		}
	}
}

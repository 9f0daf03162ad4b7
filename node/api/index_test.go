package api

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

func TestHomePageReflectsNothingOfTheRequest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		request := httptest.NewRequest(http.MethodGet, "http://reflected.example/?q=reflected", nil)
		request.Header.Set("X-Forwarded-Host", "reflected.example")
		request.Header.Set("X-Forwarded-Prefix", "/reflected")

		w := httptest.NewRecorder()
		f.Handler().ServeHTTP(w, request)
		if w.Code != http.StatusOK || strings.Contains(w.Body.String(), "reflected") {
			t.Errorf("got %d, want 200 and nothing of the request:\n%s", w.Code, w.Body)
		}
	})
}

func TestHomePageExampleIsValidAndAbsent(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		page := f.get("/").want(t, http.StatusOK).body
		example := regexp.MustCompile(`v1/records/did:[a-z0-9:]+`).Find(page)
		f.get("/"+string(example)).problem(t, registry.NotFound)
	})
}

package demo

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// An answer counts only in the browser that has asked, and only with the state of its request.
func TestShopRefusesAnotherBrowsersAnswer(t *testing.T) {
	c := company.New(grant.Signer{}, nil, company.Options{})
	defer c.Close()
	s := &shop{company: c, visits: map[string]visit{
		"alice": {request: &grant.Request{Ask: grant.Ask{State: "hers"}}},
		"bob":   {request: &grant.Request{Ask: grant.Ask{State: "his"}}},
	}}
	for cookie, want := range map[string]grant.Reason{
		"": company.WrongAnswer, "unknown": company.WrongAnswer, "bob": company.WrongAnswer, "alice": company.Denied,
	} {
		request, answer := httptest.NewRequest(http.MethodGet, "/back?state=hers&error=access_denied", nil), httptest.NewRecorder()
		if cookie != "" {
			request.AddCookie(&http.Cookie{Name: visitCookie, Value: cookie})
		}
		s.handler().ServeHTTP(answer, request)
		if answer.Code != http.StatusForbidden || !strings.Contains(answer.Body.String(), string(want)) {
			t.Errorf("cookie %q: got %d %s, expected 403 %s", cookie, answer.Code, answer.Body, want)
		}
	}
}

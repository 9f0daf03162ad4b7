//go:build e2e

package released_test

import (
	"fmt"
	"net/url"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// This file has the connector's and the accreditation desk's parts of the vault sample. The functions named store… run once, with
// a past release. Those named open… check the stored result with the current program.

// storeConnector starts and backs up a connector, and saves the values that openConnector needs in the notes.
func (s *site) storeConnector() {
	c := s.StartConnector()
	s.notes.Shown["webhook"] = c.Webhook
	s.notes.Shown["customers"] = s.FetchCustomers(c.API)
	s.notes.Texts["connector"] = c.Company
	s.notes.Texts["connector address"] = c.Public
	s.notes.Texts["api"] = c.API
	s.notes.Texts["application"] = c.Application
	s.Run("connector backup --config connector/connector.yaml --to connector.backup")
}

// openConnector runs a connector on the stored rows, and another on the backup.
func (s *site) openConnector() {
	// The connector has another address in this run, so its domain is updated and accredited again.
	s.Run("org update --yes --key connector/rotation.pem --domain %s %s",
		sitetest.ReplaceIPWithLocalhost(s.text("connector address")), s.text("connector"))
	s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", s.text("connector"))
	s.Run("connector restore --config connector/connector.yaml --data restored connector.backup")
	webhook := s.StartFailingWebhookReceiver(s.text("application"))
	for _, flags := range []string{"", " --data restored"} {
		s.StartServer("connector", "%s", s.text("start connector")+flags)
		s.ExpectJSONSuperset("the webhook"+flags, s.notes.Shown["webhook"], webhook())
		was := without(s.notes.Shown["customers"], "state")
		is := s.FetchCustomers(s.text("api"))
		if time.Now().Year() > 2027 && !strings.Contains(fmt.Sprint(is), "prm_") { // the list omits the grants once they expire
			without(was, "permissions")
		}
		s.ExpectJSONSuperset("customers"+flags, was, is)
		s.expectLoginRequirements()
		s.StopServer("connector", syscall.SIGKILL)
	}
}

// expectLoginRequirements checks that the stored application's settings still apply. The settings require certain login
// parameters (PKCE or a nonce). A login with those parameters must start, and a login without them must be rejected.
func (s *site) expectLoginRequirements() {
	s.T.Helper()
	authorize := "http://" + sitetest.ReplaceIPWithLocalhost(s.text("connector address")) + "/authorize?" + url.Values{
		"client_id":     {"app"},
		"redirect_uri":  {"http://" + sitetest.ReplaceIPWithLocalhost(s.text("application")) + "/callback"},
		"response_type": {"code"},
		"scope":         {"openid purchases"},
		"state":         {"1"},
	}.Encode()

	tooLittle := "&nonce=2"
	enough := "&nonce=2&code_challenge_method=S256&code_challenge=" + oauth2.S256ChallengeFromVerifier(oauth2.GenerateVerifier())
	if s.releaseAtLeast("c7dd9ab") { // from this release on, "connector init" writes "require: nonce"
		tooLittle = ""
		enough = "&nonce=2"
	}
	if _, back := s.GetOrPostForm(nil, authorize+tooLittle, nil); !strings.Contains(back, "PKCE+is+required") {
		s.T.Errorf("a login with too little leads to %q, want its refusal", back)
	}

	s.RetryUntilOK(func() error { // the accreditation may not be proved yet
		page, back := s.GetOrPostForm(nil, authorize+enough, nil)
		if !strings.Contains(page, `name="login"`) {
			return fmt.Errorf("a login with %s leads to %q: expected the choice of wallets", enough, back)
		}
		return nil
	})
}

// storeDesk acts as the accreditation clerk: it requests documents from one applicant, and approves another. The decisions are
// left unsigned.
func (s *site) storeDesk() {
	s.notes.Texts["desk"] = s.FreeAddressOn("127.0.0.1")
	s.StartServer("desk", "org desk --data desk --http %s", s.text("desk"))
	desk := s.awaitDesk()
	for name, verdict := range map[string]string{"Apples": "approved", "Pears": "papers-asked"} {
		id := s.Run("org create --rotation company.pem --name %s --role recipient --use Marketing:Interest", name)
		page := s.AwaitResponseContaining(desk+"application?id="+id, name)
		form := url.Values{"id": {id}, "read": {s.FormFieldValue(page, "read")}, "verdict": {verdict}, "note": {"a note on " + name}}
		if strings.Contains(page, `name="warned"`) {
			form.Set("warned", s.FormFieldValue(page, "warned"))
		}
		s.GetOrPostForm(nil, desk+"application", form)
		s.notes.Texts[name] = id
	}

	s.WriteFile("decisions.json", s.AwaitResponseContaining(desk+"decisions.json", "Apples"))
	s.notes.Texts["desk link"] = desk
}

// awaitDesk returns the link of the clerk's page.
func (s *site) awaitDesk() string {
	s.RetryUntilOK(func() error {
		_, err := os.Stat(s.Path("desk/link.txt"))
		return err
	})
	return s.ReadFile("desk/link.txt")
}

// openDesk checks that the clerk's notes are still there, and that the stored decisions can be submitted.
func (s *site) openDesk() {
	s.resume("desk")
	for _, name := range []string{"Apples", "Pears"} {
		s.AwaitResponseContaining(s.text("desk link")+"application?id="+s.text(name), "a note on "+name)
	}
	s.Run("sign --yes --key xa/accreditation.pem --out signed.json decisions.json")
	s.ExpectOutput("accredited  Apples", "submit signed.json")
}

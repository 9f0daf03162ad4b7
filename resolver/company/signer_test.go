package company_test

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver/company"
)

// Alice approves on her phone, and renews the grant on her tablet. Only the phone's removal ends its session.
func TestBoundAccessEndsWithItsSigner(t *testing.T) {
	for name, want := range map[string]grant.Reason{"kept": "", "removed": grant.KeyGone} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			session := s.grantAccess(s.shop, nil)
			session.BindToSigner()
			job := rogue.Must(s.company.Resume(s.Context(), session.Grant()))

			s.alice.Grant = s.alice.AddKey("grant-2", registry.UseGrant, jws.Ed25519)
			if name == "removed" {
				s.alice.Keys = s.alice.Keys[1:]
			}
			s.alice.Update()
			s.replace(session.Grant(), s.vault, s.vault, s.path)

			for range 2 {
				s.wantRecords(session, company.Months{}, want)
			}
			s.wantRecords(job, company.Months{}, "")
		})
	}
}

package company_test

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver/company"
)

// Alice signs a grant on her phone, and renews it on her tablet. The phone's session ends only if the phone's key is removed.
func TestSessionEndsWhenGrantSigningKeyIsRemoved(t *testing.T) {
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
			s.alice.PublishChanges()
			s.replace(session.Grant(), s.vault, s.vault, s.path)

			for range 2 {
				s.wantRecords(session, company.Months{}, want)
			}
			s.wantRecords(job, company.Months{}, "")
		})
	}
}

// Alice signs a grant on one device, and signs in on another. The session ends only if the second device's key is removed.
func TestSessionEndsWhenSignInKeyIsRemoved(t *testing.T) {
	for removed, want := range map[string]grant.Reason{"neither": "", "the approving device": "", "the signed-in device": grant.KeyGone} {
		t.Run(removed, func(t *testing.T) {
			s := newScene(t)
			g := s.alice.GiveGrant(s.vault, s.approval())
			phone := s.alice.AddKey("grant-2", registry.UseGrant, jws.Ed25519)
			s.alice.PublishChanges()
			s.askToSignIn(defaultAsk())
			session := rogue.Must(s.signIn(phone, g)).Access
			session.BindToSigner()
			job := rogue.Must(s.signIn(phone, g)).Access

			switch removed {
			case "the approving device":
				s.alice.Keys = s.alice.Keys[1:]
				s.alice.Grant = phone
				s.alice.PublishChanges()
				s.replace(g, s.vault, s.vault, s.path)
			case "the signed-in device":
				s.alice.Keys = s.alice.Keys[:len(s.alice.Keys)-1]
				s.alice.PublishChanges()
			}
			s.ExpireCaches()

			s.wantRecords(session, company.Months{}, want)
			s.wantRecords(job, company.Months{}, "")
		})
	}
}

package registry

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// These scenarios cover status statements, and the acceptance of strands by providers.
//
// TestSampleHistoriesMatchTheirScenarios runs each scenario, and compares its steps with a file in testdata/histories. Arguments
// name test keys: "a" is the key that signs, and "a b" lists a record's rotation keys, strongest first. The helpers are in
// scene_test.go.

// draftStatus returns a status statement about the scene's organisation. It names the head of the record.
func (s *scene) draftStatus(status OrgStatus, epoch uint64) StatusContent {
	return StatusContent{Sub: s.id, Head: s.head(), Status: status, Epoch: epoch}
}

// The number passed to draftStatus is the organisation's epoch, and "registry" names the accreditation key. The first two
// arguments of the submit helpers are the expected error kind and a substring of its message. Two empty strings mean success.
var organisationScenarios = map[string]scenario{
	"valid_accreditation": {"an organisation is pending until a status names its head", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a b", "Vault")))
		s.mustSetStatus(s.draftStatus(OrgActive, 1))
		s.mustApply("a", s.draft(Update, organisation(s, "a b", "Vault"))) // the identity is unchanged, so the organisation stays active
		suspended := s.draftStatus(OrgSuspended, 1)
		suspended.Reason = "complaint 17"
		s.mustSetStatus(suspended)
		s.mustSetStatus(s.draftStatus(OrgActive, 2))
	}},
	"valid_rename": {"an organisation that changes its name is pending again, until a status names a head with it", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a b", "Vault")))
		s.mustSetStatus(s.draftStatus(OrgActive, 1))
		s.mustApply("a", s.draft(Update, organisation(s, "a b", "Vault & Sons")))
		s.wantOrgStatus(OrgPending)

		s.mustSetStatus(s.draftStatus(OrgActive, 1))
		s.wantOrgStatus(OrgActive)
		for _, change := range []func(*Record){
			func(r *Record) { r.LEI = "" },
			func(r *Record) { r.Jurisdiction = "be" },
			func(r *Record) { r.Domain = "other.example" },
			func(r *Record) { r.Roles = []Role{RoleProvider, RoleAttestor} },
		} {
			r := organisation(s, "a b", "Vault & Sons")
			change(r)
			s.mustApply("a", s.draft(Update, r))
			s.wantOrgStatus(OrgPending)
			s.mustApply("a", s.draft(Update, organisation(s, "a b", "Vault & Sons")))
			s.wantOrgStatus(OrgActive) // the organisation has its accredited identity again
			s.wait(time.Hour)
		}

		r := organisation(s, "b a", "Vault & Sons")
		r.Endpoints[0].URL = "https://elsewhere.example/"
		r.Keys = nil
		s.mustApply("a", s.draft(Update, r)) // keys and endpoints are not part of the accredited identity
		s.wantOrgStatus(OrgActive)
	}},
	"valid_rename_undone": {"an organisation renamed by a thief is active again once it recovers", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a b", "Vault")))
		s.mustSetStatus(s.draftStatus(OrgActive, 1))
		theft := s.mustApply("b", s.draft(Update, organisation(s, "b", "Thief")))
		s.wantOrgStatus(OrgPending)
		s.mustApply("a", s.draftRecover(theft, organisation(s, "a b", "Vault")))
		s.wantOrgStatus(OrgActive)
	}},
	"valid_rename_while_suspended": {"suspended stays suspended, whatever the organisation changes", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a b", "Vault")))
		s.mustSetStatus(s.draftStatus(OrgActive, 1))
		s.mustSetStatus(s.draftStatus(OrgSuspended, 1))
		s.mustApply("a", s.draft(Update, organisation(s, "a b", "Vault & Sons")))
		s.wantOrgStatus(OrgSuspended)
	}},
	"valid_status_again": {"a known status changes nothing, also an old one after a new one", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		c := s.draftStatus(OrgActive, 1)
		c.Iat = s.now.Unix()
		text := must(c.Sign(key(s, "registry")))(s).Compact()

		// The last argument says whether the registry must report the statement as a duplicate.
		s.submitStatusText("", "", text, false)
		s.submitStatusText("", "", text, true)
		s.mustSetStatus(s.draftStatus(OrgSuspended, 1))
		s.submitStatusText("", "", text, true)
		s.wait(time.Hour)
		s.submitStatusText("", "", text, true)
		s.wantOrgStatus(OrgSuspended)
	}},
	"invalid_status_signer": {"statuses are signed by an accreditation key", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		s.submitStatus(Forbidden, "accreditation key", "a", s.draftStatus(OrgActive, 1))
		s.submitStatus(Forbidden, "accreditation key", "sign-1", s.draftStatus(OrgActive, 1))
		good := must(s.draftStatus(OrgActive, 1).withIat(s.now).Sign(key(s, "registry")))(s)
		header, payload, sig := good.Parts()
		sig = append([]byte{sig[0] ^ 1}, sig[1:]...)
		s.submitStatusText(BadSignature, "", jws.FromParts(header, payload, sig).Compact(), false)
	}},
	"invalid_status_epoch": {"epoch never falls", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		s.mustSetStatus(s.draftStatus(OrgActive, 4))
		s.submitStatus(Conflict, "epoch is 3", "registry", s.draftStatus(OrgActive, 3))
		s.submitStatus(Conflict, "epoch is 1", "registry", s.draftStatus(OrgRevoked, 1))
		s.mustSetStatus(s.draftStatus(OrgSuspended, 4))
	}},
	"invalid_status_after_revoked": {"revoked is final", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		s.mustSetStatus(s.draftStatus(OrgActive, 1))
		s.mustSetStatus(s.draftStatus(OrgRevoked, 1))
		s.mustApply("a", s.draft(Update, organisation(s, "a", "New Vault")))
		for _, status := range []OrgStatus{OrgActive, OrgSuspended, OrgRevoked} {
			s.submitStatus(Conflict, "final", "registry", s.draftStatus(status, 2))
		}
	}},
	"invalid_status_head": {"a status names an operation of the organisation, an active one with the values of now", func(s *scene) {
		create := s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		c := s.draftStatus(OrgActive, 1)
		c.Head = OpIDOf(sha256.Sum256(nil))
		s.submitStatus(Conflict, string(s.head()), "registry", c)
		s.mustApply("a", s.draft(Update, organisation(s, "a", "Thief")))
		c.Head = create.Name
		s.submitStatus(Conflict, "name", "registry", c) // c.Head predates the rename
		c.Status = OrgSuspended
		s.mustSetStatus(c)
	}},
	"invalid_status_subject": {"only organisations known here have a status", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.submitStatus(NotFound, "not an organisation", "registry", s.draftStatus(OrgActive, 1))
		c := s.draftStatus(OrgActive, 1)
		c.Sub = NewID("fr", OpIDOf(sha256.Sum256(nil)))
		s.submitStatus(NotFound, "not an organisation", "registry", c)
		c.Sub = unknownProvider()
		s.submitStatus(Misdirected, "country de", "registry", c)
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		s.mustApply("a", s.draft(Deactivate, nil))
		s.submitStatus(Gone, "deactivated", "registry", s.draftStatus(OrgActive, 1))

		// A deactivated organisation can still be revoked.
		revocation := s.draftStatus(OrgRevoked, 1)
		revocation.Head = s.id.Create()
		s.mustSetStatus(revocation)
	}},
	"invalid_status_iat": {"a status is not older than the one in force, and 10 minutes from the clock at most", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))

		// 660,000 ms are 11 minutes.
		s.submitStatus(Invalid, "iat", "registry", s.draftStatus(OrgActive, 1).withIat(s.now-660_000))
		s.submitStatus(Invalid, "iat", "registry", s.draftStatus(OrgActive, 1).withIat(s.now+660_000))
		now := s.now
		s.mustSetStatus(s.draftStatus(OrgActive, 1).withIat(now))
		s.submitStatus(Conflict, "iat", "registry", s.draftStatus(OrgSuspended, 1).withIat(now-1000))
		s.mustSetStatus(s.draftStatus(OrgSuspended, 1).withIat(now)) // with equal iat, the later log entry wins
	}},
	"invalid_status_form": {"a status has its members, and no others", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		payload := string(must(encodeJSON(s.draftStatus(OrgActive, 1).withIat(s.now)))(s))
		payload = strings.Replace(payload, `"v":0`, `"v":1`, 1)
		header := fmt.Sprintf(`{"alg":"Ed25519","kid":"%s","typ":"%s"}`, key(s, "registry").multikey(), TypStatus)

		// wantInvalid replaces one substring of the payload, and expects an error that contains wantText.
		wantInvalid := func(wantText, part, by string) {
			text := string(s.signText("registry", header, strings.Replace(payload, part, by, 1)))
			s.submitStatusText(Invalid, wantText, strings.TrimSuffix(text, "~"), false)
		}

		wantInvalid("v", `"v":1`, `"v":2`)
		wantInvalid("unknown member", `"v":1`, `"v":1,"x":1`)
		wantInvalid("duplicate member", `"v":1`, `"v":1,"v":1`)
		wantInvalid("status", `"active"`, `"pending"`)
		wantInvalid("status", `"active"`, `"Active"`)
		wantInvalid("epoch", `"epoch":1`, `"epoch":0`)
		wantInvalid("epoch", `"epoch":1`, `"epoch":1.5`)
		wantInvalid("epoch", `"epoch":1,`, ``)
		wantInvalid("head", `"head":"b`, `"head":"c`)
		wantInvalid("sub", `"sub":"did`, `"sub":"DID`)
		wantInvalid("reason", `"epoch"`, `"reason":"line\nend","epoch"`)
		wantInvalid("reason", `"epoch"`, `"reason":"`+strings.Repeat("x", MaxReason+1)+`","epoch"`)
		wantInvalid("null", `"epoch"`, `"reason":null,"epoch"`)
		wantInvalid("iat", fmt.Sprintf(`"iat":%d`, s.now.Unix()), `"iat":0`)

		text := string(s.signText("registry", strings.Replace(header, TypStatus, TypAcceptance, 1), payload))
		s.submitStatusText(Invalid, "typ", strings.TrimSuffix(text, "~"), false)
		text = string(s.signText("registry", header, payload))
		s.submitStatusText(Invalid, "", text, false) // unlike an operation, a statement must not end in "~"
		s.submitStatusText(TooLarge, "8192", strings.Repeat("x", MaxStatement+1), false)
	}},
}

// withIat returns the content with this iat.
func (c StatusContent) withIat(now Millis) StatusContent {
	c.Iat = now.Unix()
	return c
}

// wantOrgStatus fails the test unless the scene's organisation has this accreditation status.
func (s *scene) wantOrgStatus(want OrgStatus) {
	s.Helper()
	if _, got := s.reg.Accreditation(s.id); got != want {
		s.Errorf("got status %s, want %s", got, want)
	}
}

// createPassportWithStrands creates a provider with the signing key sign-1, and a passport with three strands at this provider.
// Strand x is public, and strands y and z are private. The registry gets the disclosures of x and y, but not of z.
func (s *scene) createPassportWithStrands() (x, y, z Disclosure, vault ID) {
	s.Helper()
	s.mustApply("p", s.draft(Create, organisation(s, "p", "Vault")))
	vault = s.id

	at := func(id string, v Visibility) Disclosure {
		st := strand(id, v)
		st.Provider = vault
		return disclosure(s, st)
	}

	x, y, z = at("x", Public), at("y", Granted), at("z", Granted)
	s.mustApply("a", s.draft(Create, passport(s, "a b", x, y, z)), x, y)
	return x, y, z, vault
}

// draftAcceptance returns the provider's acceptance of a strand of the scene's passport.
func (s *scene) draftAcceptance(vault ID, d Disclosure) AcceptanceContent {
	return AcceptanceContent{Iss: vault, Sub: s.id, Strand: d.Digest}
}

// submitAcceptance takes the expected error, the name of the key that signs, and the key ID to put in the header.
var acceptanceScenarios = map[string]scenario{
	"valid_acceptance": {"a provider accepts a strand, withdraws, and accepts again", func(s *scene) {
		x, y, _, vault := s.createPassportWithStrands()
		first := s.mustAccept(s.draftAcceptance(vault, x))
		s.mustAccept(s.draftAcceptance(vault, y))
		withdrawal := s.draftAcceptance(vault, x)
		withdrawal.Accepted = new(false)
		s.mustAccept(withdrawal)
		s.submitAcceptanceText("", "", first, true)
		s.wait(time.Hour)
		s.submitAcceptanceText("", "", first, true) // a duplicate changes nothing
		s.mustAccept(s.draftAcceptance(vault, y))
	}},
	"invalid_acceptance_parties": {"iss, the strand's provider and the DID in kid agree, and the key is a listed sign key", func(s *scene) {
		x, y, _, vault := s.createPassportWithStrands()
		person := s.id
		r := organisation(s, "q", "Other")
		r.Keys = []Key{{ID: "sign-1", Key: key(s, "sign-q").multikey(), Use: []Use{UseSign}}}
		s.mustApply("q", s.draft(Create, r))
		other := s.id
		s.id = person
		s.submitAcceptance(Forbidden, "is placed with", "sign-q", "sign-1", s.draftAcceptance(other, x)) // x is public, so this leaks nothing
		s.submitAcceptance(NotFound, "no disclosed strand", "sign-q", "sign-1", s.draftAcceptance(other, y))
		s.submitAcceptance(BadSignature, "", "sign-q", "sign-1", s.draftAcceptance(vault, x))
		s.submitAcceptance(BadSignature, "", "p", "sign-1", s.draftAcceptance(vault, x)) // key "p" is the provider's rotation key
		s.submitAcceptance(Forbidden, "sign key", "sign-1", "sign-2", s.draftAcceptance(vault, x))
		s.submitAcceptance(NotFound, "not known here", "sign-1", "sign-1", s.draftAcceptance(unknownProvider(), x))
		s.submitAcceptance(Forbidden, "not an active record", "grant-1", "grant-1", s.draftAcceptance(person, x))
		c := s.draftAcceptance(vault, x)
		c.Sub = NewID("fr", OpIDOf(sha256.Sum256(nil)))
		s.submitAcceptance(NotFound, "not known here", "sign-1", "sign-1", c)
		c.Sub = NewID("de", OpIDOf(sha256.Sum256(nil)))
		s.submitAcceptance(Misdirected, "country de", "sign-1", "sign-1", c)
	}},
	"invalid_acceptance_not_held": {"only a disclosed strand can be accepted", func(s *scene) {
		_, _, z, vault := s.createPassportWithStrands()
		s.submitAcceptance(NotFound, "no disclosed strand", "sign-1", "sign-1", s.draftAcceptance(vault, z))
		s.submitAcceptance(NotFound, "no disclosed strand", "sign-1", "sign-1",
			s.draftAcceptance(vault, Disclosure{Digest: decoys(1)[0]}))
		x := disclosure(s, strand("gone", Public))
		s.submitAcceptance(NotFound, "no disclosed strand", "sign-1", "sign-1", s.draftAcceptance(vault, x))
	}},
	"invalid_acceptance_of_dropped": {"a strand that left the record cannot be accepted, though its disclosure is still held", func(s *scene) {
		x, y, z, vault := s.createPassportWithStrands()
		s.mustApply("b", s.draft(Update, passport(s, "a b", y, z)))
		s.submitAcceptance(NotFound, "no disclosed strand", "sign-1", "sign-1", s.draftAcceptance(vault, x))
	}},
	"invalid_acceptance_probe": {"a stranger learns of a granted strand no more than of a decoy", func(s *scene) {
		_, y, z, vault := s.createPassportWithStrands()
		messages := make(map[string]bool)
		probe := func(c AcceptanceContent, signer, keyID string) {
			s.submitAcceptance(NotFound, "", signer, keyID, c)
			messages[strings.ReplaceAll(s.lastRefusal.Error(), string(c.Strand), "")] = true
		}

		for _, d := range []Disclosure{y, z, {Digest: decoys(1)[0]}} {
			c := s.draftAcceptance(vault, d)
			probe(c, "b", "sign-1")
			probe(c, "b", "sign-9")
			c.Iat = s.now.Unix() - 9999
			probe(c, "b", "sign-1")
			c.Iss = unknownProvider()
			probe(c, "b", "sign-1")
		}

		if len(messages) != 1 {
			s.Errorf("got %d different refusals, want one for granted strands and decoys alike: %v", len(messages), messages)
		}
	}},
	"invalid_acceptance_key_retired": {"a retired sign key accepts nothing any more", func(s *scene) {
		x, _, _, vault := s.createPassportWithStrands()
		person := s.id
		s.id = vault
		r := organisation(s, "p", "Vault")
		r.Keys[0].Retired = new(s.now.Unix())
		s.mustApply("p", s.draft(Update, r))
		s.id = person
		s.submitAcceptance(Forbidden, "not retired", "sign-1", "sign-1", s.draftAcceptance(vault, x))
	}},
	"invalid_acceptance_iat": {"an acceptance is not older than the one in force, and 10 minutes from the clock at most", func(s *scene) {
		x, _, _, vault := s.createPassportWithStrands()

		// This helper submits an acceptance or a withdrawal with the given iat, in seconds. It expects an error of the given
		// kind, or success if kind is empty.
		at := func(kind Kind, iat int64, accepted bool) {
			c := s.draftAcceptance(vault, x)
			c.Iat = iat
			c.Accepted = new(accepted)
			s.submitAcceptance(kind, "", "sign-1", "sign-1", c)
		}

		now := s.now.Unix()
		at(Invalid, now-660, true)
		at(Invalid, now+660, true)
		at("", now, true)
		at(Conflict, now-1, false)
		at("", now, false) // with equal iat, the later log entry wins
	}},
	"invalid_acceptance_gone": {"a deactivated passport's strands are not accepted, nor by a deactivated provider", func(s *scene) {
		x, _, _, vault := s.createPassportWithStrands()
		person := s.id
		s.id = vault
		s.mustApply("p", s.draft(Deactivate, nil))
		s.id = person
		s.submitAcceptance(Forbidden, "not an active record", "sign-1", "sign-1", s.draftAcceptance(vault, x))
		s.mustApply("a", s.draft(Deactivate, nil))
		s.submitAcceptance(Gone, "deactivated", "sign-1", "sign-1", s.draftAcceptance(vault, x))
		s.wait(window)
		s.mustApply("a", s.draft(Erase, nil))
		s.submitAcceptance(Gone, "erased", "sign-1", "sign-1", s.draftAcceptance(vault, x))
	}},
	"invalid_acceptance_form": {"an acceptance has its members and a kid that names a key of iss", func(s *scene) {
		x, _, _, vault := s.createPassportWithStrands()
		kid := string(vault) + "#sign-1"
		payload := fmt.Sprintf(`{"v":1,"iss":"%s","sub":"%s","strand":"%s","accepted":true,"iat":%d}`,
			vault, s.id, x.Digest, s.now.Unix())

		// wantInvalid replaces one substring of the payload, and signs the result with the given kid in the header.
		wantInvalid := func(wantText, kid, part, by string) {
			header := fmt.Sprintf(`{"alg":"Ed25519","kid":"%s","typ":"%s"}`, kid, TypAcceptance)
			text := string(s.signText("sign-1", header, strings.Replace(payload, part, by, 1)))
			s.submitAcceptanceText(Invalid, wantText, strings.TrimSuffix(text, "~"), false)
		}

		wantInvalid("kid", string(s.id)+"#sign-1", "", "")
		wantInvalid("kid", string(vault), "", "")
		wantInvalid("kid", string(vault)+"#", "", "")
		wantInvalid("kid", kid+"#x", "", "")
		wantInvalid("kid", strings.ToUpper(kid), "", "")
		wantInvalid("kid", string(key(s, "sign-1").multikey()), "", "")
		wantInvalid("accepted", kid, `"accepted":true,`, ``)
		wantInvalid("", kid, `"accepted":true`, `"accepted":"true"`)
		wantInvalid("null", kid, `"accepted":true`, `"accepted":null`)
		wantInvalid("unknown member", kid, `"v":1`, `"v":1,"head":"b"`)
		wantInvalid("strand", kid, string(x.Digest), string(x.Digest[1:]))
		wantInvalid("strand", kid, string(x.Digest), string(x.Digest[:42])+"=")
		wantInvalid("v", kid, `"v":1`, `"v":0`)

		s.submitAcceptanceText(TooLarge, "8192", strings.Repeat("x", MaxStatement+1), false)
	}},
}

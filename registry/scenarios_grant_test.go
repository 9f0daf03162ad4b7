package registry

import (
	"reflect"
	"time"
)

// These scenarios cover the uses that organisations declare, and localhost in test countries.
//
// TestSampleHistoriesMatchTheirScenarios runs each scenario, and compares its steps with a file in testdata/histories. Arguments
// name test keys: "a" is the key that signs, and "a b" lists a record's rotation keys, strongest first. The helpers are in
// scene_test.go.

// The helper shop returns the record of a company with these uses.
func shop(s *scene, uses ...Purpose) *Record {
	r := organisation(s, "a b", "Shop")
	r.Roles = []Role{RoleRecipient}
	r.Endpoints = nil
	r.Uses = uses
	return r
}

// The helper "use" returns a declared use of these data classes. max may be nil.
func use(max *Bounds, classes ...string) Purpose {
	return Purpose{Purpose: []string{service}, Class: classes, Max: max}
}

// wantAccreditedUses fails the test unless exactly these uses of the current organisation are accredited.
func (s *scene) wantAccreditedUses(want ...Purpose) {
	s.Helper()
	if got := s.reg.replayOf(s.id).AccreditedUses(); !reflect.DeepEqual(got, want) {
		s.Errorf("accredited uses %+v, want %+v", got, want)
	}
}

// atVersion7 marks a history as requiring cluster version 7 or later.
func atVersion7(run func(*scene)) func(*scene) {
	return func(s *scene) {
		s.file.ClusterVersion = 7
		run(s)
	}
}

// In Bounds, Life and Retention are days, encoded like "P90D". Frequency{4, 30} is 4 times in 30 days, encoded as "4/P30D".
// wantEditsInvalid takes a substring of the expected error, and then pairs of old and new payload text.
var grantScenarios = map[string]scenario{
	"valid_bounds": {"a use may have a longest life, a frequency and a retention", atVersion7(func(s *scene) {
		for _, b := range []Bounds{
			{Life: 397, Frequency: Frequency{4, 30}, Retention: 90},
			{Life: 1},
			{Retention: 36500},
			{Frequency: Frequency{1, 1}},
			{Frequency: Frequency{1000, 36500}},
		} {
			s.mustApply("a", s.draft(Create, shop(s, use(nil, biometric), use(&b, purchases))))
		}
	})},
	"invalid_bounds": {"bounds have one spelling, and max is not empty", atVersion7(func(s *scene) {
		r := shop(s, use(&Bounds{Life: 90, Frequency: Frequency{4, 30}}, purchases))
		for _, bad := range []string{"", "P0D", "P090D", "P+90D", "P-1D", "P36501D", "p90d", "90",
			"P3M", "PT90D", "P1.5D", " P90D", "P90DT"} {
			s.wantEditsInvalid(r, "like P90D", `"P90D"`, `"`+bad+`"`)
		}

		for _, bad := range []string{"", "4", "4/", "/P30D", "0/P30D", "04/P30D", "1001/P30D",
			"4/P0D", "4 / P30D", "4/P30D/P30D"} {
			s.wantEditsInvalid(r, "like 4/P30D", `"4/P30D"`, `"`+bad+`"`)
		}

		s.wantEditsInvalid(r, "string",
			`"P90D"`, `90`,
			`"4/P30D"`, `{"N":4,"Per":"P30D"}`,
		)

		s.wantEditsInvalid(r, "unknown member", `"life"`, `"lifetime"`)
		s.wantEditsInvalid(r, "max is empty", `"life":"P90D","frequency":"4/P30D"`, ``)
	})},
	"valid_accredited_uses": {
		"a use is accredited while it stands in the record in force and in the one that the status names",
		atVersion7(func(s *scene) {
			old := use(&Bounds{Life: 90}, purchases, biometric)
			added := use(nil, purchases)
			s.mustApply("a", s.draft(Create, shop(s, old)))
			s.wantAccreditedUses() // no uses are accredited before the first status statement

			s.mustSetStatus(s.draftStatus(OrgActive, 1))
			s.wantAccreditedUses(old)

			// The order of classes does not matter. A new use is not accredited.
			reordered := use(&Bounds{Life: 90}, biometric, purchases)
			s.mustApply("a", s.draft(Update, shop(s, added, reordered)))
			s.wantOrgStatus(OrgActive)
			s.wantAccreditedUses(reordered)

			// Changing a use's bounds or classes makes it a new use.
			for _, other := range []Purpose{use(nil, purchases, biometric), use(&Bounds{Life: 91}, purchases, biometric),
				use(old.Max, purchases)} {
				s.mustApply("a", s.draft(Update, shop(s, other)))
				s.wantAccreditedUses()
			}

			// A new "active" status accredits the uses that the record lists at that time.
			s.mustApply("a", s.draft(Update, shop(s, added, old)))
			s.mustSetStatus(s.draftStatus(OrgSuspended, 1))
			s.wantAccreditedUses()

			s.mustSetStatus(s.draftStatus(OrgActive, 1))
			s.wantAccreditedUses(added, old)
			s.wait(time.Hour)
			s.mustApply("a", s.draft(Update, shop(s, old, use(nil, biometric))))
			s.wantAccreditedUses(old)

			// After a deactivation or a suspension, no use is accredited.
			for _, end := range []func(){
				func() { s.mustApply("b", s.draft(Deactivate, nil)) },
				func() { s.mustSetStatus(s.draftStatus(OrgSuspended, 1)) },
			} {
				s.mustApply("a", s.draft(Create, shop(s, old)))
				s.mustSetStatus(s.draftStatus(OrgActive, 1))
				end()
				s.wantAccreditedUses()
			}
		})},
	"valid_localhost": {"a test country has domains and endpoints on localhost", atVersion7(func(s *scene) {
		s.setCountry("xz")
		r := organisation(s, "a", "Vault")
		r.Domain = "localhost:1"
		s.mustApply("a", s.draft(Create, r))
		r = organisation(s, "a", "Vault")
		r.Endpoints = append(r.Endpoints, Endpoint{protocol, "http://localhost:8080/"},
			Endpoint{protocol, "http://localhost:65535/a/b/"})
		s.mustApply("a", s.draft(Update, r))
	})},
	"invalid_localhost": {"http is only for localhost with a port", atVersion7(func(s *scene) {
		s.setCountry("xz")
		for _, host := range []string{
			"localhost", "localhost:", "localhost:0", "localhost:80", "localhost:443", "localhost:08080", "localhost:65536",
			"Localhost:8080", "localhost.:8080", "a.localhost:8080", "127.0.0.1:8080", "[::1]:8080", "vault.example:8080",
			"localhost:8080@vault.example", "user@localhost:8080", "localhost:8080/..", "localhost:8080/?",
		} {
			r := organisation(s, "a", "Vault")
			r.Endpoints[0].URL = "http://" + host + "/"
			s.wantRefused(Invalid, "record.endpoints[0].url", "a", s.draft(Create, r))
			r = organisation(s, "a", "Vault")
			r.Domain = host
			s.wantRefused(Invalid, "record.domain", "a", s.draft(Create, r))
		}
	})},
	"invalid_localhost_country": {"other countries have no localhost", atVersion7(func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		for _, act := range []Act{Create, Update} {
			r := organisation(s, "a", "Vault")
			r.Domain = "localhost:8080"
			s.wantRefused(Invalid, "only test countries", "a", s.draft(act, r))
			r = organisation(s, "a", "Vault")
			r.Endpoints[0].URL = "http://localhost:8080/"
			s.wantRefused(Invalid, "only test countries", "a", s.draft(act, r))
		}
	})},
}

package lifecycle

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// object is a JSON object whose members are not decoded yet.
type object map[string]jsontext.Value

// vectors is the content of testdata/vectors.json. apps/webwallet/test/lifecycle.mjs runs the same cases.
type vectors struct {
	About                   string
	Grant, Facts, Successor object // default values; each case overrides some JSON members
	Standings               []struct {
		Name         string
		Grant, Facts object
		Want         GrantStatus
	}
	Expiries []struct {
		Name           string
		Now, Life, Exp int64
		OK             bool
	}
	Successions []struct {
		Name       string
		End        *grant.ReceiptContent
		Successors []struct {
			Name    grant.Name
			Status  string
			Content object
		}
		Step   ReplacementStep
		Next   grant.Name
		Strays []grant.Name
	}
}

// decode parses text strictly as JSON. It fails the test if err, the result of reading or encoding the text, is not nil.
func decode[T any](t *testing.T, text []byte, err error) *T {
	t.Helper()
	v := new(T)
	if err == nil {
		err = json.Unmarshal(text, v, json.MatchCaseInsensitiveNames(true), json.RejectUnknownMembers(true))
	}
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func readVectors(t *testing.T) *vectors {
	text, err := os.ReadFile("testdata/vectors.json")
	return decode[vectors](t, text, err)
}

// decodePatched decodes the object "base". The members of the object "changes" override those of "base".
func decodePatched[T any](t *testing.T, base, changes object) *T {
	all := maps.Clone(base)
	maps.Copy(all, changes)
	text, err := json.Marshal(all)
	return decode[T](t, text, err)
}

// organisation is an abbreviated grant.Party, as written in the test vectors.
type organisation struct {
	Status registry.OrgStatus
	Epoch  uint64
	Uses   []registry.Purpose
}

func (o *organisation) party(role registry.Role) *grant.Party {
	if o == nil {
		return nil
	}
	return &grant.Party{Record: &registry.Record{Roles: []registry.Role{role}}, OrgStatus: o.Status, Epoch: o.Epoch, Uses: o.Uses}
}

// facts is an abbreviated GrantFacts, as written in the test vectors.
type facts struct {
	Now               int64
	Held              string
	End               grant.Event
	Dropped, Offline  bool
	Key               jws.Multikey
	Keys              []registry.Key
	Strands           []registry.Strand
	Provider, Company *organisation
}

func TestGrantStatusMatchesTestVectors(t *testing.T) {
	all := readVectors(t)
	for _, v := range all.Standings {
		in := decodePatched[facts](t, all.Facts, v.Facts)
		f := GrantFacts{
			Now:      time.Unix(in.Now, 0),
			Held:     in.Held,
			End:      in.End,
			Dropped:  in.Dropped,
			Key:      in.Key,
			Offline:  in.Offline,
			Passport: &registry.Record{Keys: in.Keys},
			Provider: in.Provider.party(registry.RoleProvider),
			Company:  in.Company.party(registry.RoleRecipient),
		}

		for _, s := range in.Strands {
			d := registry.Disclosure{Strand: s, Digest: registry.Digest(s.Path)}
			f.Strands = append(f.Strands, d)
			f.Passport.Strands = append(f.Passport.Strands, d.Digest)
		}

		if got := EvaluateGrantStatus(decodePatched[grant.Content](t, all.Grant, v.Grant), f); got != v.Want {
			t.Errorf("%s: Judge = %+v, want %+v", v.Name, got, v.Want)
		}
	}
}

// A successor grant lasts Life seconds. If Life is 0, it expires with the old grant, and OK is false if the old grant has already
// expired.
func TestExpiryOfSuccessorGrantMatchesTestVectors(t *testing.T) {
	all := readVectors(t)
	for _, v := range all.Expiries {
		if exp, ok := SuccessorExpiry(decodePatched[grant.Content](t, all.Grant, nil), v.Now, v.Life); exp != v.Exp || ok != v.OK {
			t.Errorf("%s: Expiry = %d, %v; want %d, %v", v.Name, exp, ok, v.Exp, v.OK)
		}
	}
}

// NextReplacementStep chooses the next step in replacing a grant. Its inputs are the grant's ending receipt, if any, and the
// successors that already exist.
func TestNextReplacementStepMatchesTestVectors(t *testing.T) {
	all := readVectors(t)
	for _, v := range all.Successions {
		var successors []Successor
		for _, s := range v.Successors {
			successors = append(successors, Successor{s.Name, decodePatched[grant.Content](t, all.Successor, s.Content), s.Status})
		}
		step, next := NextReplacementStep(v.End, decodePatched[grant.Content](t, all.Successor, nil), successors)
		if step != v.Step || next != v.Next {
			t.Errorf("%s: Next = %s, %q; want %s, %q", v.Name, step, next, v.Step, v.Next)
		}
		if strays := SuccessorsToRevoke(v.End, successors); !slices.Equal(strays, v.Strays) {
			t.Errorf("%s: Strays = %v, want %v", v.Name, strays, v.Strays)
		}
	}
}

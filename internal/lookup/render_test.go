package lookup

import (
	"bytes"
	stdjson "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

const (
	testID   = registry.ID("did:dcann:zz:bciqaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")
	testTime = registry.Millis(1795000000123)
)

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// randomView returns a view with random content of every kind that can occur.
func randomView(r *rand.Rand) *view.Record {
	word := func() string {
		return []string{"a", "Ω — é", `"quoted\"`, "tab\tnewline\n", "<b>&amp;</b>", "\u2028", "", "x-1", "emoji 🙂"}[r.IntN(9)]
	}
	retired := int64(5)
	v := &view.Record{
		ID:          testID,
		Kind:        registry.Passport,
		Status:      pick(r, []registry.Status{registry.Active, registry.Deactivated, registry.Erased}),
		Head:        "bhead",
		Seq:         r.Uint64N(9),
		Created:     testTime,
		Updated:     testTime + registry.Millis(r.IntN(5000)),
		FinalAt:     pick(r, []registry.Millis{0, testTime - 1, testTime, testTime + 1}),
		Position:    r.Uint64(),
		Version:     "bversion",
		VersionSeq:  r.Uint64N(2),
		VersionTime: testTime,
		NextVersion: pick(r, []registry.OpID{"", "bnext"}),
		NextUpdate:  testTime,
		Undone:      r.IntN(2) == 0,
		RecordJSON:  []byte(`{"kind":"passport"}`),
	}

	for i := range r.IntN(4) {
		uses := [][]registry.Use{{registry.UseGrant}, {registry.UseAuth}, {registry.UseGrant, registry.UseAuth}, {registry.UseSign}}
		k := registry.Key{ID: "k" + string(rune('0'+i)), Key: jws.Multikey("z" + word()), Use: pick(r, uses)}
		if r.IntN(3) == 0 {
			k.Retired = &retired
		}
		v.Keys = append(v.Keys, k)
	}

	for i := range r.IntN(5) {
		s := view.Strand{Disclosure: registry.Disclosure{Digest: registry.Digest(word()), Strand: registry.Strand{
			ID: "s" + string(rune('0'+i)), Provider: testID, Path: "s/a", Visibility: registry.Public,
		}}}
		for range r.IntN(3) {
			s.Strand.Class = append(s.Strand.Class, word())
			s.Strand.Tags = append(s.Strand.Tags, word())
		}

		if r.IntN(2) == 0 {
			s.Acceptance = &registry.AcceptanceState{Accepted: r.IntN(2) == 0}
		}
		if r.IntN(2) == 0 {
			s.Withheld = registry.ProviderSuspended
		}

		for range r.IntN(3) + 1 {
			s.Endpoints = append(s.Endpoints, registry.Endpoint{URL: "https://vault.example/x/"})
		}
		v.Strands = append(v.Strands, s)
	}

	if r.IntN(2) == 0 {
		v.Kind = registry.Organisation
		v.Organisation = &view.Organisation{
			OrgStatus: []registry.OrgStatus{registry.OrgActive, registry.OrgPending}[r.IntN(2)], Epoch: r.Uint64N(3),
			Since: []registry.Millis{0, testTime}[r.IntN(2)], Reason: word(), Record: &registry.Record{},
		}
		for range r.IntN(3) {
			v.Organisation.Record.Endpoints = append(v.Organisation.Record.Endpoints, registry.Endpoint{Protocol: "urn:" + word(), URL: "https://v.example/"})
		}
	}
	return v
}

// recordOf returns the wire.Record of v. The test compares its encoding with the fast renderer.
func recordOf(v *view.Record) wire.Record {
	r := wire.Record{
		ID: v.ID, Kind: v.Kind, Status: v.Status, Head: v.Head, Seq: v.Seq, Position: v.Position,
		Created: wire.Time(v.Created), Updated: wire.Time(v.Updated),
	}
	if v.FinalAt >= testTime {
		r.FinalAt = wire.Time(v.FinalAt)
	}
	if o := v.Organisation; o != nil {
		r.Organisation = &wire.AccreditationStatus{Status: o.OrgStatus, Epoch: o.Epoch, Since: wire.Time(o.Since), Reason: o.Reason}
	}
	if v.Status != registry.Active {
		return r
	}

	r.Record = v.RecordJSON
	for _, s := range v.Strands {
		out := wire.Strand{ID: s.Strand.ID, Digest: s.Digest, Provider: s.Strand.Provider, Path: s.Strand.Path, Visibility: s.Strand.Visibility,
			Class: s.Strand.Class, Tags: s.Strand.Tags, Accepted: s.Acceptance != nil && s.Acceptance.Accepted, Withheld: s.Withheld}
		if s.Withheld == "" {
			out.Endpoint = endpointsOf(s)
		}
		r.Strands = append(r.Strands, out)
	}
	return r
}

func endpointsOf(s view.Strand) (urls wire.Endpoints) {
	for _, e := range s.Endpoints {
		urls = append(urls, s.Strand.Endpoint(e))
	}
	return urls
}

// documentOf returns the DID document that the renderer must produce for v.
func documentOf(v *view.Record, context string) wire.Document {
	d := wire.Document{ID: v.ID}
	if context != "" {
		d.Context = jsontext.Value(context)
	}

	for _, k := range v.Keys {
		id := string(v.ID) + "#" + k.ID
		d.VerificationMethod = append(d.VerificationMethod, wire.VerificationMethod{
			ID:                 id,
			Type:               "Multikey",
			Controller:         v.ID,
			PublicKeyMultibase: string(k.Key),
		})
		if k.Retired != nil {
			d.VerificationMethod[len(d.VerificationMethod)-1].Revoked = "1970-01-01T00:00:05Z"
			continue
		}
		if k.Has(registry.UseAuth) || k.Has(registry.UseSign) {
			d.Authentication = append(d.Authentication, id)
		}

		if k.Has(registry.UseGrant) || k.Has(registry.UseSign) {
			d.AssertionMethod = append(d.AssertionMethod, id)
		}
	}

	for _, s := range v.Strands {
		if s.Withheld == "" {
			d.Service = append(d.Service, wire.Service{ID: string(v.ID) + "#" + s.Strand.ID, Type: "DataVault", Endpoint: endpointsOf(s)})
		}
	}

	if o := v.Organisation; o != nil && o.OrgStatus == registry.OrgActive {
		for i, e := range o.Record.Endpoints {
			d.Service = append(d.Service, wire.Service{
				ID:       string(v.ID) + "#endpoint." + string(rune('1'+i)),
				Type:     "VaultProvider",
				Endpoint: wire.Endpoints{e.URL},
				Protocol: e.Protocol,
			})
		}
	}
	return d
}

// metadataOf returns the document metadata that the renderer must produce for v.
func metadataOf(v *view.Record) wire.DocumentMetadata {
	second := func(m registry.Millis) string { return m.Time().Format(wire.SecondsLayout) }
	m := wire.DocumentMetadata{
		Created:     second(v.Created),
		Deactivated: v.Status != registry.Active,
		VersionID:   v.Version,
		Undone:      v.Undone,
	}
	switch {
	case v.Status == registry.Erased && v.Seq > 0:
		m.Updated = second(v.Updated)
	case v.Status != registry.Erased && v.VersionSeq > 0:
		m.Updated = second(v.VersionTime)
	}
	if v.NextVersion != "" {
		m.NextVersionID = v.NextVersion
		m.NextUpdate = second(v.NextUpdate)
	}

	if v.FinalAt >= testTime {
		m.FinalAt = second(v.FinalAt)
	}
	if v.Status != registry.Active {
		return m
	}

	if o := v.Organisation; o != nil && v.Version == v.Head {
		m.Accreditation = &wire.Accreditation{Status: o.OrgStatus, Epoch: o.Epoch, Roles: o.Record.Roles}
	}
	withheld := wire.WithheldStrands{}
	for _, s := range v.Strands {
		if s.Withheld != "" {
			withheld[s.Strand.ID] = s.Withheld
			m.Withheld = &withheld
		}
	}
	return m
}

// The hand-written renderers must produce exactly the same bytes as the JSON encoder.
func TestHandWrittenJSONMatchesEncoder(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		v := randomView(r)
		for name, c := range map[string]struct {
			got  []byte
			want any
		}{
			"record":        {AppendRecord(nil, v, testTime), recordOf(v)},
			"document":      {appendDocument(nil, v, wire.ContextLD, ""), documentOf(v, wire.ContextLD)},
			"bare document": {appendDocument(nil, v, "", ""), documentOf(v, "")},
			"metadata":      {appendDocumentMetadata(nil, v, testTime), metadataOf(v)},
		} {
			want, err := wire.Encode(c.want)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(c.got, want) {
				t.Fatalf("%s is rendered as\n%s\nand encoded as\n%s", name, c.got, want)
			}
		}
	}
}

// FuzzAppendString checks AppendString's escaping against both of Go's JSON packages.
func FuzzAppendString(f *testing.F) {
	for _, s := range []string{"", "plain", `"`, `\`, "\x00\x1f\x7f", "é", "\u2028", "\xff", "😀"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got := AppendString(nil, s)
		if !stdjson.Valid(got) {
			t.Fatalf("%q is written as %s, want valid JSON", s, got)
		}

		// The text must survive a round trip, except that invalid UTF-8 becomes U+FFFD.
		var back string
		if err := stdjson.Unmarshal(got, &back); err != nil ||
			back != strings.ToValidUTF8(s, "\ufffd") && back != s && !strings.Contains(back, "\ufffd") {
			t.Fatalf("%q decodes as %q, %v, want the same text", s, back, err)
		}
		if want, err := json.Marshal(s); err == nil && !bytes.Equal(got, want) {
			t.Fatalf("%q is written as %s, want %s", s, got, want)
		}
	})
}

// Signed JSON may contain line breaks, which must not split a batch's NDJSON line.
func TestSignedRecordStaysOnOneLine(t *testing.T) {
	t.Parallel()
	v := &view.Record{ID: testID, Kind: registry.Passport, Status: registry.Active, RecordJSON: []byte("{\r\n \"kind\":\n\"passport\"}")}
	got := AppendRecord(nil, v, 0)
	if bytes.ContainsAny(got, "\r\n") {
		t.Fatalf("rendered with line ends: %q", got)
	}
	var r wire.Record
	if err := json.Unmarshal(got, &r, json.RejectUnknownMembers(true)); err != nil {
		t.Fatalf("decode: %v in %s", err, got)
	}
	if v.RecordJSON[1] != '\r' {
		t.Error("rendering changed the signed bytes")
	}
}

// ParseBatchIdentifiers accepts only a JSON array of at most wire.MaxResolve strings. The expected values are the identifiers
// joined with spaces.
func TestParseIdentifiersAcceptsOnlyArrayOfStrings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`[]`:                   "",
		` [ ] `:                "",
		`["a"]`:                "a",
		"[ \"a\" ,\n\"b\" ]\n": "a b",
		`["\u0061"]`:           "a",
		`["é"]`:                "é",
		`[""]`:                 "",
	} {
		ids, err := ParseBatchIdentifiers([]byte(text))
		if err != nil || strings.Join(ids, " ") != want {
			t.Errorf("%s is %q %v, want %q", text, ids, err, want)
		}
	}

	for _, text := range []string{``, `[`, `["a"`, `["a",]`, `[,]`, `["a" "b"]`, `["a"]]`, `["a"] x`, `{"a":1}`, `[1]`, `[null]`, `["a]`, `"a"`, "[\"\n\"]", "[\"\xff\"]"} {
		if ids, err := ParseBatchIdentifiers([]byte(text)); registry.KindOf(err) != registry.Invalid {
			t.Errorf("%q is %q %v, want invalid", text, ids, err)
		}
	}

	if _, err := ParseBatchIdentifiers([]byte("[" + strings.Repeat(`"a",`, wire.MaxResolve) + `"a"]`)); registry.KindOf(err) != registry.TooLarge {
		t.Errorf("one identifier too many: got %v, want TooLarge", err)
	}
	if ids, err := ParseBatchIdentifiers([]byte("[" + strings.Repeat(`"a",`, wire.MaxResolve-1) + `"a"]`)); err != nil ||
		len(ids) != wire.MaxResolve {
		t.Errorf("largest batch: got %d identifiers, %v, want %d", len(ids), err, wire.MaxResolve)
	}
}

// FuzzScanStrings checks that the strict parser accepts everything that scanStrings accepts, with the same result.
func FuzzScanStrings(f *testing.F) {
	for _, s := range []string{`[]`, `["a","b"]`, ` ["did:dcann:zz:b"] `, `["\u0061"]`, `["a",]`, `[""`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		ids, ok := scanStrings(text)
		if !ok {
			return
		}
		var want []string
		if err := jws.DecodeJSON([]byte(text), &want); err != nil {
			t.Fatalf("scanStrings accepts %q, but the strict parser says %v", text, err)
		}
		if len(ids) != len(want) || strings.Join(ids, "\x00") != strings.Join(want, "\x00") {
			t.Fatalf("%q is %q, want %q", text, ids, want)
		}
	})
}

func TestJWKSetRequestReturns421IfPassportMoved(t *testing.T) {
	t.Parallel()
	_, err := renderJWKSet(nil, &view.Record{ID: testID, Status: registry.Moved, To: "xb"}, testTime)
	if p := wire.ProblemOf(err); p.Status != http.StatusMisdirectedRequest || p.Country != "xb" {
		t.Errorf("got %+v, want 421 with the country", p)
	}
}

func TestRetiredKeysAreOmittedIfKeyHistoryIsUnavailable(t *testing.T) {
	t.Parallel()
	keys := []registry.Key{{ID: "old", Retired: new(int64)}, {ID: "new"}}
	if got := KeysExcludingStolen(&view.Record{Keys: keys}, nil); len(got) != 1 || got[0].ID != "new" {
		t.Errorf("got %+v, want only the key in use", got)
	}
	if got := KeysExcludingStolen(&view.Record{Keys: keys, Undone: true}, nil); len(got) != 0 {
		t.Errorf("got %+v, want no key in an undone version", got)
	}
}

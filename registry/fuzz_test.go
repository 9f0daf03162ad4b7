package registry

import (
	"bytes"
	"encoding/json/v2"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
)

// forEachHistoryStep calls fn for every step of the histories in testdata/histories.
func forEachHistoryStep(f *testing.F, fn func(h history, st step)) {
	for _, path := range must(filepath.Glob(filepath.Join("testdata", "histories", "*.json")))(f) {
		var h history
		check(f, json.Unmarshal(must(os.ReadFile(path))(f), &h))
		for _, st := range h.Steps {
			fn(h, st)
		}
	}
}

// wantParseError fails the test unless err has a kind that a parser may return.
func wantParseError(t *testing.T, err error) {
	t.Helper()
	if k := KindOf(err); k != Invalid && k != TooLarge {
		t.Errorf("got kind %s (%v), want invalid or too-large", k, err)
	}
	if len(err.Error()) > 1000 {
		t.Errorf("got a message of %d bytes, want at most 1000", len(err.Error()))
	}
}

// Any input is either rejected as Invalid or TooLarge, or parses to an operation that round-trips and has a valid identifier.
func FuzzParseOperation(f *testing.F) {
	forEachHistoryStep(f, func(_ history, st step) {
		if st.Operation != "" && len(st.Operation) < 4096 {
			f.Add([]byte(st.Operation))
		}
	})
	f.Fuzz(func(t *testing.T, raw []byte) {
		op, err := ParseOperation(raw)
		if err != nil {
			wantParseError(t, err)
			return
		}
		wantRoundTrip(t, op, raw)
		if op.Act == Create && op.ID != NewID(op.Country, op.Name) || op.ID.Country() == "" {
			t.Errorf("got ID %q, want one with a country that, for a create, derives from the operation's name", op.ID)
		}
	})
}

// FuzzPayload signs each fuzzed payload, so that the input passes the JWS checks and reaches the payload checks.
func FuzzPayload(f *testing.F) {
	forEachHistoryStep(f, func(_ history, st step) {
		if op, err := ReplayOperation([]byte(st.Operation)); err == nil {
			f.Add(op.Message().Payload())
		}
	})

	k := key(f, "a")
	f.Fuzz(func(t *testing.T, payload []byte) {
		if len(payload) == 0 || len(payload) > MaxPayload {
			return
		}

		msg := must(jws.Sign(k, string(k.multikey()), TypOperation, payload))(t)
		raw := AppendOperation(nil, msg, nil)
		op, err := ParseOperation(raw)
		if err != nil {
			wantParseError(t, err)
			return
		}
		wantRoundTrip(t, op, raw)

		again, err := op.Content.Sign(k) // parsed content must be signable again, unchanged
		newOrganisation := op.Content.Act == Create && op.Content.Record.Kind == Organisation
		if newOrganisation && names.CheckNotDeceptive(op.Content.Record.Name) != nil {
			if err == nil { // unlike the parser, Sign checks names
				t.Errorf("Sign accepted the name %q, want it refused", op.Content.Record.Name)
			}
			return
		}
		if err != nil {
			t.Fatalf("cannot sign the parsed payload %s again: %v", payload, err)
		}
		if string(must(op.Content.encode())(t)) != string(again.Message().Payload()) {
			t.Errorf("%s\nis written as\n%s", payload, again.Message().Payload())
		}
	})
}

// A parsed disclosure keeps its text and digest. The seeds are the disclosures in the test histories. In an operation's SD-JWT,
// the disclosures are the parts that contain no dot.
func FuzzParseDisclosure(f *testing.F) {
	seen := map[string]bool{}
	forEachHistoryStep(f, func(_ history, st step) {
		for text := range strings.SplitSeq(st.Operation, "~") {
			if !strings.Contains(text, ".") && !seen[text] {
				seen[text] = true
				f.Add(text)
			}
		}
	})

	f.Fuzz(func(t *testing.T, text string) {
		d, err := ParseDisclosure(text)
		if err != nil {
			wantParseError(t, err)
			return
		}
		if d.Text != text || d.Digest != digestOfText(text) || DigestOf(d.Digest.Bytes()) != d.Digest {
			t.Errorf("ParseDisclosure(%q) = %+v, want the same text and its digest", text, d)
		}

		// A strand's URL stays under its provider's endpoint, whatever the strand's path is.
		base := must(url.Parse("https://vault.example/v1/"))(t)
		end := must(url.Parse(d.Strand.Endpoint(Endpoint{URL: base.String()})))(t)
		if got := base.ResolveReference(end).String(); !strings.HasPrefix(got, base.String()) || got != end.String() {
			t.Errorf("path %q leads to %s, want a URL below %s", d.Strand.Path, got, base)
		}
	})
}

// An identifier has only one valid spelling, which is in lower case and has 69 characters. The first 13 characters are
// "did:dcann:", the country and a colon.
func FuzzParseID(f *testing.F) {
	id := string(unknownProvider())
	for _, s := range []string{id, strings.ToUpper(id), id[:68], id + "a", "did:dcann:xk:" + id[13:], "did:web:example.org", ""} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, s string) {
		id, err := ParseID(s)
		if err != nil {
			wantParseError(t, err)
			return
		}
		if string(id) != s || NewID(id.Country(), OpIDOf(id.Create().Digest())) != id || len(s) != 69 || s != strings.ToLower(s) {
			t.Errorf("ParseID(%q) = %s, want only the canonical spelling to be accepted", s, id)
		}
	})
}

func FuzzParseStatus(f *testing.F) {
	forEachHistoryStep(f, func(_ history, st step) {
		if st.Status != "" && len(st.Status) < 4096 {
			f.Add([]byte(st.Status))
		}
	})
	f.Fuzz(func(t *testing.T, raw []byte) {
		s, err := ParseStatus(raw)
		if err != nil {
			wantParseError(t, err)
			return
		}
		if s.Message().Compact() != string(raw) || must(ReplayStatus(raw))(t).StatusContent != s.StatusContent {
			t.Errorf("ParseStatus(%q) = %+v, which does not round-trip", raw, s)
		}
	})
}

func FuzzParseAcceptance(f *testing.F) {
	forEachHistoryStep(f, func(_ history, st step) {
		if st.Acceptance != "" && len(st.Acceptance) < 4096 {
			f.Add([]byte(st.Acceptance))
		}
	})
	f.Fuzz(func(t *testing.T, raw []byte) {
		a, err := ParseAcceptance(raw)
		if err != nil {
			wantParseError(t, err)
			return
		}
		if a.Message().Compact() != string(raw) || string(a.Iss)+"#"+a.KeyID != a.Message().Header().Kid {
			t.Errorf("ParseAcceptance(%q) = %+v, which does not round-trip", raw, a)
		}
	})
}

// The test signs each fuzzed payload, so that it passes the JWS checks and reaches the policy checks. An accepted policy can be
// signed and parsed again.
func FuzzParsePolicy(f *testing.F) {
	p := policy(f, "fr")
	k := key(f, "registry")
	payload := must(encodeJSON(p))(f)
	f.Add(payload)

	// Each further seed inserts a duplicate or unknown member.
	for _, change := range []string{`"v":2`, `"version":0`, `"country":"FR"`, `"recoveryWindowSeconds":1`, `"x":1`} {
		name, _, _ := strings.Cut(change, ":")
		at := bytes.Index(payload, []byte(name))
		if at < 0 {
			at = 1
		}
		f.Add([]byte(string(payload[:at]) + change + "," + string(payload[at:])))
	}

	f.Fuzz(func(t *testing.T, payload []byte) {
		if len(payload) == 0 || len(payload) > MaxStatement/2 {
			return
		}

		msg := must(jws.Sign(k, string(k.multikey()), TypPolicy, payload))(t)
		p, err := ParsePolicy([]byte(msg.Compact()), nil)
		if err != nil {
			if KindOf(err) != Conflict && KindOf(err) != Forbidden {
				wantParseError(t, err)
			}
			return
		}
		if p.Window() <= 0 || p.Window().Seconds() != float64(p.RecoveryWindow) || len(p.Accreditation) == 0 {
			t.Errorf("ParsePolicy(%s) = %+v, want a positive recovery window and an accreditation key", payload, p)
		}

		again := must(p.Sign(k))(t)
		if _, err := ParsePolicy([]byte(again.Compact()), nil); err != nil {
			t.Errorf("cannot parse the policy after signing it again: %v", err)
		}
	})
}

// An accepted endpoint is a canonical https URL, from which a strand's path cannot escape.
func FuzzEndpointURL(f *testing.F) {
	for _, s := range append(badEndpoints, goodEndpoints...) {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if checkEndpointURL(s) != nil {
			return
		}

		u, err := url.Parse(s)
		if err != nil || u.String() != s || u.Scheme != "https" || u.User != nil || u.RawQuery != "" ||
			u.Fragment != "" || u.Hostname() == "" {
			t.Fatalf("accepted %q, which parses as %+v, %v, want a canonical https URL with only host and path", s, u, err)
		}

		// A strand's path is appended to the endpoint. The result must stay under the endpoint, however a URL library resolves
		// it.
		to := u.ResolveReference(must(url.Parse("./s/8f3c/"))(t))
		if to.String() != s+"s/8f3c/" || to.JoinPath("x").Host != u.Host || strings.Contains(to.Path, "/../") ||
			strings.Contains(to.Path, "//") {
			t.Errorf("endpoint %q leads to %s, want a URL below it", s, to)
		}
	})
}

func TestInvalidEndpointURLIsRejected(t *testing.T) {
	t.Parallel()
	for _, s := range badEndpoints {
		if checkEndpointURL(s) == nil {
			t.Errorf("%q was accepted", s)
		}
	}

	for _, s := range goodEndpoints {
		check(t, checkEndpointURL(s))
	}
}

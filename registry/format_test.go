package registry

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/jws"
)

// formatFile reads FORMAT.md. It returns the text, and the examples by their labels.
func formatFile(t *testing.T) (text string, examples map[string]string) {
	t.Helper()
	raw := must(os.ReadFile("FORMAT.md"))(t)
	examples = map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^([a-z ]+):\n\n    (.+)$`).FindAllStringSubmatch(string(raw), -1) {
		examples[m[1]] = m[2]
	}
	return string(raw), examples
}

// formatKeys builds the examples' keys from the table of keys in FORMAT.md.
func formatKeys(t *testing.T, text string) map[string]testKey {
	t.Helper()
	keys := map[string]testKey{}
	row := regexp.MustCompile("(?m)^\\| ([a-z0-9 -]+) \\| `(\\d\\d)` \\| (\\w+) \\| `(z\\w+)` \\|$")
	for _, m := range row.FindAllStringSubmatch(text, -1) {
		private := bytes.Repeat([]byte{byte(must(strconv.ParseUint(m[2], 16, 8))(t))}, 32)
		var k testKey
		var err error
		if m[3] == string(jws.ES256) {
			k.p256 = must(ecdsa.ParseRawPrivateKey(elliptic.P256(), private))(t)
			k.public, err = jws.NewPublicKey(&k.p256.PublicKey)
		} else {
			k.ed = ed25519.NewKeyFromSeed(private)
			k.public, err = jws.NewPublicKey(k.ed.Public())
		}
		check(t, err)
		if string(k.multikey()) != m[4] {
			t.Errorf("FORMAT.md, key %s: got %s, want %s", m[1], m[4], k.multikey())
		}

		keys[m[1]] = k
	}
	return keys
}

// Every example in FORMAT.md can be rebuilt by following the document's instructions. The test submits the results to a registry.
func TestFormatDocExamplesAreReproducible(t *testing.T) {
	t.Parallel()
	text, examples := formatFile(t)
	keys := formatKeys(t, text)
	seen := map[string]bool{}

	// The helper "example" returns the example with this label, and notes that it was checked.
	example := func(label string) string {
		seen[label] = true
		return examples[label]
	}

	wantExample := func(label, want string) {
		t.Helper()
		if example(label) != want {
			t.Errorf("FORMAT.md, %s:\n    %s\nit is:\n    %s", label, examples[label], want)
		}
	}

	// This helper signs the example whose label is passed as payload, with the named key. An empty kid defaults to the key's
	// Multikey.
	signed := func(signer, kid, typ, payload string) jws.Message {
		k := keys[signer]
		if kid == "" {
			kid = string(k.multikey())
		}
		return must(jws.Sign(k, kid, typ, []byte(example(payload))))(t)
	}

	// The policy.
	policy := signed("registry", "", TypPolicy, "policy payload").Compact()
	wantExample("policy", policy)

	p := must(ParsePolicy([]byte(policy), nil))(t)
	reg := newMemRegistry(p)
	now := Millis(p.Iat * 1000)

	submit := func(message jws.Message, disclosures string) Outcome {
		t.Helper()
		op := must(ParseOperation([]byte(message.Compact() + "~" + disclosures)))(t)
		now = Millis(op.Iat * 1000)
		return must(reg.Submit(op, now))(t)
	}

	// A provider and its accreditation.
	org := submit(signed("provider", "", TypOperation, "organisation payload"), "")
	wantExample("organisation name", string(org.Name))

	status := signed("registry", "", TypStatus, "status payload").Compact()
	wantExample("status", status)
	must(reg.SubmitStatus(must(ParseStatus([]byte(status)))(t), now))(t)
	if _, orgStatus := reg.Accreditation(org.ID); orgStatus != OrgActive {
		t.Errorf("after the status, the organisation is %s, want active", orgStatus)
	}

	// A passport with one strand.
	disclosure := jws.EncodeBase64([]byte(example("salt and strand")))
	wantExample("disclosure", disclosure)

	d := must(ParseDisclosure(disclosure))(t)
	wantExample("digest", string(d.Digest))
	create := signed("phone", "", TypOperation, "create payload")
	header, _, _ := create.Parts()
	wantExample("header", string(header))
	wantExample("operation", create.Compact()+"~"+disclosure+"~")

	o := submit(create, disclosure+"~")
	wantExample("create name", string(o.Name))
	wantExample("identifier", string(o.ID))
	wantExample("passport subject", fmt.Sprintf("%x", o.ID.Subject()))

	// The provider accepts the strand.
	acceptance := signed("sign-1", string(org.ID)+"#sign-1", TypAcceptance, "acceptance payload")
	header, _, _ = acceptance.Parts()
	wantExample("acceptance header", string(header))
	wantExample("acceptance", acceptance.Compact())

	must(reg.SubmitAcceptance(must(ParseAcceptance([]byte(acceptance.Compact())))(t), now))(t)
	if a := reg.Acceptance(o.ID, d.Digest); a == nil || !a.Accepted {
		t.Errorf("after the acceptance, the strand is %+v, want it accepted", a)
	}

	// A thief changes the passport, and the holder undoes the change.
	wantExample("theft name", string(submit(signed("phone", "", TypOperation, "theft payload"), "").Name))
	wantExample("recovery name", string(submit(signed("paper", "", TypOperation, "recovery payload"), "").Name))
	if ops := reg.Operations(o.ID); len(ops) != 3 || !ops[1].Undone || !reg.InForce(o.ID).Entitled(keys["new phone"].multikey()) {
		t.Errorf("after the recovery: got %+v, want 3 operations with the theft undone and the new phone's key in force", ops)
	}

	for label := range examples {
		if !seen[label] {
			t.Errorf("FORMAT.md, %s: no test looks at this example", label)
		}
	}
}

// section returns the text between a heading and the next heading of any level.
func section(text, heading string) string {
	_, after, _ := strings.Cut(text, "# "+heading+"\n")
	within, _, _ := strings.Cut(after, "\n#")
	return within
}

// The tables of fields in FORMAT.md must match the JSON tags of the types that the code decodes into.
func TestEveryJSONFieldIsDocumented(t *testing.T) {
	t.Parallel()
	text, _ := formatFile(t)
	row := regexp.MustCompile("(?m)^\\| `([a-zA-Z]+)` \\|")

	cases := map[string][]any{
		"Operations":            {payloadJSON{}},
		"Records":               {recordJSON{}, keyJSON{}, Bounds{}},
		"Strands":               {Strand{}},
		"The holder's own read": {AskContent{}},
		"Status":                {StatusContent{}},
		"Acceptance":            {AcceptanceContent{}},
		"Policy":                {Policy{}},
	}

	for heading, types := range cases {
		var documented, want []string
		for _, table := range strings.Split(strings.TrimSpace(section(text, heading)), "\n\n") {
			if strings.HasPrefix(table, "| field |") {
				for _, m := range row.FindAllStringSubmatch(table, -1) {
					documented = append(documented, m[1])
				}
			}
		}

		for _, v := range types {
			for field := range reflect.TypeOf(v).Fields() {
				name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
				want = append(want, name)
			}
		}

		slices.Sort(documented)
		slices.Sort(want)
		if !slices.Equal(documented, want) {
			t.Errorf("FORMAT.md, %s: fields %v, want %v", heading, documented, want)
		}
	}
}

// FORMAT.md must state every limit, in the section where an implementer needs it.
func TestEveryLimitIsDocumented(t *testing.T) {
	t.Parallel()
	text, _ := formatFile(t)
	cases := []struct {
		heading, format string
		limits          []any
	}{
		{"Signed text", "payload %d bytes, total %d", []any{MaxPayload, MaxOperation}},
		{"Signed text", "`application/jwt` | %d bytes", []any{MaxStatement}},
		{"Signed text", "deeper than %d", []any{jws.MaxDepth}},
		{"Operations", "at most %d s", []any{DefaultPolicy("xz").MaxClockSkew}},
		{"Records", "array of 1 to %d Multikeys", []any{MaxRotation}},
		{"Records", "at most %d keys", []any{MaxKeys}},
		{"Records", "at most %d digests", []any{MaxStrands}},
		{"Records", "string of 1 to %d bytes", []any{MaxName}},
		{"Records", "array of 1 to %d endpoints", []any{MaxEndpoints}},
		{"Records", "at most %d uses", []any{MaxUses}},
		{"Records", "at most %d bytes of ASCII", []any{MaxURL}},
		{"Records", "the vault's protocol: `%s`", []any{strings.SplitAfter(protocolPattern().String()[1:], ":")[0]}},
		{"Records", "two arrays of 1 to %d [terms]", []any{MaxClasses}},
		{"Records", "string, `%s`", []any{strings.Trim(idPattern.String(), "^$")}},
		{"Records", "`%s`", []any{strings.Trim(leiPattern.String(), "^$")}},
		{"Strands", "string, `%s`", []any{strings.Trim(idPattern.String(), "^$")}},
		{"Strands", "each `%s`", []any{strings.Trim(segmentPattern.String(), "^$")}},
		{"Strands", "at most %d strings `%s`", []any{MaxTags, strings.Trim(tagPattern.String(), "^$")}},
		{"Strands", "at most %d [terms]", []any{MaxClasses}},
		{"Recovery", "For %.0f hours", []any{DefaultRecoveryWindow.Hours()}},
		{"Status", "at most %d bytes", []any{MaxReason}},
		{"Policy", "`operationsPerHour` to %d.", []any{MaxPerDay}},
		{"Policy", "the recovery window in days, it must be at most %d", []any{MaxUndoable}},
		{"What a registry checks", "%d an hour, %d a day", []any{DefaultPerHour, DefaultPerDay}},
		{"What a registry checks", "%d deactivations a day", []any{DefaultDeactivations}},
	}

	for _, c := range cases {
		want := fmt.Sprintf(c.format, c.limits...)
		if !strings.Contains(strings.Join(strings.Fields(section(text, c.heading)), " "), want) {
			t.Errorf("FORMAT.md, %s: want it to say %q", c.heading, want)
		}
	}
}

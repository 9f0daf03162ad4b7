package registry

import (
	"reflect"
	"slices"
	"testing"
)

// ParseOperation returns exactly the content that a wallet signed, for every type of operation and every field.
func TestSignedContentRoundTrips(t *testing.T) {
	t.Parallel()
	x := disclosure(t, strand("x", Public))

	// Parsing checks only the form, so any well-formed identifier and operation name will do.
	id := unknownProvider()
	op := unknownProvider().Create()
	person := passport(t, "a p256-b", x)

	person.Keys = append(person.Keys, Key{
		ID:      "old",
		Key:     key(t, "old").multikey(),
		Use:     []Use{UseAuth, UseGrant},
		Retired: new(int64(0)),
	})

	full := organisation(t, "a", `Vault "& Söhne" <AG>`)
	declareUse(full, []string{service}, purchases, biometric)
	bare := &Record{
		Kind:         Organisation,
		Rotation:     keys(t, "a"),
		Keys:         []Key{},
		Name:         "Bare",
		Jurisdiction: "be",
		Roles:        []Role{RoleAttestor},
	}

	cases := map[string]Content{
		"create":              {Act: Create, Country: "fr", Iat: 1, Record: person},
		"create organisation": {Act: Create, Country: "fr", Iat: 1, Record: full},
		"create bare":         {Act: Create, Country: "fr", Iat: 1, Record: bare},
		// These large numbers would not survive a conversion to float64.
		"update":     {Act: Update, ID: id, Prev: op, Seq: 1, Iat: 1<<53 + 1, Record: person},
		"recover":    {Act: Recover, ID: id, Prev: op, Seq: 1<<64 - 1, Iat: 1, Undo: op, Record: person},
		"deactivate": {Act: Deactivate, ID: id, Prev: op, Seq: 1, Iat: 1},
		"erase":      {Act: Erase, ID: id, Prev: op, Seq: 1, Iat: 1},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var ds []Disclosure
			if c.Record == person {
				ds = append(ds, x)
			}

			signed := must(c.Sign(key(t, "a"), ds...))(t)
			want := c
			if c.Act == Create {
				want.ID = NewID("fr", signed.Name)
			}

			read := must(ParseOperation(signed.Bytes()))(t)
			if !reflect.DeepEqual(read.Content, want) {
				t.Errorf("parsed content %+v, want %+v", read.Content, want)
			}
			if c.Record != nil && !reflect.DeepEqual(read.Record, c.Record) {
				t.Errorf("parsed record %+v, want %+v", read.Record, c.Record)
			}
			if !reflect.DeepEqual(read.Disclosures, ds) {
				t.Errorf("parsed disclosures %+v, want %+v", read.Disclosures, ds)
			}
		})
	}
}

// Sign rejects all content that a registry would reject as malformed.
func TestSignRefusesMalformedContent(t *testing.T) {
	t.Parallel()
	cases := map[string]Content{
		"no act": {Iat: 1},
		"transfer without a destination": {
			Act:    Transfer,
			ID:     unknownProvider(),
			Prev:   unknownProvider().Create(),
			Seq:    1,
			Iat:    1,
			Record: passport(t, "a"),
		},
		"update of nothing": {Act: Update, Seq: 1, Iat: 1, Record: passport(t, "a")},
		"no record":         {Act: Create, Country: "fr", Iat: 1},
		"no time":           {Act: Create, Country: "fr", Record: passport(t, "a")},
		"a record too large": {
			Act:     Create,
			Country: "fr",
			Iat:     1,
			Record:  &Record{Kind: Passport, Rotation: keys(t, "a"), Strands: decoys(65)}, // one more than MaxStrands
		},
	}

	for name, c := range cases {
		_, err := c.Sign(key(t, "a"))
		t.Run(name, func(t *testing.T) { wantKind(t, err, Invalid) })
	}

	// This acceptance lacks the member "accepted".
	_, err := AcceptanceContent{
		Iss:    unknownProvider(),
		Sub:    unknownProvider(),
		Strand: decoys(1)[0],
		Iat:    1,
	}.Sign(key(t, "a"), "sign-1")
	wantKind(t, err, Invalid)
}

// NewDisclosure uses a fresh salt each time and rejects an invalid strand. Its result parses back unchanged.
func TestEachDisclosureHasFreshSalt(t *testing.T) {
	t.Parallel()
	s := strand("x", Granted)
	s.Tags = []string{"frequent-flyer"}
	one, other := must(NewDisclosure(s))(t), must(NewDisclosure(s))(t)
	if one.Text == other.Text || one.Digest == other.Digest || one.Subject(unknownProvider()) == other.Subject(unknownProvider()) {
		t.Error("two disclosures of one strand share text, digest or subject, want a new salt for each")
	}
	if read := must(ParseDisclosure(one.Text))(t); !reflect.DeepEqual(read, one) {
		t.Errorf("parsed disclosure %+v, want %+v", read, one)
	}

	s.Path = ".."
	_, err := NewDisclosure(s)
	wantKind(t, err, Invalid)
}

// PadStrands adds decoys up to the next power of two, at least 8, and keeps the real digests.
func TestStrandListIsPaddedWithDecoys(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{0: 8, 1: 8, 8: 8, 9: 16, 16: 16, 17: 32, 33: 64, 64: 64} {
		real := decoys(n) // any n digests serve as the real ones
		padded := PadStrands(real)
		r := passport(t, "a")
		r.Strands = padded
		if len(padded) != want || r.check() != nil {
			t.Errorf("%d padded to %d (%v), want %d", n, len(padded), r.check(), want)
		}

		for _, d := range real {
			if !reflect.DeepEqual(r.form().Strands, digestList(padded)) || !slices.Contains(padded, d) {
				t.Fatalf("digest %s is missing from the padded list %v or from the record's JSON form", d, padded)
			}
		}
	}
}

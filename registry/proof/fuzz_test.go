package proof

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
)

// A bundle that parses must round-trip, and every failure must have the kind Unverifiable.
func FuzzParseBundle(f *testing.F) {
	s := newScene(f)
	known := s.verify(s.bundle(s.vault, 0), nil).Subject
	for _, b := range []*Bundle{s.bundle(s.alice, 0, s.strand), s.bundle(s.vault, 0), s.bundle(s.alice, 4)} {
		f.Add(b.JSON())
	}

	trust := s.trust()
	f.Fuzz(func(t *testing.T, raw []byte) {
		b, err := ParseBundle(raw)
		if err != nil {
			if !errors.Is(err, registry.Unverifiable) {
				t.Errorf("ParseBundle: got kind %s (%v), want unverifiable", registry.KindOf(err), err)
			}
			return
		}
		text := b.JSON()
		again, err := ParseBundle(text)
		if err != nil || !bytes.Equal(again.JSON(), text) {
			t.Fatalf("%v: %q is written as %q", err, raw, text)
		}

		Join(b, again) // must not panic
		if _, err := Verify(b, trust, known, s.clock()); err != nil && !errors.Is(err, registry.Unverifiable) {
			t.Errorf("Verify: got kind %s (%v), want unverifiable", registry.KindOf(err), err)
		}
	})
}

// FuzzParsePages checks that every failure has the kind Unverifiable. The seed is a history split after its first entry.
func FuzzParsePages(f *testing.F) {
	s := newScene(f)
	first := s.bundle(s.alice, 0)
	first.Record.Entries = first.Record.Entries[:1]
	first.Record.More = true
	f.Add(append(first.JSON(), s.bundle(s.alice, 1).JSON()...))

	f.Fuzz(func(t *testing.T, raw []byte) {
		if _, err := ParsePages(raw); err != nil && !errors.Is(err, registry.Unverifiable) {
			t.Errorf("got kind %s (%v), want unverifiable", registry.KindOf(err), err)
		}
	})
}

// FuzzParseCheckpoint checks that a parsed checkpoint re-encodes to the text that was signed.
func FuzzParseCheckpoint(f *testing.F) {
	s := newScene(f)
	c, _ := s.bundle(s.alice, 0).Checkpoint()
	f.Add(c.Note)
	f.Fuzz(func(t *testing.T, signed string) {
		if c, err := ParseCheckpoint(signed); err == nil && !strings.HasPrefix(signed, c.Text()+"\n") {
			t.Errorf("%q is written as %q", signed, c.Text())
		}
	})
}

// FuzzParseTrust checks that a trust file is either refused as Invalid, or safe to verify with.
func FuzzParseTrust(f *testing.F) {
	s := newScene(f)
	b := s.bundle(s.vault, 0)
	f.Add(trustText)
	f.Add(strings.Replace(trustText, "quorum both", "quorum none", 1))

	f.Fuzz(func(t *testing.T, text string) {
		trust, err := ParseTrust([]byte(text))
		if err != nil {
			if !errors.Is(err, registry.Invalid) {
				t.Errorf("got kind %s (%v), want invalid", registry.KindOf(err), err)
			}
			return
		}
		Verify(b, trust, nil, s.clock()) // must not panic
	})
}

// FuzzCheckpoint signs each input with the log's key, in order to fuzz the code that runs after the signature check.
func FuzzCheckpoint(f *testing.F) {
	f.Add("registry.example/fr\n5\nAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n")
	trust := trustOf(f, strings.Replace(trustText, "quorum both", "quorum none", 1))
	f.Fuzz(func(t *testing.T, text string) {
		signed, err := signNote(text, originFR)
		if err != nil {
			return
		}
		c, err := openCheckpoint(signed, trust)
		if err == nil && (c.Size < 1 || !strings.HasPrefix(text, c.Origin+"\n")) {
			t.Errorf("openCheckpoint(%q) = %+v, want a positive size and the origin from the first line", text, c)
		}
	})
}

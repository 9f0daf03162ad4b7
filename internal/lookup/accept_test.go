package lookup

import (
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

// negotiate picks the offered representation with the highest quality in an Accept header. A type's quality comes from the most
// specific range that matches it, and q=0 excludes the type. If only a wildcard matches, the first offer wins.
func TestNegotiatePicksPreferredMediaType(t *testing.T) {
	t.Parallel()
	const notAcceptable = representation(255)
	legacyType := wire.TypeJSONLD + `;profile="https://w3id.org/did-resolution"`
	for header, want := range map[string]representation{
		"":                               asResolution,
		"*/*":                            asResolution,
		"*":                              asResolution,
		"application/*":                  asResolution,
		wire.TypeResolution:              asResolution,
		legacyType:                       asResolution,
		wire.TypeDID:                     asDID,
		"Application/DID":                asDID,
		wire.TypeDIDJSON:                 asDIDJSON,
		wire.TypeDIDLD + `;profile="x"`:  asDIDLD,
		wire.TypeDereferenced:            asDereferenced,
		"text/html, " + wire.TypeDIDJSON: asDIDJSON,
		"text/html, */*;q=0.1":           asResolution,
		"application/did;q=0.5, application/did+json;q=0.9":  asDIDJSON,
		"application/did+json, application/did":              asDIDJSON,
		"application/did-resolution, application/did;q=nope": asResolution,
		"text/html":                           notAcceptable,
		"application/json":                    notAcceptable,
		"application/did;q=0":                 notAcceptable,
		"application/did;q=0.000, */*;q=0":    notAcceptable,
		"application/did;q=0, */*":            asResolution,
		"*/*, application/did-resolution;q=0": asDID,
		"*/*, application/did-resolution;q=0, application/did;q=0.2": asDIDJSON,
		"*/*, application/did": asDID,
		"*/*;q=0.5, application/*;q=0, application/did+json;q=0.1": asDIDJSON,
		"application/*;q=0.9, application/did-resolution;q=0.2":    asDID,
		// A comma or semicolon inside a quoted parameter is not a separator.
		`text/x;a="application/did,b", application/did+json`:                     asDIDJSON,
		`text/x;a="\", application/did;q=1, \"", application/did+ld+json;q=0.1`:  asDIDLD,
		`application/did;profile="a;q=0", application/did+json;q=0.5`:            asDID,
		`application/did;profile="x";q=0, application/did;q=0.5`:                 asDID,
		" ,, application/did+json ; Q=0.3 ,\tapplication/did\t;\tq=0.2, text/*,": asDIDJSON,
	} {
		got, ok := negotiate([]string{header}, asResolution, asDID, asDIDJSON, asDIDLD, asDereferenced)
		if ok != (want != notAcceptable) || ok && got != want {
			t.Errorf("Accept %q: got representation %d (ok %v), want %d", header, got, ok, want)
		}

		// quickAccept may decline to choose, but a choice that it makes must equal that of negotiate.
		if quick, sure := quickAccept([]string{header}); sure && quick != got {
			t.Errorf("Accept %q: quickAccept = %d, negotiate = %d, want the same", header, quick, got)
		}
	}

	if got, ok := negotiate([]string{"application/did;q=0.5", "application/did+json"}, asDID, asDIDJSON); !ok || got != asDIDJSON {
		t.Errorf("two Accept lines: got representation %d (ok %v), want %d", got, ok, asDIDJSON)
	}
}

func TestAcceptHeaderSelectsServerSentEvents(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]bool{
		"":                            false,
		"*/*":                         false,
		"text/html":                   false,
		wire.TypeNDJSON:               false,
		"text/event-stream":           true,
		"Text/Event-Stream;q=0.1":     true,
		"text/*":                      true,
		"text/html, text/*;q=0.1":     true,
		"text/event-stream, */*":      true,
		"text/event-stream;q=0":       false,
		"text/event-stream;q=0.1,*/*": false,
		"application/x-ndjson, text/event-stream;q=0.5": false,
		`text/x;a="b,text/event-stream"`:                false,
	} {
		if got := PrefersServerSentEvents([]string{header}); got != want {
			t.Errorf("%q: got %v, want %v", header, got, want)
		}
	}
}

// codingOf picks the compression for an Accept-Encoding header, or "" for none. The wildcard is ignored, and zstd wins a tie.
func TestAcceptEncodingSelectsCompression(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{
		"":                                  "",
		"*":                                 "",
		"identity":                          "",
		"deflate, br":                       "",
		"gzip":                              "gzip",
		"X-GZip":                            "gzip",
		"gzip, deflate, br, zstd":           "zstd",
		"gzip;q=1.0, zstd;q=0.5":            "gzip",
		"gzip;q=0":                          "",
		"zstd;q=0, gzip;q=0.1":              "gzip",
		"gzip;q=0.5, identity":              "",
		"gzip;q=0.5, identity;q=0.1":        "gzip",
		"identity;q=0, *;q=0":               "",
		"gzip;q=0.001, identity;q=0, *;q=0": "gzip",
	} {
		if got := codingOf([]string{header}); got != want {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

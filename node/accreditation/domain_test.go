package accreditation

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
)

// A company proves that it owns a domain by publishing a file there. The file has the company's identifier alone on a line. It
// must be accepted in any encoding that a common editor writes.
func TestDomainFileAcceptsCommonEncodings(t *testing.T) {
	t.Parallel()
	const id = "did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da"
	const other = "did:dcann:xz:bciqhs6ysfyjd6fpuwjar7isdx2haihysed552silqwajyvowcbtm53a"

	// The same file in UTF-16, with a byte order mark.
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(id + "\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}

	// The table maps a file's content to a substring of the expected error, or to "" if the file is accepted.
	for saved, want := range map[string]string{
		id:                                  "",
		"\ufeff" + id + "\r\n":              "",
		string(wide):                        "",
		other + "\r\r" + id + " \r":         "",
		"# ours\n\t\"" + id + "\" # shop\n": "",
		strings.ToUpper(id) + "\u00a0":      "",
		"nonsense\n" + id:                   "",
		"":                                  "it has 0 other identifiers",
		other + "\n# " + id:                 "it has 1 other identifier",
		"\nwe are not " + id:                "line 2 is not one identifier alone",
		id + "a":                            "line 1 is not",
		"<!doctype html>\n" + id + "\n":     "a web page",
	} {
		file, err := parseDomainFile([]byte(saved))
		err = file.check(id, "", err).Err()
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v: expected %q", saved, err, want)
		}
	}
}

func TestDomainAtPrivateAddressIsRefusedByDefault(t *testing.T) {
	t.Parallel()
	id := registry.NewID("fr", registry.OpIDOf([32]byte{}))
	site := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, id) }))
	defer site.Close()
	config := site.Client().Transport.(*http.Transport).TLSClientConfig
	env := DomainOptions{NewGuardedTransport: fetch.NewTransport}

	if _, err := fetchDomainFile(t.Context(), env, id, site.URL, config); !strings.Contains(fmt.Sprint(err), "add --allow-private") {
		t.Errorf("without the flag: %v: expected advice to add --allow-private", err)
	}
	env.AllowPrivate = true
	if saved, err := fetchDomainFile(t.Context(), env, id, site.URL, config); err != nil || string(saved) != string(id) {
		t.Errorf("with the flag: %q, %v: expected %s", saved, err, id)
	}
}

// The contact is the first "contact:" line of a domain's file. The table maps a file's content to the expected contact. ID is a
// placeholder for the applicant's identifier.
func TestContactIsParsedFromDomainFile(t *testing.T) {
	id := registry.NewID("fr", registry.OpIDOf([32]byte{}))
	for saved, want := range map[string]string{
		"contact: a@b.example\nID":                     "a@b.example",
		"ID\r\n Contact:mailto:a@b.example # Anna\r\n": "a@b.example",
		"ID\ncontact: +33 1 23\ncontact: second":       "+33 1 23",
		// A contact is dropped if it has a control character or is too long, or if the file does not list the applicant.
		"ID\ncontact: a\x1b[2Jb":                   "",
		"ID\ncontact: " + strings.Repeat("a", 300): "",
		"contact: owner@b.example":                 "", // this file does not list the applicant
	} {
		file, err := parseDomainFile([]byte(strings.Replace(saved, "ID", string(id), 1)))
		if got := file.check(id, "", err).Contact; got != want {
			t.Errorf("%q: got %q, expected %q", saved, got, want)
		}
	}
}

func TestMalformedLineIsReportedIfContactIsMissing(t *testing.T) {
	id := registry.NewID("fr", registry.OpIDOf([32]byte{}))
	for saved, want := range map[string]string{
		"ID\nemail: a@b.example":             "line 2 of URL could not be read",
		"# ours\n\ncontact=a@b.example\nID":  "line 3 of URL could not be read",
		"ID\nnonsense\ncontact: a@b.example": "",
		"ID\n# a comment":                    "",
	} {
		file, err := parseDomainFile([]byte(strings.Replace(saved, "ID", string(id), 1)))
		got := file.check(id, "URL", err)
		if detail, _, _ := strings.Cut(got.ContactDetail, ":"); got.Err() != nil || detail != want {
			t.Errorf("%q: got %+v, want a confirmation with the detail %q", saved, got, want)
		}
	}
}

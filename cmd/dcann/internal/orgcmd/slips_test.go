package orgcmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

func TestTheFileOfADomainAsPeopleSaveIt(t *testing.T) {
	t.Parallel()
	const id = "did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da"
	const other = "did:dcann:xz:bciqhs6ysfyjd6fpuwjar7isdx2haihysed552silqwajyvowcbtm53a"
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(id + "\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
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
		err := checkListed(registry.ID(id), []byte(saved))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v: expected %q", saved, err, want)
		}
	}
}

func TestSlipsOfPendingAttestors(t *testing.T) {
	id := registry.NewID("xz", registry.OpIDOf([32]byte{}))
	for standing, want := range map[registry.OrgStatus]string{registry.OrgPending: "ask the operator", registry.OrgActive: "<nil>"} {
		if got := fmt.Sprint(stillPending(id, grant.Party{Standing: standing})); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", standing, got)
		}
	}
}

func TestSlipsInTheTimeOfATheft(t *testing.T) {
	for _, typed := range []string{"sign-1=yesterday", "sign-1=1969-01-01T00:00:00Z"} {
		if _, err := (&updateOptions{stolen: []string{typed}}).keyChange(); !strings.Contains(fmt.Sprint(err), "expected ID=TIME") {
			t.Errorf("%s: got %v", typed, err)
		}
	}
}

func TestADomainAtAPrivateAddress(t *testing.T) {
	t.Parallel()
	id := registry.NewID("fr", registry.OpIDOf([32]byte{}))
	site := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, id) }))
	defer site.Close()
	config := site.Client().Transport.(*http.Transport).TLSClientConfig
	opts := &accreditOptions{statusOptions: statusOptions{session: new(cli.Session)}}
	if _, err := fetchDomainFile(t.Context(), opts, id, site.URL, config); !strings.Contains(fmt.Sprint(err), "add --allow-private") {
		t.Errorf("without the flag: %v", err)
	}
	opts.private = true
	if saved, err := fetchDomainFile(t.Context(), opts, id, site.URL, config); err != nil || string(saved) != string(id) {
		t.Errorf("with the flag: %q, %v", saved, err)
	}
}

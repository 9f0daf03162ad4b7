package orgcmd

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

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

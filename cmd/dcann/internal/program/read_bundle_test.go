package program

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/proof"
)

func TestOversizedGrantFileIsRejectedBeforeFullRead(t *testing.T) {
	t.Parallel()
	for _, start := range []string{"eyJ", `{"grant": "eyJ`} {
		file := strings.NewReader(start + strings.Repeat("A", 4*proof.MaxBundle))
		_, err := readBundleOrGrant(file, "f")
		if err == nil || !strings.Contains(err.Error(), "f is too long for a grant") || file.Len() < proof.MaxBundle {
			t.Errorf("%s: got %v with %d bytes unread, want a refusal before the end", start, err, file.Len())
		}
	}
}

func TestMultiPageBundleIsReadInFull(t *testing.T) {
	t.Parallel()
	pages := strings.Repeat(`{"page":"`+strings.Repeat("A", proof.MaxBundle/2)+"\"}\n", 5)
	text, err := readBundleOrGrant(strings.NewReader("\ufeff"+strings.ReplaceAll(pages, "\n", "\r\n")), "f")
	if err != nil || string(text) != pages {
		t.Errorf("got %d bytes and %v, want all %d bytes", len(text), err, len(pages))
	}
}

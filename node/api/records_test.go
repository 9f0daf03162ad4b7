package api

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// Clients generated from openapi.yaml percent-encode the colons of an identifier in the path.
func TestPercentEncodedIdentifierIsDecoded(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _ := b.home.passport()
		encoded := wire.PathRecords + strings.ReplaceAll(string(alice.id), ":", "%3A")

		for server, a := range map[string]answer{"node": b.home.get(encoded), "resolver": b.askResolver(t, encoded)} {
			if a.StatusCode != http.StatusOK || !bytes.Contains(a.body, []byte(alice.id)) {
				t.Errorf("%s: got status %d and %s, want the record", server, a.StatusCode, a.body)
			}
		}
	})
}

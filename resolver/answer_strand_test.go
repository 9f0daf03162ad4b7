package resolver

import (
	"encoding/json/v2"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

// A cached answer stores a strand's URLs in the JSON field "endpoint", as a string or an array. An HTTP response uses "endpoints"
// instead, and clients read only that field.
func TestCachedStrandFormatIsStable(t *testing.T) {
	for member, want := range map[string][]string{`"endpoint":"a"`: {"a"}, `"endpoint":["a","b"]`: {"a", "b"}} {
		var a answer
		if err := json.Unmarshal([]byte(`{"strands":[{`+member+`}]}`), &a, storedJSON); err != nil {
			t.Fatal(err)
		}
		if got := a.Strands[0].Endpoint; !slices.Equal(got, want) {
			t.Errorf("%s is read as %q, want %q", member, got, want)
		}

		text, err := json.Marshal(&a, storedJSON)
		if err != nil || !strings.Contains(string(text), member) || strings.Contains(string(text), "endpoints") {
			t.Errorf("%s is stored as %s, %v, want only that member", member, text, err)
		}
	}

	var s wire.Strand
	if err := wire.Decode([]byte(`{"endpoints":["a"]}`), &s); err != nil || !slices.Equal(s.Endpoint, []string{"a"}) {
		t.Errorf("a response is read as %q, %v, want [a]", s.Endpoint, err)
	}
}

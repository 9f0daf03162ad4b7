package journal

import (
	"fmt"
	"strings"
	"testing"
)

// FuzzEntryRoundTrip checks that each journal entry which parses survives a round trip through its text.
func FuzzEntryRoundTrip(f *testing.F) {
	f.Add(fmt.Sprintf("\na %s ;\n\nb c d %s ;\r\ne", LineChecksum("a"), LineChecksum("b c d")))
	f.Add("undelete 7 a b c " + LineChecksum("undelete 7 a b c") + " ;")
	f.Fuzz(func(t *testing.T, text string) {
		_ = ReadEntries(strings.NewReader(text), func(a Entry) error {
			if again, err := ParseEntry(strings.Fields(a.String())); err != nil || again != a {
				t.Errorf("round trip: got %+v, %v; want %+v", again, err, a)
			}
			return nil
		})
	})
}

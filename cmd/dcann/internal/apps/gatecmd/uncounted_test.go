package gatecmd

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func TestUncountedStorageUsageIsNotShownAsZero(t *testing.T) {
	for _, c := range []struct {
		uncounted bool
		output    string
		want      []string
	}{
		{true, "csv", []string{",1,0,,,,2026-07,,5,0"}},
		{false, "csv", []string{",1,0,0,0,0,2026-07,0,5,0"}},
		{true, "json", []string{`"files": null`, `"bytes": null`, `"peakBytes": null`, `"sentBytes": 5`, `"places": 1`}},
		{false, "json", []string{`"files": 0`, `"peakBytes": 0`}},
		{true, "text", []string{"files: not counted"}},
	} {
		var out strings.Builder
		session := &program.Session{}
		session.Stdout = &out
		session.Output = c.output
		customer := gate.Customer{Uncounted: c.uncounted, Places: 1, Months: []gate.Usage{{Month: "2026-07", Sent: 5}}}
		if err := showCustomer(session, customer); err != nil {
			t.Fatal(err)
		}

		for _, want := range c.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("uncounted %v, as %s: got %s, want %s in it", c.uncounted, c.output, &out, want)
			}
		}
	}
}

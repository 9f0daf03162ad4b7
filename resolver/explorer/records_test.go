package explorer

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

func TestRecordPageShowsProgressOfPassportMove(t *testing.T) {
	tomorrow := wire.Time(registry.MillisOf(time.Now().Add(24 * time.Hour)))
	for name, test := range map[string]struct {
		status   registry.Status
		finalAt  wire.Time
		want     string
		undoable bool
	}{
		"begun by a weak key":        {registry.Active, tomorrow, ">active, and moving to XA<", true},
		"begun by the strongest key": {registry.Active, 0, ">active, and moving to XA<", false},
		"left, and not arrived":      {registry.Moved, 0, ">on its way to XA.", false},
	} {
		content := recordPage{Result: &resolver.Result{Kind: registry.Passport, Status: test.status, To: "xa", FinalAt: test.finalAt}}
		var shown strings.Builder
		if err := pages.ExecuteTemplate(&shown, "record.html", page{Content: content}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(shown.String(), test.want) || strings.Contains(shown.String(), "Not final") != test.undoable {
			t.Errorf("%s: want %q, and the line Not final: %t, in\n%s", name, test.want, test.undoable, &shown)
		}
	}
}

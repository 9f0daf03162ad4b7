package explorer

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

func TestPageTellsAMoveThatHasBegunFromOneThatHasEnded(t *testing.T) {
	for status, want := range map[registry.Status]string{registry.Active: ">active, and moving to XA<", registry.Moved: ">moved to XA<"} {
		content := recordPage{Result: &resolver.Result{Kind: registry.Passport, Status: status, To: "xa"}}
		var shown strings.Builder
		if err := pages.ExecuteTemplate(&shown, "record.html", page{Content: content}); err != nil || !strings.Contains(shown.String(), want) {
			t.Errorf("got the error %v, want %q in\n%s", err, want, &shown)
		}
	}
}

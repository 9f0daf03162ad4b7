package lookup

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/resolver/explorer"
)

func TestHomePageShowsOneHealthFailurePerLine(t *testing.T) {
	var page strings.Builder
	reasons := []string{"it waits for a majority", "this node is slow", "this node cannot reach n1, n2"}
	health := readiness.CheckList{readiness.Fail.NewCheckFromMessages("reads", reasons...)}.Report(readiness.ServerInfo{})
	if err := parseIndex(explorer.TemplateFuncs).Execute(&page, HomePage{Health: health}); err != nil {
		t.Fatal(err)
	}
	for _, line := range reasons {
		if !strings.Contains(page.String(), "<bdi>"+line+"</bdi></p>") {
			t.Errorf("no line %q in\n%s", line, &page)
		}
	}
}

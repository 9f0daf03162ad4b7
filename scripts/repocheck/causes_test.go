package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestEveryErrorCauseIsDocumented(t *testing.T) {
	t.Parallel()
	const page = "docs/reference/http.md"
	_, section, _ := strings.Cut(e2e.ReadFile(t, page), "\n## Causes\n")

	var listed []cause.Cause
	for _, row := range regexp.MustCompile("(?m)^\\| `.*? \\| ").FindAllString(section, -1)[1:] {
		for _, code := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(row, -1) {
			listed = append(listed, cause.Cause(code[1]))
		}
	}

	for _, code := range cause.All() {
		if !slices.Contains(listed, code) {
			t.Errorf("%s lacks the cause %s: add it to the row that says what a caller does", page, string(code))
		}
	}
	for _, code := range listed {
		if cause.FromRemoteCode(string(code)) == nil {
			t.Errorf("%s lists the cause %s, which package cause does not have", page, string(code))
		}
	}
}

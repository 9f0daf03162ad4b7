package accreditation_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
)

func expectMatch(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("want %s in\n%s", pattern, text)
	}
}

func expectNoText(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(page, text) {
			t.Errorf("want no %q in\n%s", text, page)
		}
	}
}

// expectRefusal checks that err contains want. err must not be a usage error or an outage, because those have other exit codes.
func expectRefusal(t *testing.T, err error, want string) {
	t.Helper()
	_, isUsage := errors.AsType[errtag.UsageError](err)
	isOutage := errors.Is(err, registry.Unavailable) || errors.Is(err, registry.Stale)
	if err == nil || isUsage || isOutage || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v (usage: %t, outage: %t), want a refusal with %q", err, isUsage, isOutage, want)
	}
}

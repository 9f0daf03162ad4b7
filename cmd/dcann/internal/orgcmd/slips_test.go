package orgcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

func TestSlipsOfPendingAttestors(t *testing.T) {
	id := registry.NewID("xz", registry.OpIDOf([32]byte{}))
	for standing, want := range map[registry.OrgStatus]string{registry.OrgPending: "ask the operator", registry.OrgActive: "<nil>"} {
		if got := fmt.Sprint(stillPending(id, grant.Party{Standing: standing})); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", standing, got)
		}
	}
}

func TestSlipsInTheTimeOfATheft(t *testing.T) {
	for _, typed := range []string{"sign-1=yesterday", "sign-1=1969-01-01T00:00:00Z"} {
		if _, err := (&updateOptions{stolen: []string{typed}}).keyChange(); !strings.Contains(fmt.Sprint(err), "expected ID=TIME") {
			t.Errorf("%s: got %v", typed, err)
		}
	}
}

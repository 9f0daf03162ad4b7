package settings

import (
	"path/filepath"
	"reflect"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// A server must start over the ready file that it left at a crash, whichever members that has.
func TestStartClearsAReadyFileWithAllMembers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ready")
	for _, ready := range []any{new(Readiness), new(program.Readiness)} {
		for _, member := range reflect.ValueOf(ready).Elem().Fields() {
			member.SetString(`unix:C:\a "b"`)
		}
		if err := Announce(ready, path); err != nil {
			t.Fatal(err)
		}
		if err := ClearReadyFile(path); err != nil {
			t.Errorf("%T: %v", ready, err)
		}
	}
}

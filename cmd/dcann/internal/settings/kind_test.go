package settings

import (
	"path/filepath"
	"reflect"
	"testing"

	"github.com/dcann/dcann/internal/server"
)

// A server must start over the ready file that it left at a crash, whichever members that has.
func TestStartClearsAReadyFileWithAllMembers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ready")
	var ready server.Addresses
	for _, member := range reflect.ValueOf(&ready).Elem().Fields() {
		member.SetString(`unix:C:\a "b"`)
	}
	if err := ready.Write(path); err != nil {
		t.Fatal(err)
	}
	if err := (&Settings{ReadyFile: path}).checkReadyFile(); err != nil {
		t.Error(err)
	}
}

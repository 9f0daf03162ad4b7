package settings

import (
	"path/filepath"
	"reflect"
	"testing"

	"github.com/dcann/dcann/internal/server"
)

// After a crash, a server must be able to overwrite its old ready file, whichever JSON members the file has.
func TestStaleReadyFileDoesNotBlockStartup(t *testing.T) {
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

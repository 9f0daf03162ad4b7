package pemfile

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A watched file is parsed again when it changes. If parsing fails, the WatchedFile keeps the last value and warns. The warning
// must reveal neither the file's name nor its content, so the test uses "secret" for both.
func TestWatchedFileKeepsLastGoodValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "secret")
		save := func(text string) {
			os.Remove(path)
			if text == "" {
				return
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		save("1")
		w, err := Watch(path, func() (int, error) {
			text, _ := os.ReadFile(path)
			return strconv.Atoi(string(text))
		})
		if err != nil {
			t.Fatal(err)
		}

		for _, step := range []struct {
			text    string
			value   int
			warning string
		}{
			{text: "2", value: 2},
			{text: "secret", value: 2, warning: "invalid"},
			{text: "secret", value: 2, warning: "invalid"},
			{text: "3", value: 3},
			{text: "", value: 3, warning: "no such file"}, // the file is removed
			{text: "3", value: 3},
		} {
			save(step.text)
			time.Sleep(checkEvery)

			warnings := strings.Join(w.Warnings("number"), "")
			if w.Value() != step.value || !strings.Contains(warnings, step.warning) {
				t.Errorf("file %q: got %d and the warning %q, want %d and %q", step.text, w.Value(), warnings, step.value, step.warning)
			}
			if strings.Contains(warnings, "secret") || step.warning == "" && warnings != "" {
				t.Errorf("file %q: got the warning %q, want %q, without the file's name or content", step.text, warnings, step.warning)
			}
		}
	})
}

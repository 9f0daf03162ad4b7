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

func TestWatchedKeepsTheLastGoodValue(t *testing.T) {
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
		}{{"2", 2, ""}, {"secret", 2, "invalid"}, {"secret", 2, "invalid"}, {"3", 3, ""}, {"", 3, "no such file"}, {"3", 3, ""}} {
			save(step.text)
			time.Sleep(checkEvery)

			said := strings.Join(w.Warnings("number"), "")
			if w.Value() != step.value || !strings.Contains(said, step.warning) {
				t.Errorf("%+v: got %d, %q", step, w.Value(), said)
			}
			if strings.Contains(said, "secret") || step.warning == "" && said != "" {
				t.Errorf("%+v: the warning is %q", step, said)
			}
		}
	})
}

package table

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func rowsOf(cells ...string) func() (Row, error) {
	line := 0
	return func() (Row, error) {
		line++
		if line > len(cells) {
			return Row{}, io.EOF
		}
		return Row{line, cells[line-1 : line]}, nil
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// interrupted leaves the result of the row "a" at path, and a part of the next.
func interrupted(t *testing.T) (path string) {
	path, next := filepath.Join(t.TempDir(), "out"), rowsOf("a", "b")
	o := must(Create(path, "task", time.Now(), next))
	if _, err := Create(path, "task", time.Now(), next); err == nil || !strings.Contains(err.Error(), "another dcann") {
		t.Errorf("a second run at once: %v", err)
	}
	fmt.Fprint(o, "A\n")
	if err := o.Save([]Row{must(next())}, map[string]int{"failed": 1}); err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(o, "half of B")
	if err := o.Close(false); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOutputResumesAfterInterruption(t *testing.T) {
	path, next := interrupted(t), rowsOf("a", "b")
	o := must(Create(path, "task", time.Now(), next))
	if row := must(next()); o.Rows != 1 || o.Counts["failed"] != 1 || row.Cell(0) != "b" {
		t.Errorf("goes on after %+v with %v", o.Progress, row)
	}
	fmt.Fprint(o, "B\n")
	err := o.Close(true)
	if text, files := must(os.ReadFile(path)), must(filepath.Glob(path+"*")); string(text) != "A\nB\n" || len(files) != 1 || err != nil {
		t.Errorf("%q in %v, %v", text, files, err)
	}
}

func TestOutputRefusesToResumeDifferentRun(t *testing.T) {
	for name, tt := range map[string]struct{ task, first, progress, want string }{
		"another list":    {"task", "x", "", "another list"},
		"other flags":     {"other", "a", "", "other flags"},
		"damaged":         {"task", "a", "{", "delete both"},
		"a newer release": {"task", "a", `{"v":2}`, "newer release"},
	} {
		path := interrupted(t)
		if tt.progress != "" && os.WriteFile(path+".resume", []byte(tt.progress), 0o600) != nil {
			t.Fatal("cannot write")
		}
		if _, err := Create(path, tt.task, time.Now(), rowsOf(tt.first)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v: expected %s", name, err, tt.want)
		}
		if err := os.Remove(path + ".partial"); err != nil {
			t.Fatal(err)
		}
		if o := must(Create(path, tt.task, time.Now(), rowsOf(tt.first))); o.Rows != 0 || o.Close(false) != nil {
			t.Errorf("%s: does not begin anew: %+v", name, o.Progress)
		}
	}
}

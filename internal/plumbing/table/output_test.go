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

// rowsOf returns an iterator over rows of one cell each.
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

// interrupted simulates a run over the rows "a" and "b" that stops halfway. The result "A" is saved and counted as failed,
// and the next result is half written. It returns the path of the output.
func interrupted(t *testing.T) (path string) {
	path = filepath.Join(t.TempDir(), "out")
	next := rowsOf("a", "b")
	o := must(Create(path, "task", time.Now(), next))
	if _, err := Create(path, "task", time.Now(), next); err == nil || !strings.Contains(err.Error(), "another dcann") {
		t.Errorf("concurrent Create: got %v, want an error about another dcann", err)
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

// A second run skips the saved row, keeps its counts, and discards the half-written result.
func TestOutputResumesAfterInterruption(t *testing.T) {
	path := interrupted(t)
	next := rowsOf("a", "b")
	o := must(Create(path, "task", time.Now(), next))
	if row := must(next()); o.Rows != 1 || o.Counts["failed"] != 1 || row.Cell(0) != "b" {
		t.Errorf("resumed with the progress %+v at the row %v, want 1 row done, 1 failed, and the row b", o.Progress, row)
	}

	fmt.Fprint(o, "B\n")
	if err := o.Close(true); err != nil {
		t.Errorf("Close: %v", err)
	}
	if got, want := string(must(os.ReadFile(path))), "A\nB\n"; got != want {
		t.Errorf("got the output %q, want %q", got, want)
	}
	if files := must(filepath.Glob(path + "*")); len(files) != 1 {
		t.Errorf("got the files %v, want only the output", files)
	}
}

// A run resumes only with the same task, the same rows and a readable progress file. Each case changes one of them: first is
// the first row, and progress replaces the content of that file.
func TestOutputRefusesToResumeDifferentRun(t *testing.T) {
	tests := map[string]struct{ task, first, progress, want string }{
		"another list":    {task: "task", first: "x", want: "another list"},
		"other flags":     {task: "other", first: "a", want: "other flags"},
		"damaged":         {task: "task", first: "a", progress: "{", want: "delete both"},
		"a newer release": {task: "task", first: "a", progress: `{"v":2}`, want: "newer release"},
	}
	for name, tt := range tests {
		path := interrupted(t)
		if tt.progress != "" {
			must(0, os.WriteFile(path+".resume", []byte(tt.progress), 0o600))
		}
		if _, err := Create(path, tt.task, time.Now(), rowsOf(tt.first)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %s", name, err, tt.want)
		}

		// Without the partial output, the run starts from the beginning.
		if err := os.Remove(path + ".partial"); err != nil {
			t.Fatal(err)
		}
		if o := must(Create(path, tt.task, time.Now(), rowsOf(tt.first))); o.Rows != 0 || o.Close(false) != nil {
			t.Errorf("%s: got the progress %+v, want 0 rows and a clean Close", name, o.Progress)
		}
	}
}

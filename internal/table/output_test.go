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

// The "interrupted" helper simulates a run over the rows "a" and "b" that stops halfway. The result "A" is saved and counted as
// failed, and the next result is half written. The helper returns the path of the output.
func interrupted(t *testing.T) (path string) {
	path = filepath.Join(t.TempDir(), "out")
	next := rowsOf("a", "b")
	o := must(CreateOutput(path, "task", time.Now(), next))
	if _, err := CreateOutput(path, "task", time.Now(), next); err == nil || !strings.Contains(err.Error(), "another dcann") {
		t.Errorf("concurrent Create: got %v, want an error about another dcann", err)
	}

	fmt.Fprint(o, "A\n")
	if err := o.SaveProgress([]Row{must(next())}, map[string]int{"failed": 1}, time.Now()); err != nil {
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
	o := must(CreateOutput(path, "task", time.Now(), next))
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

// A run resumes only with the same task, the same rows, recent results and a readable progress file. Each case violates one of
// these conditions. The "first" field is the first input row, and the "progress" field overwrites the progress file.
func TestMismatchedOrStaleProgressFileIsDiscarded(t *testing.T) {
	tests := map[string]struct {
		task, first, progress, want string
		later                       time.Duration
	}{
		"another list":     {task: "task", first: "x", want: "another list"},
		"other flags":      {task: "other", first: "a", want: "other flags"},
		"damaged":          {task: "task", first: "a", progress: "{", want: "damaged"},
		"the next night":   {task: "task", first: "a", later: 23 * time.Hour, want: "last 6 hours"},
		"a clock set back": {task: "task", first: "a", later: -23 * time.Hour, want: "last 6 hours"},
	}
	for name, tt := range tests {
		path := interrupted(t)
		if tt.progress != "" {
			must(0, os.WriteFile(path+".resume", []byte(tt.progress), 0o600))
		}
		now := time.Now().Add(tt.later)
		o := must(CreateOutput(path, tt.task, now, rowsOf(tt.first)))
		if !strings.Contains(o.Discarded, tt.want) || o.Rows != 0 || len(o.Counts) != 0 {
			t.Errorf("%s: got %q and %+v, want %q and no progress", name, o.Discarded, o.Progress, tt.want)
		}

		// The new run can itself be resumed.
		fmt.Fprint(o, "new\n")
		must(0, o.SaveProgress([]Row{{1, []string{tt.first}}}, nil, now))
		must(0, o.Close(false))
		o = must(CreateOutput(path, tt.task, now, rowsOf(tt.first)))
		must(0, o.Close(true))
		if got := string(must(os.ReadFile(path))); got != "new\n" {
			t.Errorf("%s: got the output %q, want only the new result", name, got)
		}
	}
}

// A run stays resumable for maxPause after its last result, however long ago it began. An attempt that adds no result does not
// extend this period.
func TestProgressFileDoesNotExpireWhileRowsAreAdded(t *testing.T) {
	path := interrupted(t)
	for _, run := range []struct {
		after    time.Duration
		wantRows int
		adds     []Row
	}{
		{after: 5 * time.Hour, wantRows: 1, adds: []Row{{2, []string{"b"}}}},
		{after: 10 * time.Hour, wantRows: 2},
		{after: 12 * time.Hour, wantRows: 0},
	} {
		now := time.Now().Add(run.after)
		o := must(CreateOutput(path, "task", now, rowsOf("a", "b")))
		if o.Rows != run.wantRows {
			t.Errorf("after %s: resumed after %d rows, want %d", run.after, o.Rows, run.wantRows)
		}
		must(0, o.SaveProgress(run.adds, nil, now))
		must(0, o.Close(false))
	}
}

func TestProgressFileFromNewerReleaseIsRejected(t *testing.T) {
	path := interrupted(t)
	must(0, os.WriteFile(path+".resume", []byte(`{"v":2}`), 0o600))
	if _, err := CreateOutput(path, "task", time.Now(), rowsOf("a")); err == nil || !strings.Contains(err.Error(), "newer release") {
		t.Errorf("got %v, want an error about a newer release", err)
	}
}

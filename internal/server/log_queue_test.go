package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
)

// logReader is a log's destination. Writes block until the "reads" channel is closed, and fail while the "gone" flag is set.
type logReader struct {
	reads chan struct{} // close it to unblock writes
	gone  bool
	text  bytes.Buffer
}

func (r *logReader) Write(p []byte) (int, error) {
	<-r.reads
	if r.gone {
		return 0, errors.New("broken pipe")
	}
	return r.text.Write(p)
}

func textHandler(w io.Writer) slog.Handler { return slog.NewTextHandler(w, nil) }

func TestLogQueueSizeIsDocumented(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	row := fmt.Sprintf("\n| queued server log lines | %d MiB | – |", maxQueuedLog>>20)
	if !strings.Contains(string(text), row) {
		t.Errorf("docs/reference/limits.md does not say %q", row)
	}
}

// While the reader is blocked, the queue accepts every line without waiting, and keeps the newest lines. The queue later logs how
// many lines it dropped.
func TestLogQueueDropsOldestLinesWhileReaderStalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &logReader{reads: make(chan struct{})}
		q := NewLogQueue(r)
		log := q.Logger(textHandler)

		const lines = 3000
		for i := range lines {
			log.Info("line", "number", i, "filling", strings.Repeat("x", 1000))
			synctest.Wait() // the first line is being written, so it has left the queue
		}

		dropped := q.DroppedLines()
		if dropped == 0 || dropped > lines/2+lines/4 {
			t.Errorf("%d of %d lines of 1 KB are lost: expected those that do not fit into %d bytes", dropped, lines, maxQueuedLog)
		}

		// The reader resumes. It gets the first line, a note of the loss, and then the newest lines in order.
		close(r.reads)
		q.Close()
		text := strings.Split(strings.TrimSpace(r.text.String()), "\n")
		if len(text) != lines-int(dropped)+1 {
			t.Fatalf("%d lines are written, %d of %d were lost: expected all others and one that says so", len(text), dropped, lines)
		}
		if !strings.Contains(text[0], "number=0 ") || !strings.Contains(text[1], fmt.Sprintf("lines=%d", dropped)) {
			t.Errorf("after the first line comes %q: expected that %d are missing", text[1], dropped)
		}

		for i, line := range text[2:] {
			if want := fmt.Sprintf("number=%d ", int(dropped)+1+i); !strings.Contains(line, want) {
				t.Fatalf("line %d is %.100q: expected %s", i, line, want)
			}
		}
	})
}

func TestDroppedLinesAreReportedWhenLogReaderRecovers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &logReader{reads: make(chan struct{}), gone: true}
		close(r.reads)
		q := NewLogQueue(r)
		log := q.Logger(func(w io.Writer) slog.Handler { return slog.NewJSONHandler(w, nil) })

		for range 3 {
			log.Info("unread")
		}

		synctest.Wait()
		if q.DroppedLines() != 3 {
			t.Errorf("%d lines are counted as lost: expected 3", q.DroppedLines())
		}

		r.gone = false
		log.Info("read")
		q.Close()
		missing, read, _ := strings.Cut(r.text.String(), "\n")
		if !strings.Contains(missing, `"lines":3}`) || !strings.Contains(read, `"msg":"read"`) || strings.Contains(read, "unread") {
			t.Errorf("the log says %q: expected a note of 3 lost lines, and then only the new line", r.text.String())
		}
	})
}

// A blocked reader must not keep the process from exiting. If Close blocked, synctest would report a deadlock.
func TestLogQueueFlushTimesOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &logReader{reads: make(chan struct{})}
		q := NewLogQueue(r)
		q.Logger(textHandler).Info("last words")
		q.Close()
		close(r.reads) // unblock the queue's goroutine; a real process would have exited by now
	})
}

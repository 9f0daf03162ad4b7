package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// logReader is a log's reader, which blocks, is gone, or reads.
type logReader struct {
	reads chan struct{} // closed once it reads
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

func TestTheTableOfBudgetsSaysHowMuchLogWaits(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../../docs/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	if row := fmt.Sprintf("\n| log lines that wait for the reader of the log | %d MiB | – |", maxQueuedLog>>20); !strings.Contains(string(text), row) {
		t.Errorf("docs/monitoring.md does not say %q", row)
	}
}

// While the reader blocks, the queue takes every line at once and keeps the newest. The log then says how
// many are missing.
func TestAStalledReaderLosesTheOldestLines(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &logReader{reads: make(chan struct{})}
		q := newLogQueue(r)
		log := q.logger(textHandler)
		const lines = 3000
		for i := range lines {
			log.Info("line", "number", i, "filling", strings.Repeat("x", 1000))
			synctest.Wait() // the first line is being written, so it has left the queue
		}
		dropped := q.Dropped()
		if dropped == 0 || dropped > lines/2+lines/4 {
			t.Errorf("%d of %d lines of 1 KB are lost: expected those that do not fit into %d bytes", dropped, lines, maxQueuedLog)
		}
		close(r.reads)
		q.end(time.Hour)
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

// Lines that cannot be written are counted. The log reports them when the reader is back.
func TestAReaderThatComesBackIsToldWhatIsMissing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &logReader{reads: make(chan struct{}), gone: true}
		close(r.reads)
		q := newLogQueue(r)
		log := q.logger(func(w io.Writer) slog.Handler { return slog.NewJSONHandler(w, nil) })
		for range 3 {
			log.Info("unread")
		}
		synctest.Wait()
		if q.Dropped() != 3 {
			t.Errorf("%d lines are counted as lost: expected 3", q.Dropped())
		}
		r.gone = false
		log.Info("read")
		q.end(time.Hour)
		missing, read, _ := strings.Cut(r.text.String(), "\n")
		if !strings.Contains(missing, `"lines":3}`) || !strings.Contains(read, `"msg":"read"`) || strings.Contains(read, "unread") {
			t.Errorf("the log says %q", r.text.String())
		}
	})
}

// A blocked reader does not keep the process from ending.
func TestTheLastWordsTakeALimitedTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &logReader{reads: make(chan struct{})}
		q := newLogQueue(r)
		q.logger(textHandler).Info("last words")
		q.end(lastWords)
		close(r.reads) // the process would have ended
	})
}

// A node opens, answers, writes and closes while nobody reads its log. Its metrics count the lost lines.
func TestANodeDoesNotWaitForTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	r := &logReader{reads: make(chan struct{})}
	defer close(r.reads)
	log := newLogQueue(r).logger(textHandler)
	config := node.Config{
		Data: filepath.Join(t.TempDir(), "d"), HTTP: "127.0.0.1:0", Admin: node.AdminOff, Dev: true, MinFree: 1 << 20,
	}
	n, err := node.Open(t.Context(), config, "test", log)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	<-n.Ready()
	for range 2 * maxQueuedLog >> 10 {
		log.Info("a line", "filling", strings.Repeat("x", 1<<10))
	}
	c, err := client.New(n.URL(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	key := testkit.Key()
	for range 4 {
		passport := wallet.Create("xz", &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}})
		if err := passport.Pad(key); err != nil {
			t.Fatal(err)
		}
		op, err := passport.Sign(key, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Submit(ctx, op.Bytes()); err != nil {
			t.Error(err)
		}
	}
	res, err := http.Get(n.URL() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	metrics, err := io.ReadAll(res.Body)
	if err != nil || !regexp.MustCompile(`(?m)^dcann_log_lines_dropped_total [1-9]`).Match(metrics) {
		t.Errorf("the metrics tell of no lost line: %v", err)
	}
	stop()
	if err := errors.Join(<-ended, n.Close()); err != nil {
		t.Error(err)
	}
}

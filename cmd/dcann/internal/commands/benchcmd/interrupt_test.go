package benchcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// A signal cancels a command's context. A command that ignored the cancellation would run for an hour, or until its request timed
// out.
func TestCommandsEndWhenInterrupted(t *testing.T) {
	t.Parallel()

	// DID, URL and IDS are placeholders for a provider, the fake node and a file of identifiers.
	const people = " --country xz --provider DID"

	var cases sync.WaitGroup // the cases mostly wait, so run them all concurrently
	for _, line := range []string{
		"fill -n 1000000000 --batch 1 --conns 1 --ids IDS" + people,
		"write --presign 1 --again --conns 1 --duration 1h" + people,
		"spread --node URL --presign 9 --conns 2 --rate 0.001 --duration 1h" + people,
		"gap --node URL --read URL --ids IDS --rate 0.001 --duration 1h" + people,
		"resolve --ids IDS --conns 2 --rate 0.001 --duration 1h",
		"batch --ids IDS --conns 1 --duration 1h",
		"first --id DID --patience 1h",
	} {
		for _, hangs := range []bool{false, true} {
			cases.Go(func() {
				if err := interruptAtFirstRequest(t, line, hangs); err != nil {
					t.Errorf("dcann bench %s, with a node that hangs: %v: %v", line, hangs, err)
				}
			})
		}
	}
	cases.Wait()
}

// interruptAtFirstRequest runs a bench command, and cancels its context at the first request. It returns an error if the command
// does not end.
func interruptAtFirstRequest(t *testing.T, line string, hangs bool) error {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		interrupt()
		if hangs {
			<-t.Context().Done()
		}
		fmt.Fprintln(w, `{"status":201}`)
	}))
	t.Cleanup(node.Close)

	ids := filepath.Join(t.TempDir(), "ids")
	if err := os.WriteFile(ids, []byte(testProvider+"\n"), 0o600); err != nil {
		return err
	}
	values := strings.NewReplacer("URL", node.URL, "IDS", ids, "DID", string(testProvider))
	var args []string
	for _, word := range strings.Fields(line) {
		args = append(args, values.Replace(word))
	}

	command := NewCommand(&program.Session{Registry: node.URL, Stdout: io.Discard, Stderr: io.Discard, Now: time.Now})
	command.SetArgs(args)
	command.SetOut(io.Discard)
	command.SetErr(io.Discard)
	ended := make(chan error, 1)
	go func() { ended <- command.ExecuteContext(ctx) }()

	select {
	case err := <-ended:
		if ctx.Err() == nil {
			return fmt.Errorf("it has ended before its first request: %v", err)
		}
		return nil
	case <-time.After(requestTimeout / 2):
		return fmt.Errorf("it still runs after %v: expected it to end", requestTimeout/2)
	}
}

func TestSignRequestsStopsWhenContextIsCancelled(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()

	requests, err := signRequests(ctx, &population{seed: "test", country: "xz", provider: testProvider}, host{}, 1, 0)
	if err == nil || requests[0] != nil {
		t.Errorf("got the request %q and the error %v: expected only an error", requests[0], err)
	}
}

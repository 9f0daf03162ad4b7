package clitest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The cluster is at version 1, and both nodes support version 2, so "cluster upgrade" must request version 2.
func TestClusterUpgradeSendsHighestCommonVersion(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		mux := http.NewServeMux()
		mux.HandleFunc("GET /cluster", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"node":"n1","leader":"n1","level":1,` +
				`"nodes":[{"name":"n1","leader":true,"maxLevel":2},{"name":"n2","maxLevel":2,"heardMillis":5}]}`))
		})
		sent := ""
		mux.HandleFunc("POST /level", func(w http.ResponseWriter, r *http.Request) {
			var body bytes.Buffer
			_, _ = body.ReadFrom(r.Body)
			sent = body.String()
			w.WriteHeader(http.StatusNoContent)
		})

		code, _, stderr := runAgainstAdmin(t, mux, "cluster", "upgrade")
		if code != program.ExitOK || sent != "2" || !strings.Contains(stderr, "the cluster version is 2, it was 1") {
			t.Fatalf("exit code %d, sent version %q, %s: expected success, and a rise from version 1 to 2", code, sent, stderr)
		}
	})
}

func TestClusterUpgradeFailsIfMemberRunsOlderRelease(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		for level, wantsRise := range map[string]bool{"1": true, "2": false} {
			mux := http.NewServeMux()
			mux.HandleFunc("GET /cluster", func(w http.ResponseWriter, _ *http.Request) {
				_, _ = w.Write([]byte(`{"node":"n1","leader":"n1","level":` + level + `,` +
					`"nodes":[{"name":"n1","leader":true,"maxLevel":3},{"name":"n2","maxLevel":2,"heardMillis":5}]}`))
			})
			raised := false
			mux.HandleFunc("POST /level", func(w http.ResponseWriter, _ *http.Request) {
				raised = true
				w.WriteHeader(http.StatusNoContent)
			})

			code, _, stderr := runAgainstAdmin(t, mux, "cluster", "upgrade")
			if code != program.ExitRefused || raised != wantsRise || !strings.Contains(stderr, "newer release on n2") {
				t.Errorf("at version %s: exit code %d, raised: %t, %s: expected a failure that names n2", level, code, raised, stderr)
			}
		}
	})
}

// TestMemberRemovalHonoursRetryFlag checks that --retry also works for operator commands. If the first attempt removed the member
// but its response was lost, the retry gets "not found", and the command still succeeds.
func TestMemberRemovalHonoursRetryFlag(t *testing.T) {
	t.Parallel()
	refuse := func(w http.ResponseWriter, kind registry.Kind) {
		p := wire.ProblemOf(registry.Errorf(kind, "told by the test"))
		body, err := wire.Encode(p)
		if err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Type", wire.TypeProblem)
		w.WriteHeader(p.Status)
		_, _ = w.Write(body)
	}
	for _, tt := range []struct {
		name   string
		args   []string
		second registry.Kind // the error kind of the second response; empty for success
		code   int
		calls  int
	}{
		{name: "retry succeeds", args: []string{"cluster", "remove", "--yes", "n3", "--retry", "1m"}, code: program.ExitOK, calls: 2},
		{
			name:   "first attempt took effect",
			args:   []string{"cluster", "remove", "--yes", "n3", "--retry", "1m"},
			second: registry.NotFound,
			code:   program.ExitOK,
			calls:  2,
		},
		{
			name:   "retry is refused",
			args:   []string{"cluster", "remove", "--yes", "n3", "--retry", "1m"},
			second: registry.Conflict,
			code:   program.ExitRefused,
			calls:  2,
		},
		{name: "without --retry", args: []string{"cluster", "remove", "--yes", "n3"}, code: program.ExitUnavailable, calls: 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				calls := 0
				code, _, stderr := runAgainstAdmin(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					calls++
					switch {
					case calls == 1:
						refuse(w, registry.Unavailable)
					case tt.second != "":
						refuse(w, tt.second)
					default:
						w.WriteHeader(http.StatusNoContent)
					}
				}), tt.args...)
				if code != tt.code || calls != tt.calls {
					t.Errorf("exit code %d after %d calls: expected %d after %d: %s", code, calls, tt.code, tt.calls, stderr)
				}
			})
		})
	}
}

func TestBackupLeavesNoFileIfResponseIsInvalid(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		sent, promised int // the body's real length, and its Content-Length
		code           int
	}{
		"connection breaks off": {100, 5000, program.ExitUnavailable},
		"not an archive":        {5000, 5000, program.ExitRefused},
		"nothing":               {0, 0, program.ExitRefused},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				dir := t.TempDir()
				handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					w.Header().Set("Content-Length", strconv.Itoa(test.promised))
					text := bytes.Repeat([]byte("x"), test.sent)

					// The body begins like an archive with a header of 4096 bytes.
					copy(text, "dcann archive 1\n\x00\x00\x10\x00")
					_, _ = w.Write(text)
					if test.sent < test.promised {
						panic(http.ErrAbortHandler)
					}
				})

				code, stdout, stderr := runAgainstAdmin(t, handler, "backup", "--to", filepath.Join(dir, "b"))
				if code != test.code || stdout != "" {
					t.Errorf("exit code %d: expected %d: %s%s", code, test.code, stdout, stderr)
				}

				left, err := os.ReadDir(dir)
				if err != nil || len(left) > 0 {
					t.Errorf("the directory has %v, %v: expected it to be empty", left, err)
				}
			})
		})
	}
}

// A killed backup leaves an unfinished file, which can be as large as the registry. The next backup must remove that file.
func TestBackupRemovesAbandonedPartialFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		dir := t.TempDir()
		file := func(name string) *os.File {
			f, err := os.Create(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = f.Close() })
			return f
		}

		killed := file("a" + backups.PartialFileInfix + "1")
		written := file("b" + backups.PartialFileInfix + "2")
		if err := os.Chtimes(killed.Name(), time.Time{}, time.Unix(1, 0)); err != nil {
			t.Fatal(err)
		}

		code, _, stderr := runAgainstAdmin(t, http.NotFoundHandler(), "backup", "--to", filepath.Join(dir, "c"))
		left, err := os.ReadDir(dir)
		if err != nil || len(left) != 1 || left[0].Name() != filepath.Base(written.Name()) {
			t.Errorf("exit code %d, it leaves %v, %v: expected only what is still written: %s", code, left, err, stderr)
		}
		if !strings.Contains(stderr, "removed "+killed.Name()) {
			t.Errorf("the backup printed %s: expected it to report the removal of %s", stderr, killed.Name())
		}
	})
}

// The HTTP response is complete, but the archive in it lacks its end.
func TestBackupRejectsTruncatedArchive(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		from := filepath.Join(t.TempDir(), "from")
		if err := os.Mkdir(from, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(from, "a"), bytes.Repeat([]byte("row"), 1000), 0o600); err != nil {
			t.Fatal(err)
		}
		src, err := archive.NewSourceDir(vfs.Default, from, archive.Header{Kind: "backup", Created: time.Now()})
		if err != nil {
			t.Fatal(err)
		}
		var whole bytes.Buffer
		if _, err := src.WriteTo(&whole); err != nil {
			t.Fatal(err)
		}

		// Each case is the number of bytes cut from the end, with the expected exit code. Only the complete archive may leave a
		// file.
		for cut, want := range map[int]int{0: program.ExitOK, 1: program.ExitRefused, 2000: program.ExitRefused} {
			dir := t.TempDir()
			text := whole.Bytes()[:whole.Len()-cut]
			handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(text) })
			code, _, stderr := runAgainstAdmin(t, handler, "backup", "--to", filepath.Join(dir, "b"))
			left, err := os.ReadDir(dir)
			if err != nil || code != want || (len(left) == 1) != (want == program.ExitOK) {
				t.Errorf("without %d bytes: exit code %d, %v, %v: expected exit code %d: %s", cut, code, left, err, want, stderr)
			}
		}
	})
}

func TestInterruptedBackupLeavesNoFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Length", "1000000")
			_, _ = w.Write([]byte("dcann archive 1\n"))
			_ = http.NewResponseController(w).Flush()
			interrupt()
			<-r.Context().Done()
		})
		server := newServer(handler)
		t.Cleanup(server.Close)

		dir := t.TempDir()
		var out bytes.Buffer
		args := []string{"backup", "--admin", strings.TrimPrefix(server.URL, "http://"), "--to", filepath.Join(dir, "b")}
		if code := run(ctx, args, strings.NewReader(""), &out, &out, nil); code != program.ExitUnavailable {
			t.Errorf("exit code %d: expected %d: %s", code, program.ExitUnavailable, &out)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("the directory has %v, %v: expected it to be empty", left, err)
		}
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// A signal must stop a restore even while the restore is blocked on reading a pipe.
func TestRestoreCanBeInterruptedAndRepeated(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "node.yaml")
	if err := os.WriteFile(file, []byte("data: d\nmin-free: 1MiB\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, interrupt := context.WithCancel(t.Context())
	silent := io.MultiReader(strings.NewReader("dcann archive 1\n"), readerFunc(func([]byte) (int, error) {
		interrupt()
		<-t.Context().Done() // blocks until the test ends
		return 0, io.EOF
	}))

	var out bytes.Buffer
	code := run(ctx, []string{"restore", "--config", file, "-"}, silent, &out, &out, nil)
	if code != program.ExitUnavailable || !strings.Contains(out.String(), "interrupted") {
		t.Errorf("exit code %d, expected %d: %s", code, program.ExitUnavailable, &out)
	}

	out.Reset()
	run(t.Context(), []string{"restore", "--config", file, "-"}, strings.NewReader("dcann archive 1\n"), &out, &out, nil)
	if !strings.Contains(out.String(), "damaged archive") {
		t.Errorf("the second restore printed %s: expected it to get as far as the damaged archive", &out)
	}

	left, err := filepath.Glob(filepath.Join(dir, "d", "*"))
	if err != nil || len(left) > 1 || len(left) == 1 && filepath.Base(left[0]) != "LOCK" {
		t.Errorf("the data directory has %v, %v: expected at most LOCK", left, err)
	}
}

func TestStatusCommandSuggestsAnotherNodeAfterTimeout(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		stopped := newServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
		defer stopped.Close()
		expectOutput(t, nil, "cluster status --admin "+stopped.Listener.Addr().String(), program.ExitUnavailable, "ask another node")
	})
}

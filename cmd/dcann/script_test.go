package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/long"
	"github.com/dcann/dcann/node/peer"
)

// TestMain makes the test binary act as dcann when a test or script starts it under that name.
func TestMain(m *testing.M) {
	syscall.Umask(0o022) // a node warns of a data directory that its group may write to
	// The tests mostly wait for nodes, so more of them run at once than there are processors, unless -parallel is given.
	_ = flag.Set("test.parallel", strconv.Itoa(3*runtime.GOMAXPROCS(0)))
	testscript.Main(m, map[string]func(){"dcann": main})
}

// patience is how long a script waits for a condition before it fails.
const patience = testkit.Patience

// TestScripts runs the whole binary through the scripts in testdata/script. The scripts can use these
// commands beside testscript's own:
//
//	ready FILE              wait for a node's ready file, and make this node the registry of later commands;
//	                        rename the file to FILE.seen, so that the next ready waits for the next start
//	capture VAR             set VAR to the output of the last command, without the newline
//	field VAR NAME          set VAR to a member of the JSON object that the last command printed
//	exit CODE PROGRAM …     run a program and expect its exit code
//	eventually PROGRAM …    run a program until it succeeds
//	get STATUS PATH [TYPE]  GET from the registry, expect an HTTP status; the answer is the output
//	shows PATH TEXT         repeat a GET until the answer holds TEXT, such as a write at another node
//	admin STATUS METHOD SOCKET PATH   like get, with any method, from an operator's socket
//	addresses VAR …         set each VAR to an address of this machine that nobody listens on
//	ports VAR …             set each VAR to a port of 127.0.0.1 that nobody listens on, for localhost:PORT
//	absent DIR TEXT         expect that no file under DIR holds TEXT
//	certificate DIR         write a certificate for 127.0.0.1 (cert.pem, key.pem) and its authority's (ca.pem)
func TestScripts(t *testing.T) {
	t.Parallel()
	runScripts(t, "testdata/script")
}

func TestLongScripts(t *testing.T) {
	long.Test(t)
	runScripts(t, "testdata/long")
}

func runScripts(t *testing.T, dir string) {
	testscript.Run(t, testscript.Params{
		Dir:      dir,
		Deadline: time.Now().Add(15 * patience), // a command that hangs fails, and shows where
		Setup: func(env *testscript.Env) error {
			env.Setenv("HOME", filepath.Join(env.WorkDir, "home"))
			env.Setenv("DCANN_PROOF_WAIT", "0") // each proof takes up to a second: proof.txtar has them
			env.Setenv("DCANN_HTTP", "127.0.0.1:0")
			env.Setenv("DCANN_MIN_FREE", "1048576")
			env.Setenv("DCANN_REGISTRY", "http://127.0.0.1:1") // nothing listens there: scripts name theirs
			return nil
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"ready":       scriptReady,
			"capture":     scriptCapture,
			"field":       scriptField,
			"exit":        scriptExit,
			"eventually":  scriptEventually,
			"get":         scriptGet,
			"shows":       scriptShows,
			"admin":       scriptAdmin,
			"absent":      scriptAbsent,
			"addresses":   scriptAddresses,
			"ports":       scriptPorts,
			"certificate": scriptCertificate,
		},
	})
}

func arguments(ts *testscript.TestScript, neg bool, ok bool, usage string) {
	if neg || !ok {
		ts.Fatalf("usage: %s", usage)
	}
}

func scriptReady(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 1, "ready FILE")
	var r cli.Readiness
	if err := waitReady(ts.MkAbs(args[0]), &r); err != nil {
		ts.Fatalf("%v", err)
	}
	ts.Check(os.Rename(ts.MkAbs(args[0]), ts.MkAbs(args[0])+".seen"))
	ts.Setenv("DCANN_REGISTRY", r.HTTP)
}

// waitReady waits for the ready file of a node, and decodes it into r.
func waitReady(path string, r *cli.Readiness) error {
	var text []byte
	err := testkit.Poll(context.Background(), patience, func() (err error) {
		text, err = os.ReadFile(path)
		return err
	})
	if err != nil {
		return err
	}
	return json.Unmarshal(text, r)
}

func scriptCapture(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 1, "capture VAR")
	text := strings.TrimSuffix(ts.ReadFile("stdout"), "\n")
	if text == "" || strings.Contains(text, "\n") {
		ts.Fatalf("expected one line of output, got %q", text)
	}
	ts.Setenv(args[0], text)
}

func scriptField(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 2, "field VAR NAME")
	var object map[string]any
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &object))
	text, ok := object[args[1]].(string)
	if !ok {
		ts.Fatalf("the answer has no text %q", args[1])
	}
	ts.Setenv(args[0], text)
}

func scriptExit(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) >= 2, "exit CODE PROGRAM …")
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	code := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		var exit *exec.ExitError
		if !errors.As(err, &exit) {
			ts.Fatalf("%v", err)
		}
		code = exit.ExitCode()
	}
	if code != want {
		ts.Fatalf("exit code %d: expected %d", code, want)
	}
}

func scriptEventually(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) >= 1, "eventually PROGRAM …")
	ts.Check(testkit.Poll(context.Background(), patience, func() error { return ts.Exec(args[0], args[1:]...) }))
}

func scriptGet(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 2 || len(args) == 3, "get STATUS PATH [TYPE]")
	req, err := http.NewRequest(http.MethodGet, ts.Getenv("DCANN_REGISTRY")+args[1], nil)
	ts.Check(err)
	if len(args) == 3 {
		req.Header.Set("Accept", args[2])
	}
	scriptAsk(ts, http.DefaultClient, req, args[0])
}

func scriptShows(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 2, "shows PATH TEXT")
	ts.Check(testkit.Poll(context.Background(), patience, func() error {
		res, err := http.Get(ts.Getenv("DCANN_REGISTRY") + args[0])
		ts.Check(err)
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		ts.Check(err)
		if !bytes.Contains(body, []byte(args[1])) {
			return fmt.Errorf("%s does not show %s: %s", args[0], args[1], body)
		}
		return nil
	}))
}

func scriptAdmin(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 4, "admin STATUS METHOD SOCKET PATH")
	req, err := http.NewRequest(args[1], "http://admin"+args[3], nil)
	ts.Check(err)
	scriptAsk(ts, adminClient(ts.MkAbs(args[2])), req, args[0])
}

func scriptAsk(ts *testscript.TestScript, c *http.Client, req *http.Request, want string) {
	res, err := c.Do(req)
	ts.Check(err)
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	ts.Check(err)
	if got := strconv.Itoa(res.StatusCode); got != want {
		ts.Fatalf("%s %s: status %s, expected %s: %s", req.Method, req.URL, got, want, body)
	}
	_, err = ts.Stdout().Write(body)
	ts.Check(err)
}

func scriptAbsent(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, false, len(args) == 2, "[!] absent DIR TEXT")
	var found []string
	err := filepath.WalkDir(ts.MkAbs(args[0]), func(path string, d os.DirEntry, err error) error {
		var content []byte
		if err == nil && d.Type().IsRegular() {
			content, err = os.ReadFile(path)
		}
		if bytes.Contains(content, []byte(args[1])) {
			found = append(found, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a running node has removed it
			return nil
		}
		return err
	})
	ts.Check(err)
	slices.Sort(found)
	if neg != (len(found) > 0) {
		ts.Fatalf("files that hold %q: %v", args[1], found)
	}
}

func scriptCertificate(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) == 1, "certificate DIR")
	authority, err := peer.NewAuthority("authority of a test", time.Now())
	ts.Check(err)
	ca, _, err := authority.PEM()
	ts.Check(err)
	cert, key, err := authority.Issue("localhost", []string{"127.0.0.1"}, time.Now(), time.Hour)
	ts.Check(err)
	dir := ts.MkAbs(args[0])
	ts.Check(os.Mkdir(dir, 0o755))
	for name, text := range map[string][]byte{"ca.pem": ca, "cert.pem": cert, "key.pem": key} {
		ts.Check(os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
}

func scriptAddresses(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) > 0, "addresses VAR …")
	for _, name := range args {
		address, err := testkit.ReserveAddress(testkit.Loopback())
		ts.Check(err)
		ts.Setenv(name, address)
	}
}

func scriptPorts(ts *testscript.TestScript, neg bool, args []string) {
	arguments(ts, neg, len(args) > 0, "ports VAR …")
	for _, name := range args {
		address, err := testkit.ReserveAddress("127.0.0.1")
		ts.Check(err)
		ts.Setenv(name, strings.TrimPrefix(address, "127.0.0.1:"))
	}
}

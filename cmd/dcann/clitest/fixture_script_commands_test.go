package clitest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peer"
)

var scriptEnv = map[string]string{
	"DCANN_PROOF_WAIT": "0", // proofs are tested in proof.txtar
	"DCANN_HTTP":       "127.0.0.1:0",
	"DCANN_MIN_FREE":   "1048576",
	"DCANN_REGISTRY":   "http://127.0.0.1:1", // a closed port; each script sets its own registry
}

// An executor runs a program for a script. The returned "show" function copies the program's output to the script's stdout and
// stderr.
type executor func(ts *testscript.TestScript, args []string) (code int, show func())

// scriptParams gives every script these commands:
//
//	ready FILE              wait for a node's ready file, and make this node the registry of later commands;
//	                        rename the file to FILE.seen, so that the next ready waits for the next start
//	capture VAR             set VAR to the output of the last command, without the newline
//	field VAR NAME          set VAR to a member of the JSON object that the last command printed
//	exit CODE PROGRAM …     run a program and expect its exit code
//	eventually PROGRAM …    run a program until it succeeds
//	get STATUS PATH [TYPE]  GET from the registry, expect an HTTP status, and print the body
//	shows PATH TEXT         repeat a GET until the response contains TEXT, for example after a write at another node
//	admin STATUS METHOD SOCKET PATH   like get, but with any method, on an admin socket
//	addresses VAR …         set each VAR to an address of this machine that nobody listens on
//	ports VAR …             set each VAR to a port of 127.0.0.1 that nobody listens on, for localhost:PORT
//	absent DIR TEXT         expect that no file under DIR contains TEXT
//	certificate DIR         write a certificate for 127.0.0.1 (cert.pem, key.pem) and its CA's certificate (ca.pem)
//	mode OCTAL FILE …       expect the permissions of files
//	count N PATTERN         expect that N files match
//	expand FILE …           replace the variables in files with their values
//	replace REGEXP TEXT FILE …   edit files
//	join FILE FROM …        concatenate the FROM files into FILE
//	copy DIR NEW            copy a directory
func scriptParams(file string, execute executor) testscript.Params {
	return testscript.Params{
		Files: []string{file},
		Setup: func(env *testscript.Env) error {
			env.Setenv("HOME", filepath.Join(env.WorkDir, "home"))
			for name, value := range scriptEnv {
				env.Setenv(name, value)
			}
			return nil
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"run": execute.run, "exit": execute.exit, "eventually": execute.eventually,
			"ready": scriptReady, "capture": scriptCapture, "field": scriptField,
			"get": scriptGet, "shows": scriptShows, "admin": scriptAdmin,
			"addresses": scriptAddresses, "ports": scriptPorts, "certificate": scriptCertificate,
			"absent": scriptAbsent, "mode": scriptMode, "count": scriptCount,
			"expand": scriptExpand, "replace": scriptReplace, "join": scriptJoin, "copy": scriptCopy,
		},
	}
}

// requireUsage fails the script with a usage message if the command is negated or ok is false.
func requireUsage(ts *testscript.TestScript, neg bool, ok bool, usage string) {
	if neg || !ok {
		ts.Fatalf("usage: %s", usage)
	}
}

func scriptReady(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 1, "ready FILE")
	var r server.Addresses
	ts.Check(testkit.PollUntilOK(context.Background(), waitTimeout, func() error { return readJSON(ts.MkAbs(args[0]), &r) }))
	ts.Check(os.Rename(ts.MkAbs(args[0]), ts.MkAbs(args[0])+".seen"))
	ts.Setenv("DCANN_REGISTRY", r.HTTP)
}

func scriptCapture(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 1, "capture VAR")
	text := strings.TrimSuffix(ts.ReadFile("stdout"), "\n")
	if text == "" || strings.Contains(text, "\n") {
		ts.Fatalf("expected one line of output, got %q", text)
	}
	ts.Setenv(args[0], text)
}

func scriptField(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 2, "field VAR NAME")
	var object map[string]any
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &object))
	text, ok := object[args[1]].(string)
	if !ok {
		ts.Fatalf("the answer has no text %q", args[1])
	}
	ts.Setenv(args[0], text)
}

func (execute executor) run(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, false, len(args) >= 1, "[!] run PROGRAM …")
	code, show := execute(ts, args)
	show()
	if neg == (code == 0) {
		ts.Fatalf("exit code %d: expected success: %t", code, !neg)
	}
}

func (execute executor) exit(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) >= 2, "exit CODE PROGRAM …")
	code, show := execute(ts, args[1:])
	show()
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("exit code %d: expected %s", code, args[0])
	}
}

func (execute executor) eventually(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) >= 1, "eventually PROGRAM …")
	var code int
	var show func()
	err := testkit.PollUntilOK(context.Background(), waitTimeout, testkit.ConditionAsErrorFunc("exit code 0", func() bool {
		if code, show = execute(ts, args); code != 0 {
			time.Sleep(200 * time.Millisecond) // poll less often, because running a command is expensive
		}
		return code == 0
	}))
	show()
	ts.Check(err)
}

func scriptGet(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 2 || len(args) == 3, "get STATUS PATH [TYPE]")
	req, err := http.NewRequest(http.MethodGet, ts.Getenv("DCANN_REGISTRY")+args[1], nil)
	ts.Check(err)
	if len(args) == 3 {
		req.Header.Set("Accept", args[2])
	}
	scriptAsk(ts, http.DefaultClient, req, args[0])
}

func scriptShows(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 2, "shows PATH TEXT")
	ts.Check(testkit.PollUntilOK(context.Background(), waitTimeout, func() error {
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
	requireUsage(ts, neg, len(args) == 4, "admin STATUS METHOD SOCKET PATH")
	req, err := http.NewRequest(args[1], "http://admin"+args[3], nil)
	ts.Check(err)
	scriptAsk(ts, adminClient(ts.MkAbs(args[2])), req, args[0])
}

// scriptAsk sends a request, checks that the response has the wanted status, and prints the body.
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
	requireUsage(ts, false, len(args) == 2, "[!] absent DIR TEXT")
	var found []string
	err := filepath.WalkDir(ts.MkAbs(args[0]), func(path string, d os.DirEntry, err error) error {
		var content []byte
		if err == nil && d.Type().IsRegular() {
			content, err = os.ReadFile(path)
		}
		if bytes.Contains(content, []byte(args[1])) {
			found = append(found, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a running node has removed the file meanwhile
			return nil
		}
		return err
	})
	ts.Check(err)
	slices.Sort(found)
	if neg != (len(found) > 0) {
		ts.Fatalf("files that hold %q: %v: expected some: %t", args[1], found, neg)
	}
}

func scriptCertificate(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 1, "certificate DIR")
	authority, err := peer.NewCertificateAuthority("authority of a test", time.Now())
	ts.Check(err)
	ca, _, err := authority.PEM()
	ts.Check(err)
	cert, key, err := authority.IssueCertificate("localhost", []string{"127.0.0.1"}, time.Now(), time.Hour)
	ts.Check(err)
	dir := ts.MkAbs(args[0])
	ts.Check(os.Mkdir(dir, 0o755))
	for name, text := range map[string][]byte{"ca.pem": ca, "cert.pem": cert, "key.pem": key} {
		ts.Check(os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
}

func scriptAddresses(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) > 0, "addresses VAR …")
	for _, name := range args {
		ts.Setenv(name, scriptAddress(ts, testkit.RandomLoopbackIP()))
	}
}

func scriptPorts(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) > 0, "ports VAR …")
	for _, name := range args {
		ts.Setenv(name, strings.TrimPrefix(scriptAddress(ts, "127.0.0.1"), "127.0.0.1:"))
	}
}

// adminClient returns a client for a node's admin socket.
func adminClient(socket string) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return outbound.Dial(new(net.Dialer), ctx, "unix", socket)
		},
	}}
}

func scriptAddress(ts *testscript.TestScript, host string) string {
	if isVirtual() {
		return host + ":" + strconv.Itoa(inMemory.port())
	}
	address, err := testkit.ReserveAddress(host)
	ts.Check(err)
	return address
}

// expandGlobs replaces each glob pattern in args with the matching paths. It keeps a pattern that matches nothing.
func expandGlobs(ts *testscript.TestScript, args []string) (all []string) {
	for _, arg := range args {
		files := []string{arg}
		if strings.Contains(arg, "*") {
			if found, _ := filepath.Glob(ts.MkAbs(arg)); found != nil {
				files = found
			}
		}
		all = append(all, files...)
	}
	return all
}

func scriptMode(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) >= 2, "mode OCTAL FILE …")
	for _, file := range args[1:] {
		info, err := os.Stat(ts.MkAbs(file))
		ts.Check(err)
		if fmt.Sprintf("%o", info.Mode().Perm()) != args[0] {
			ts.Fatalf("%s has the mode %o: expected %s", file, info.Mode().Perm(), args[0])
		}
	}
}

func scriptCount(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 2, "count N PATTERN")
	files, err := filepath.Glob(ts.MkAbs(args[1]))
	ts.Check(err)
	if strconv.Itoa(len(files)) != args[0] {
		ts.Fatalf("these files match: %q: expected %s files", files, args[0])
	}
}

func scriptExpand(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) >= 1, "expand FILE …")
	for _, file := range args {
		ts.Check(os.WriteFile(ts.MkAbs(file), []byte(os.Expand(ts.ReadFile(file), ts.Getenv)), 0o600))
	}
}

func scriptReplace(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) >= 3, "replace REGEXP TEXT FILE …")
	for _, file := range expandGlobs(ts, args[2:]) {
		edited := regexp.MustCompile("(?m)"+args[0]).ReplaceAllString(ts.ReadFile(file), args[1])
		ts.Check(os.WriteFile(ts.MkAbs(file), []byte(edited), 0o600))
	}
}

func scriptJoin(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) >= 2, "join FILE FROM …")
	text := ""
	for _, file := range expandGlobs(ts, args[1:]) {
		text += ts.ReadFile(file)
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(text), 0o600))
}

func scriptCopy(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 2, "copy DIR NEW")
	ts.Check(os.CopyFS(ts.MkAbs(args[1]), os.DirFS(ts.MkAbs(args[0]))))
}

// scriptsIn returns the absolute paths of the scripts in a directory, by name.
func scriptsIn(t *testing.T, dir string) map[string]string {
	dir, err := filepath.Abs(dir)
	files, _ := filepath.Glob(dir + "/*.txtar")
	if len(files) == 0 {
		t.Fatalf("no scripts in %s: %v", dir, err)
	}
	scripts := map[string]string{}
	for _, file := range files {
		scripts[strings.TrimSuffix(filepath.Base(file), ".txtar")] = file
	}
	return scripts
}

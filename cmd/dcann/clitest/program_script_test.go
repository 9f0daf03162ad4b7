package clitest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// TestScripts runs the scripts in testdata/script in virtual time, with dcann in this process. An argument with "*" is expanded
// as a glob, and a trailing "< FILE" redirects standard input. An empty variable is treated as unset. These commands replace
// testscript's "exec", "kill" and "wait":
//
//	[!] run dcann …      run a command; it must succeed, or fail if ! is given
//	start NAME dcann …   run a server in the background
//	halt NAME            stop the server and expect exit code 0; its log becomes stderr
//	later                advance virtual time by ten seconds, so that timestamped files get new names
func TestScripts(t *testing.T) {
	for name, file := range scriptsIn(t, "testdata/script") {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				s := &virtualScript{T: t, servers: map[string]backgroundCommand{}}
				params := scriptParams(file, s.execute)
				setup := params.Setup
				params.Setup = func(env *testscript.Env) error {
					t.Chdir(env.WorkDir)
					text, err := os.ReadFile(file)
					s.variables = regexp.MustCompile(`DCANN_\w+`).FindAllString(string(text), -1)
					return errors.Join(err, setup(env))
				}
				params.Cmds["start"] = s.start
				params.Cmds["halt"] = s.halt
				params.Cmds["later"] = func(*testscript.TestScript, bool, []string) { time.Sleep(10 * time.Second) }
				testscript.RunT(s, params)
			})
		})
	}
}

// virtualScript implements testscript.T for one script in a synctest bubble, where subtests are not allowed.
type virtualScript struct {
	*testing.T
	variables []string // the DCANN_ variables that the script mentions
	servers   map[string]backgroundCommand
}

func (s *virtualScript) Parallel()                          {}
func (s *virtualScript) Verbose() bool                      { return testing.Verbose() }
func (s *virtualScript) Run(_ string, f func(testscript.T)) { f(s) }

func (s *virtualScript) env(ts *testscript.TestScript) (env []string) {
	for _, name := range slices.Concat(s.variables, slices.Collect(maps.Keys(scriptEnv)), []string{"HOME"}) {
		if value := ts.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// execute is the executor that runs dcann in this process.
func (s *virtualScript) execute(ts *testscript.TestScript, args []string) (code int, show func()) {
	requireUsage(ts, false, args[0] == "dcann", "a script in virtual time runs only dcann")
	var stdin, stdout, stderr bytes.Buffer
	if i := slices.Index(args, "<"); i > 0 {
		stdin.WriteString(ts.ReadFile(args[i+1]))
		args = args[:i]
	}

	time.Sleep(10 * time.Millisecond) // advance virtual time, as a real command would
	ctx, cancel := context.WithTimeout(s.Context(), 2*waitTimeout)
	defer cancel()
	code = run(ctx, expandGlobs(ts, args)[1:], &stdin, &stdout, &stderr, s.env(ts))
	return code, func() {
		_, _ = stdout.WriteTo(ts.Stdout())
		_, _ = stderr.WriteTo(ts.Stderr())
	}
}

func (s *virtualScript) start(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) > 2 && args[1] == "dcann", "start NAME dcann …")
	server := startCommand(s.T, s.env(ts), args[2:]...)
	s.servers[args[0]] = server
	ts.Defer(func() { server.SignalAndWait(os.Interrupt) }) // stop the server before its directory is removed
	synctest.Wait()
}

func (s *virtualScript) halt(ts *testscript.TestScript, neg bool, args []string) {
	requireUsage(ts, neg, len(args) == 1 && s.servers[args[0]] != nil, "halt NAME")
	code := s.servers[args[0]].SignalAndWait(os.Interrupt)
	fmt.Fprint(ts.Stderr(), s.servers[args[0]].CapturedOutput())
	if code != program.ExitOK {
		ts.Fatalf("exit code %d: expected 0", code)
	}
}

//go:build e2e

package compat

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// stepTimeout is how long one step may take, including retries.
const stepTimeout = 2 * time.Minute

// removedFromOutput compares the JSON members and metrics that the scripts in testdata output. Each version runs the scripts from
// its own tree, so a script only has to work with its own version's command lines. Every step must succeed. A script has one step
// per line:
//
//	dcann ARGUMENTS           run a command with -o json
//	login ACCOUNT ARGUMENTS   the same, and log in at the URL that it prints
//	sh COMMAND                run a shell command, and ignore its output
//	start ARGUMENTS           start dcann, and leave it running until the script ends
//	files ADDRESS             serve the directory over HTTP until the script ends
//	GET URL [WORD...]         expect status 200, and these words in the response
//	POST URL TYPE BODY        expect status 200
//	eventually STEP           retry a step until it succeeds
//	NAME=MEMBER STEP          save a member of the step's output as $NAME
//
// For any x, $ADDR_x is a free local address, and $PORT_x is its port. Commands use the registry at $ADDR_REGISTRY.
func removedFromOutput(t *testing.T, before, after version) []item {
	var was, is surface
	var running sync.WaitGroup // run the scripts concurrently, because they mostly wait for proofs
	running.Go(func() { was = runScripts(t, before) })
	running.Go(func() { is = runScripts(t, after) })
	running.Wait()

	if t.Failed() { // a failed script's output is incomplete
		t.FailNow()
	}
	return removed(was, is)
}

// runScripts runs all scripts of a version concurrently, and returns the items found in their output.
func runScripts(t *testing.T, v version) surface {
	scripts, _ := fs.Glob(os.DirFS(v.tree), "*/e2e/compat/testdata/*.txt")
	if len(scripts) == 0 {
		t.Errorf("%s has no scripts", v.name)
	}

	seen := make([]surface, len(scripts))
	var running sync.WaitGroup
	for i, script := range scripts {
		seen[i] = surface{}
		running.Go(func() {
			t.Run(v.name+"/"+filepath.Base(script), func(t *testing.T) {
				u := &scriptRunner{t: t, program: v.program, dir: testkit.SocketDir(t), variables: map[string]string{}, seen: seen[i]}
				u.run(v.read(t, script))
			})
		})
	}
	running.Wait()

	all := surface{}
	for _, s := range seen {
		maps.Copy(all, s)
	}
	return all
}

// scriptRunner runs one script against one dcann binary.
type scriptRunner struct {
	t            *testing.T
	program, dir string
	variables    map[string]string
	seen         surface
}

var (
	stepLine    = regexp.MustCompile(`^(?:([A-Z]+)=(\w+) )?(eventually )?(\S+) (.*)$`)
	ignoredLine = regexp.MustCompile(`^($|#)`)
)

func (u *scriptRunner) run(script string) {
	for i, line := range strings.Split(script, "\n") {
		if ignoredLine.MatchString(line) {
			continue
		}

		m := stepLine.FindStringSubmatch(line)
		if m == nil {
			u.t.Fatalf("line %d is no step", i+1)
		}

		variable, member := m[1], m[2]
		eventually := m[3] != ""
		verb, rest := m[4], m[5]

		ctx, cancel := context.WithTimeout(u.t.Context(), stepTimeout)
		shown, err := u.step(ctx, verb, rest)
		if err != nil && eventually {
			err = testkit.PollUntilOK(ctx, stepTimeout/2, func() (err error) {
				shown, err = u.step(ctx, verb, rest)
				return err
			})
		}
		cancel()
		if err != nil {
			u.t.Fatalf("line %d: %s\n%v", i+1, line, err)
		}

		if variable != "" {
			members, _ := shown.(object)
			u.variables[variable], _ = members[member].(string)
			if u.variables[variable] == "" {
				u.t.Fatalf("line %d: %s\nthe output has no text %q: %v", i+1, line, member, shown)
			}
		}
	}
}

var (
	commandName = regexp.MustCompile(`^[a-z-]+( [a-z][a-z-]*\b(?: |$))?`)
	routeName   = regexp.MustCompile(`^http://[^/]+([^? ]*)`)
	variableUse = regexp.MustCompile(`\$\w+`)
)

// The method step runs one line of a script, and returns the first JSON value of its output.
func (u *scriptRunner) step(ctx context.Context, verb, rest string) (any, error) {
	args := strings.Fields(os.Expand(rest, u.variable))
	switch verb {
	case "dcann":
		text, err := proc.ExecOutput(ctx, u.command(u.program, append(args, "-o", "json")...))
		if err != nil {
			return nil, err
		}
		return u.seen.addJSON("dcann "+strings.TrimSpace(commandName.FindString(rest)), text), nil
	case "login":
		text, err := u.withLogin(ctx, args[0], args[1:])
		return u.seen.addJSON("dcann "+strings.Join(args[1:3], " "), text), err
	case "sh":
		_, err := proc.ExecOutput(ctx, u.command("sh", "-ec", os.Expand(rest, u.variable)))
		return nil, err
	case "start":
		proc.Start(u.t, u.command(u.program, args...))
		return nil, nil
	case "files":
		l, err := net.Listen("tcp", args[0])
		if err == nil {
			go http.Serve(l, http.FileServer(http.Dir(u.dir)))
			u.t.Cleanup(func() { l.Close() })
		}
		return nil, err
	case http.MethodGet, http.MethodPost:
		text, err := request(ctx, verb, args)
		for _, word := range args[1:] {
			if verb == http.MethodGet && err == nil && !strings.Contains(text, word) {
				err = fmt.Errorf("the answer lacks %s", word)
			}
		}
		u.seen.addMetrics(text)
		route := variableUse.ReplaceAllString(routeName.FindStringSubmatch(rest)[1], "{did}")
		return u.seen.addJSON(verb+" "+route, text), err
	}
	return nil, fmt.Errorf("%q is no step", verb)
}

// variable returns the value of $name. An address is allocated on first use.
func (u *scriptRunner) variable(name string) string {
	if of, ok := strings.CutPrefix(name, "PORT_"); ok {
		return strings.TrimPrefix(u.variable("ADDR_"+of), "127.0.0.1:")
	}
	if u.variables[name] == "" && strings.HasPrefix(name, "ADDR_") {
		u.variables[name] = testkit.FreeAddressOn(u.t, "127.0.0.1")
	}
	if u.variables[name] == "" {
		u.t.Fatalf("$%s is not set", name)
	}
	return u.variables[name]
}

// command returns a command that is isolated from the user's own wallet and settings.
func (u *scriptRunner) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = u.dir
	cmd.Env = []string{
		"PATH=" + filepath.Dir(u.program) + string(filepath.ListSeparator) + os.Getenv("PATH"), "HOME=" + u.dir,
		"DCANN_REGISTRY=http://" + u.variable("ADDR_REGISTRY"), "DCANN_MIN_FREE=1048576",
		"DCANN_RETRY=1m", "DCANN_PROOF_WAIT=1m", "DCANN_NO_NOTICES=true",
	}
	return cmd
}

// The function request sends an HTTP request, and returns the response body. It fails unless the status is 200. The first element
// of args is the URL. For POST, the content type and the body follow.
func request(ctx context.Context, method string, args []string) (string, error) {
	args = append(args, "", "")
	r, err := http.NewRequestWithContext(ctx, method, args[0], strings.NewReader(args[2]))
	if err != nil {
		return "", err
	}
	if method == http.MethodPost {
		r.Header.Set("Content-Type", args[1])
	}

	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d: %s", answer.StatusCode, body)
	}
	return string(body), err
}

package sitetest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// A Process is a server that runs at a Site. It can be restarted after it exits, and is killed when the test ends.
type Process struct {
	*proc.Process // the latest run; nil until the server is first started

	Name string
	Args []string // arguments for the next run

	site *Site
}

// NewServer returns a Process without starting it. Unlike StartServer, it may be called by several goroutines at once.
func (s *Site) NewServer(name, commandFormat string, args ...any) *Process {
	return &Process{Name: name, Args: strings.Fields(fmt.Sprintf(commandFormat, args...)), site: s}
}

// StartServer starts a server, and stores it in s.Running under name.
func (s *Site) StartServer(name, commandFormat string, args ...any) {
	s.T.Helper()
	p := s.NewServer(name, commandFormat, args...)
	p.Start()
	s.Running[name] = p
}

// StopServer sends a signal to a server and waits for it to exit. It returns the command line for restarting the server.
func (s *Site) StopServer(name string, signal syscall.Signal) (commandLine string) {
	s.T.Helper()
	p := s.Running[name]
	delete(s.Running, name)
	if code := p.SignalAndWait(signal); signal == syscall.SIGTERM && code != 0 {
		s.T.Fatalf("%s ended with exit code %d, want 0", name, code)
	}
	return strings.Join(p.Args, " ")
}

// Start runs the server, and does not wait for it.
func (p *Process) Start() {
	p.site.T.Helper()
	p.start(p.Args)
}

func (p *Process) start(args []string) {
	s := p.site
	s.T.Helper()
	cmd := s.CommandForProgram(s.Program, args...)
	if !s.keepsLogs {
		p.Process = proc.Start(s.T, cmd)
		return
	}

	run, err := proc.LaunchWithLog(cmd, s.LogFile(p.Name))
	s.Must(err)
	s.T.Cleanup(run.Close)
	p.Process = run
}

// StartAndAwaitReady starts the server, and returns its URL as soon as the server has written its ready file. Benchmarks use this
// method to time a restart, so it polls at a short, fixed interval. There is no timeout, since a large store may take long to
// open.
func (p *Process) StartAndAwaitReady() (url string) {
	s := p.site
	s.T.Helper()
	file := s.Path(p.Name + ".ready")
	s.Must(os.RemoveAll(file))
	p.start(slices.Concat(p.Args, []string{"--ready-file", file}))

	for {
		var ready struct{ HTTP string }
		if text, err := os.ReadFile(file); err == nil && json.Unmarshal(text, &ready) == nil {
			return ready.HTTP
		}

		select {
		case <-p.Done():
			s.T.Fatal(p.Describe())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// Shutdown stops the server with SIGTERM, as systemctl does, and fails the test unless it exits with 0.
func (p *Process) Shutdown() {
	p.site.T.Helper()
	defer p.Close()
	if code := p.SignalAndWait(syscall.SIGTERM); code != 0 {
		p.site.T.Fatalf("%s ended with exit code %d after SIGTERM, want 0", p.Name, code)
	}
}

// Kill ends the server with SIGKILL if it runs, and waits until it has ended.
func (p *Process) Kill() {
	if p.Process != nil {
		p.Close()
	}
}

// EnableLogFiles sends each server's output, from all its runs, to its LogFile instead of Process.CapturedOutput. It also keeps
// the site's directory if the test fails. Use it for long tests. Call it before WithEnv and WithCommandPrefix, which copy the
// site.
func (s *Site) EnableLogFiles() { s.keepsLogs = true }

// LogFile returns the path of the file to which the named server logs after a call to EnableLogFiles.
func (s *Site) LogFile(serverName string) string { return s.Path(serverName + ".log") }

// lastLines returns the last three lines of each log file. They go into the test's output, because the log files are lost when CI
// deletes its machine.
func (s *Site) lastLines() string {
	var text strings.Builder
	files, _ := filepath.Glob(s.LogFile("*"))
	for _, file := range files {
		log, _ := os.ReadFile(file)
		lines := slices.Collect(strings.Lines(string(log)))
		for _, line := range lines[max(0, len(lines)-3):] {
			text.WriteString(filepath.Base(file) + ": " + line)
		}
	}
	return text.String()
}

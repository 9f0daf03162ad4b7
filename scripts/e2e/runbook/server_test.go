//go:build e2e && linux

package runbook

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// A server simulates a machine with the dcann package installed. It acts as systemd for its node.
type server struct {
	workspace *workspace
	name      string
	// dir holds the subdirectories etc, lib and backups. They stand for the server's /etc/dcann, /var/lib and /var/backups.
	dir      string
	notified chan struct{} // signalled when the node tells systemd that it is ready

	mu      sync.Mutex
	node    *proc.Process   // the latest process; nil before the first start
	started []*proc.Process // every process started so far
}

// The method boot adds servers that have neither settings nor data.
func (d *workspace) boot(names ...string) {
	d.t.Helper()
	for _, name := range names {
		s := &server{workspace: d, name: name, dir: filepath.Join(d.dir, "servers", name), notified: make(chan struct{}, 1)}
		d.servers[name] = s
		d.installPrograms(filepath.Join(s.dir, "bin"), "systemctl", "apt-get")

		proxy := proc.Start(d.t, d.command("env", "--chdir", s.dir, "unshare", "--mount", "--net", "boot", strconv.Itoa(d.nodeUID)))
		d.must(proxy.AwaitCondition(d.t.Context(), func() error {
			_, err := os.Stat(filepath.Join(s.dir, "pid"))
			return err
		}))

		d.connect(name, proxy.Pid())
		s.serveSystemctl()
		s.receiveNotifications()
		d.t.Cleanup(s.close)
	}
}

func (s *server) close() {
	node := s.process()
	if node == nil {
		return
	}
	if t := s.workspace.t; t.Failed() {
		t.Log(node.Describe())
	}
	node.Close()
}

func (s *server) process() *proc.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.node
}

func (s *server) processes() []*proc.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.started)
}

func (s *server) running() bool {
	node := s.process()
	if node == nil {
		return false
	}

	select {
	case <-node.Done():
		return false
	default:
		return true
	}
}

// serveSystemctl serves the requests of the fake systemctl, testdata/systemctl.sh.
func (s *server) serveSystemctl() {
	listener, err := net.Listen("unix", filepath.Join(s.dir, "systemd.sock"))
	s.workspace.must(err)

	api := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.control(r.Context(), r.URL.Path[1:], r.FormValue("block") == "true"); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})}

	var serving sync.WaitGroup
	serving.Go(func() { _ = api.Serve(listener) })
	s.workspace.t.Cleanup(func() {
		_ = api.Close()
		serving.Wait()
	})
}

func (s *server) notifySocket() string { return filepath.Join(s.dir, "notify.sock") }

func (s *server) receiveNotifications() {
	socket, err := net.ListenPacket("unixgram", s.notifySocket())
	s.workspace.must(err)
	s.workspace.must(os.Chmod(s.notifySocket(), 0o666))

	var reading sync.WaitGroup
	reading.Go(func() {
		message := make([]byte, 4096)
		for {
			n, _, err := socket.ReadFrom(message)
			if err != nil {
				return
			}
			if strings.Contains(string(message[:n]), "READY=1") && len(s.notified) == 0 {
				s.notified <- struct{}{}
			}
		}
	})
	s.workspace.t.Cleanup(func() {
		socket.Close()
		reading.Wait()
	})
}

func (s *server) control(ctx context.Context, verb string, block bool) error {
	switch verb {
	case "start":
		return s.start(ctx, block)
	case "stop":
		return s.stop()
	case "restart":
		if err := s.stop(); err != nil {
			return err
		}
		return s.start(ctx, block)
	}
	return fmt.Errorf("the test cannot %s a node", verb)
}

// start runs the node as its systemd unit would, unless the node is already running. If the "block" argument is true, start waits
// until the node is ready.
func (s *server) start(ctx context.Context, block bool) error {
	if s.running() {
		return nil
	}
	if len(s.notified) > 0 {
		<-s.notified // discard the previous process's notification
	}

	cmd := s.workspace.command("ssh", "root@"+s.name+domain,
		"cd / && exec setpriv --reuid dcann --regid dcann --clear-groups dcann serve"+config)
	cmd.Env = append(cmd.Env, "STATE_DIRECTORY=/var/lib/dcann-founded", "NOTIFY_SOCKET="+s.notifySocket())
	// Raise the per-address limit, because all writes come from the proxy's address.
	cmd.Env = append(cmd.Env, "DCANN_CREATIONS_PER_HOUR=1000000")
	node, err := proc.Launch(cmd)
	if err != nil {
		return err
	}

	s.mu.Lock()
	s.node = node
	s.started = append(s.started, node)
	s.mu.Unlock()
	if !block {
		return nil
	}

	select {
	case <-s.notified:
		return nil
	case <-node.Done():
		return errors.New(node.Describe())
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stop sends SIGTERM to a running node, and expects exit code 0.
func (s *server) stop() error {
	if !s.running() {
		return nil
	}

	node := s.process()
	defer node.Close()
	if node.SignalAndWait(syscall.SIGTERM) != 0 {
		return errors.New(node.Describe())
	}
	return nil
}

// start starts nodes, and does not wait for them.
func (d *workspace) start(names ...string) {
	d.t.Helper()
	for _, name := range names {
		d.must(d.servers[name].start(d.t.Context(), false))
	}
}

func (d *workspace) stop(names ...string) {
	d.t.Helper()
	for _, name := range names {
		d.must(d.servers[name].stop())
	}
}

// kill stops nodes with SIGKILL.
func (d *workspace) kill(names ...string) {
	for _, name := range names {
		d.servers[name].process().Close()
	}
}

// loseDisk kills nodes, and deletes their data.
func (d *workspace) loseDisk(names ...string) {
	d.t.Helper()
	d.kill(names...)
	for _, name := range names {
		d.mustRun(on(name, "find /var/lib/dcann -mindepth 1 -delete"))
	}
}

// log returns what a node has logged since its last start.
func (d *workspace) log(name string) string { return d.servers[name].process().CapturedOutput() }

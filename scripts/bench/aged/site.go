package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
)

const country = "xz"

// site is a registry of one node with a provider, and a resolver.
type site struct {
	program, dir string

	node, resolver string // URLs
	servers        []*proc.Process
	provider       registry.ID
}

func (s *site) start(ctx context.Context) error {
	var addresses [3]string
	for i := range addresses {
		var err error
		if addresses[i], err = testkit.ReserveAddress("127.0.0.1"); err != nil {
			return err
		}
	}
	s.node = "http://" + addresses[0]
	s.resolver = "http://" + addresses[1]

	// The quotas are raised, so that the changes of years can be made at once.
	_, err := s.output(ctx, fmt.Sprintf("cluster init --dir cluster --country %s --node n1=%s,%s --per-hour 1000 --per-day 1000 "+
		"--set min-free=32MiB", country, addresses[2], addresses[0]))
	if err != nil {
		return err
	}
	if err := s.serve(ctx, s.node, "serve --config cluster/n1/node.yaml --admin off"); err != nil {
		return err
	}
	if err := s.serve(ctx, s.resolver, "resolver --data resolver --min-free 32MiB --listen "+addresses[1]+
		" --trust cluster/trust.txt --registry "+s.node); err != nil {
		return err
	}
	return s.addProvider(ctx)
}

func (s *site) addProvider(ctx context.Context) error {
	for _, file := range []string{"provider.pem", "sign.pem"} {
		if _, err := s.output(ctx, "key new --out "+file); err != nil {
			return err
		}
	}

	id, err := s.output(ctx, "org create --rotation provider.pem --sign-key sign=sign.pem --name Vault --role provider "+
		"--endpoint https://vault.example/")
	if err != nil {
		return err
	}
	s.provider = registry.ID(id)
	_, err = s.output(ctx, "org status --accreditation-key cluster/accreditation.pem --status active "+id)
	return err
}

// command returns a command whose arguments have no spaces.
func (s *site) command(line string) *exec.Cmd {
	cmd := exec.Command(s.program, strings.Fields(line)...)
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "DCANN_RETRY=1m", "DCANN_REGISTRY=" + s.node, "DCANN_TRUST=cluster/trust.txt"}
	return cmd
}

func (s *site) output(ctx context.Context, line string) (string, error) {
	out, err := proc.Check(ctx, s.command(line))
	return strings.TrimSpace(out), err
}

// serve starts a server, and waits until it is ready.
func (s *site) serve(ctx context.Context, url, line string) error {
	cmd := s.command(line)
	cmd.Env = []string{"HOME=" + s.dir}
	server, err := proc.Launch(cmd)
	if err != nil {
		return err
	}
	s.servers = append(s.servers, server)
	return server.Await(ctx, func() error { return send(ctx, http.DefaultClient, http.MethodGet, url+"/readyz", "") })
}

// serversTime returns the CPU time of both servers so far. It is in nanoseconds, whereas /proc/PID/stat counts ticks of 10 ms.
func (s *site) serversTime() (total time.Duration, err error) {
	for _, server := range s.servers {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", server.Pid())) // the pattern is valid
		if len(threads) == 0 {
			return 0, fmt.Errorf("/proc has no CPU time of this server: %s", server.Report())
		}

		for _, thread := range threads {
			text, err := os.ReadFile(thread)
			if err != nil {
				return 0, err
			}
			var used time.Duration
			if _, err := fmt.Sscan(string(text), &used); err != nil {
				return 0, err
			}
			total += used
		}
	}
	return total, nil
}

func (s *site) close() {
	for _, server := range s.servers {
		server.Close()
	}
}

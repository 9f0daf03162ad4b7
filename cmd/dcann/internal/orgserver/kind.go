// Package orgserver is the process around a server that signs for an organisation, such as an attestor or a coalition:
// its settings, key, resolver, listeners, health, metrics, limits and systemd unit. A Role adds what is its own.
// Start reading at kind.go.
package orgserver

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// Kind is a kind of server.
type Kind struct {
	Name string // of the command, of the flag with the organisation's identifier, and in the names of metrics
	HTTP string // the default of --http
	New  func() Role
}

// Role has the settings of one kind of server. Its methods are called in their order.
type Role interface {
	// Add adds its flags.
	Add(*pflag.FlagSet)
	// Check checks its settings, and reads the files that they name. It writes nothing, and asks nobody.
	Check(*cli.Session) error
	// Open opens its data, once the organisation's record is proved to list the key.
	Open(context.Context, *Env) (*Parts, error)
}

// Env is what a Role gets.
type Env struct {
	Session    *cli.Session
	Signer     grant.Signer
	Registries *process.Registries
	Resolver   *resolver.Resolver // it keeps passports in memory only
	Data       string             // the locked directory
	Log        *slog.Logger
	Metrics    prometheus.Registerer
	Clients    *limit.Clients
}

// Parts are an open Role. All but Public may be nil.
type Parts struct {
	Public http.Handler          // it bounds what it reads of a request
	Admin  http.Handler          // for the operator's socket: see Operator.Call
	Run    func(context.Context) // works until the context is done
	Close  func() error

	// Ready returns why the server cannot do its work, or only a part of it. It must not block.
	Ready func() (warnings []string, notReady error)
}

// Command completes the command that runs the server, and gives it the command systemd-unit.
func (k Kind) Command(a *cli.Session, c *cobra.Command) *cobra.Command {
	s := k.newSettings()
	c.Flags().AddFlagSet(s.flags)
	c.Long += `

Settings come from flags, then from DCANN_* variables, then from the YAML file of --config.
SIGTERM and SIGINT stop the server in good order.`
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) > 0 {
			return cli.OnlyHolds(c, args)
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		lines := process.QueueLog(a)
		if err := s.read(a); err != nil {
			return err
		}
		if err := s.role.Check(a); err != nil {
			return cli.Usage(err)
		}
		log, err := s.Logger(lines)
		if err != nil {
			return err
		}
		slog.SetDefault(log) // some libraries use it, and would block on stderr
		return cli.ConfigError(s.run(c.Context(), a, log))
	}
	c.AddCommand(k.newUnitCommand(a))
	return c
}

// Config describes the server's file, for dcann config check.
func (k Kind) Config() process.Kind {
	return process.Kind{Name: k.Name, New: func(a *cli.Session) (*pflag.FlagSet, func() []error) {
		s := k.newSettings()
		return s.flags, func() []error {
			if err := s.read(a); err != nil {
				return []error{err}
			}
			_, key := s.signer(a)
			return []error{key, s.role.Check(a), s.CheckLog(), s.registries.Try(a),
				process.CheckCertificate(s.service.TLSCert, s.service.TLSKey, a.Now())}
		}
	}}
}

func (k Kind) newUnitCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "systemd-unit --config FILE",
		Short: "print a systemd unit that keeps the " + k.Name + " running",
		Long:  "Prints a unit that runs dcann " + k.Name + " with this file, and lets it write only where the file says.",
		Example: "  dcann " + k.Name + " systemd-unit --config /etc/dcann/" + k.Name + ".yaml > /etc/systemd/system/dcann-" +
			k.Name + ".service",
		Args: cli.Exactly(),
	}
	file := c.Flags().String("config", "", "file for dcann "+k.Name+" --config")
	c.RunE = func(*cobra.Command, []string) error {
		s := k.newSettings()
		a.Env = nil // the unit has none
		path, err := filepath.Abs(*file)
		if err = cmp.Or(err, s.flags.Set("config", path), s.read(a)); err != nil {
			return err
		}
		needs := process.Needs{Data: s.service.Data, Reads: append([]string{path}, process.Reads(s.flags)...),
			Addresses: []string{s.service.HTTP, s.monitor}}
		for _, written := range []string{s.socket(), s.readyFile} {
			if written != "" {
				needs.Writes = append(needs.Writes, filepath.Dir(written))
			}
		}
		return process.WriteServiceUnit(a.Stdout, k.Name, needs, k.Name, "--config", path)
	}
	cli.Required(c, "config")
	return c
}

package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/apps/webwallet"
	"github.com/dcann/dcann/internal/protocols/offers"
	"github.com/dcann/dcann/node/resolving"
)

// walletSettings are the flags of dcann wallet serve: those of its resolver, and its own.
type walletSettings struct {
	resolverSettings
	name, readyFile string
	offersRefresh   time.Duration
}

func (s *walletSettings) flags(a *cli.Session) *pflag.FlagSet {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.add(f, a)
	s.service.HTTP = "127.0.0.1:7440"
	f.Lookup("listen").DefValue = s.service.HTTP
	f.StringVar(&s.name, "host-name", webwallet.LocalName, "name in the wallet's URL; passkeys belong to it, so never change it")
	f.StringVar(&s.readyFile, "ready-file", "", "file that has the wallet's URL, as JSON, while it listens")
	f.DurationVar(&s.offersRefresh, "offers-refresh", offers.DefaultRefresh,
		"how often each company is asked for its offers: 1s to 24h; 0: never")
	process.Mark(f, process.IsPath, "ready-file")
	return f
}

// domainName matches the names that passkeys can belong to. An address is none.
var domainName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$`)

func (s *walletSettings) read(a *cli.Session, f *pflag.FlagSet) error {
	if err := s.resolverSettings.read(a, f); err != nil {
		return err
	}
	if d := s.offersRefresh; d != 0 && (d < time.Second || d > 24*time.Hour) {
		return cli.Usagef("offers-refresh is %s: expected 1s to 24h, or 0 for no offers", d)
	}
	if s.name = strings.ToLower(strings.TrimSpace(s.name)); !domainName.MatchString(s.name) {
		return cli.Usagef("host-name is %q: expected a domain name such as wallet.example, without scheme or port", s.name)
	}
	return nil
}

// NewWalletCommand returns dcann wallet serve.
func NewWalletCommand(a *cli.Session) *cobra.Command {
	var s walletSettings
	c := &cobra.Command{
		Use:   "serve (--zone URL --zone-root FILE | --trust FILE) --data DIR",
		Short: "serve the wallet for browsers",
		Long: `Serves the wallet as a web page, until it is interrupted. In it a person gets a passport with a
passkey, keeps data in vaults, answers companies, and sees who looked. The server holds no key
and no account. It hands out the page's files, and proves records as dcann resolver does.
It also collects the offers of accredited companies from their domains, for /v1/offers.

Whoever serves the page can use its holders' keys: run it yourself, or use a host that you
trust. On your own machine, open http://dcann-wallet.localhost:7440/. For others, give
--host-name and a certificate. Requests for any other name are refused; plain localhost works
only if all countries are test countries.

Settings come from flags, then from DCANN_* variables, then from the YAML file of --config.`,
		Example: `  dcann wallet serve --zone https://zone.example --zone-root 1.root.json --data ./host
  dcann wallet serve --config wallet.yaml --host-name wallet.example --listen :443`,
		Args: cli.Exactly(),
	}
	own := s.flags(a)
	c.Flags().AddFlagSet(own)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := s.read(a, own); err != nil {
			return err
		}
		return s.serve(c.Context(), a)
	}
	c.AddCommand(newWalletUnitCommand(a))
	return c
}

func (s *walletSettings) serve(ctx context.Context, a *cli.Session) error {
	signal.Ignore(syscall.SIGHUP) // operators send it after a new certificate, which the server notices by itself
	var host *webwallet.Host
	guarded, err := a.Network().GuardedTransport()
	if err != nil {
		return err
	}
	if s.offersRefresh > 0 {
		s.beside = func(ctx context.Context, log *slog.Logger) { host.CollectOffers(ctx, guarded, s.offersRefresh, log) }
	}
	err = s.run(ctx, a, func(server *resolving.Server, listener string) (_ http.Handler, err error) {
		if host, err = webwallet.New(s.name, server); err != nil {
			return nil, err
		}
		ready := map[string]string{"http": listener, "wallet": s.url(listener)}
		if err := process.Announce(ready, s.readyFile); err != nil {
			return nil, cli.Usagef("--ready-file: %w", err)
		}
		a.Say("the wallet is at %s", ready["wallet"])
		return host, nil
	})
	if host == nil { // the ready file may be that of a server that runs
		return err
	}
	return errors.Join(err, process.Unannounce(s.readyFile))
}

// url returns the address for browsers. A public name without a certificate is behind a proxy, which has one.
func (s *walletSettings) url(listener string) string {
	u, err := url.Parse(listener)
	if err != nil || u.Port() == "443" || u.Scheme == "http" && !strings.HasSuffix(s.name, ".localhost") {
		return "https://" + s.name + "/"
	}
	return u.Scheme + "://" + net.JoinHostPort(s.name, u.Port()) + "/"
}

func newWalletUnitCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:     "systemd-unit --config FILE",
		Short:   "print a systemd unit that serves the wallet",
		Long:    "Prints a unit that runs dcann wallet serve with this file, and lets it write only where the file says.",
		Example: "  dcann wallet serve systemd-unit --config /etc/dcann/wallet.yaml > /etc/systemd/system/dcann-wallet.service",
		Args:    cli.Exactly(),
	}
	file := c.Flags().String("config", "", "file for dcann wallet serve --config")
	c.RunE = func(*cobra.Command, []string) error {
		var s walletSettings
		f := s.flags(a)
		a.Env = nil // the unit has none
		path, err := filepath.Abs(*file)
		if err = cmp.Or(err, f.Set("config", path), s.read(a, f)); err != nil {
			return err
		}
		needs := process.Needs{Data: s.service.Data, Reads: append([]string{path}, process.Reads(f)...),
			Addresses: []string{s.service.HTTP}}
		if s.readyFile != "" {
			needs.Writes = []string{filepath.Dir(s.readyFile)}
		}
		return process.WriteServiceUnit(a.Stdout, "wallet for browsers", needs, "wallet", "serve", "--config", path)
	}
	cli.Required(c, "config")
	return c
}

// NewWalletFilesCommand returns dcann wallet files.
func NewWalletFilesCommand(a *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "files",
		Short: "print the SHA-256 of each file of the wallet for browsers",
		Long: `Prints the SHA-256 and the path of each file that dcann wallet serve hands out. Every host of
this release serves the same bytes, so you can compare what a host sends you. That shows nothing
about what it sends to others, or later.`,
		Example: `  dcann wallet files
  curl -s https://wallet.example/page/main.js | sha256sum`,
		Args: cli.Exactly(),
		RunE: func(*cobra.Command, []string) error {
			files, err := webwallet.Files()
			if err != nil {
				return err
			}
			return a.Show(map[string]any{"files": files}, func(w io.Writer) {
				for _, f := range files {
					fmt.Fprintf(w, "%s  %s\n", f.SHA256, f.Path)
				}
			})
		},
	}
}

package cli

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// Session is one run of dcann: its streams, its environment and the flags that all commands share. Each run
// makes a new one, so that tests can run in parallel.
type Session struct {
	Stdin   io.Reader
	Stdout  io.Writer // only the result that the command is asked for: scripts read it
	Stderr  io.Writer // progress, explanations, errors
	Env     map[string]string
	Now     func() time.Time
	Version string // of this binary
	AtEnd   func() // if set, it is called when everything is written, before the process ends

	Variables []string // of the environment, which this or another command reads

	Registry string        // --registry
	CA       string        // --ca
	Insecure bool          // --insecure
	ProxyAll bool          // --proxy-all
	Timeout  time.Duration // --timeout
	Retry    time.Duration // --retry
	Output   string        // --output: text or json
	Wallet   wallet.Dir    // --wallet; empty if there is none

	PassphraseFile string               // --passphrase-file
	passphrase     string               // the one that was given, or typed last
	unsealed       map[string]unsealing // by the content of the file

	tls     *tls.Config    // the result of TLS; nil before its first call
	answers *bufio.Scanner // reads Stdin for Ask
}

// Clock returns the time that statements carry, in Unix seconds.
func (s *Session) Clock() int64 { return s.Now().Unix() }

// Client makes a client of the registry that --registry names.
func (s *Session) Client() (*client.Client, error) { return s.ClientThatReads("") }

// ClientThatReads makes a client whose reads have this consistency. An empty one means the registry's
// default.
func (s *Session) ClientThatReads(how wire.Consistency) (*client.Client, error) {
	return s.ClientWith(client.Options{Timeout: s.Timeout, Retry: s.Retry, Consistency: how})
}

// ClientWith makes a client with these options. It adds the transport and the user agent.
func (s *Session) ClientWith(o client.Options) (*client.Client, error) {
	return s.ClientAt(s.Registry, "--registry", o)
}

// ClientAt is ClientWith for the URL in another flag. The client follows a registry to other countries. Only
// a registry on this machine may refer to an address that is not public, or not https.
func (s *Session) ClientAt(base, flag string, o client.Options) (*client.Client, error) {
	t, err := s.Transport()
	if err != nil {
		return nil, err
	}
	o.Transport, o.UserAgent = t, "dcann/"+s.Version
	if o.Abroad = t; slices.ContainsFunc(strings.Split(base, ","), isRemote) {
		if o.Abroad, err = s.GuardedTransport(); err != nil {
			return nil, err
		}
	}
	c, err := client.New(base, o)
	if err != nil {
		return nil, Usage(fmt.Errorf("%s: %w", flag, err))
	}
	return c, nil
}

func isRemote(base string) bool {
	u, err := url.Parse(base)
	return err != nil || u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}

// Describe fetches the registry's description of itself: its country, its policy, and what else is in force.
func (s *Session) Describe(ctx context.Context) (wire.Registry, error) {
	c, err := s.Client()
	if err != nil {
		return wire.Registry{}, err
	}
	defer c.Close()
	return c.Registry(ctx)
}

// ParseID parses an identifier from the command line. Its errors are usage errors.
func ParseID(arg string) (registry.ID, error) {
	id, err := input.ID(arg)
	if err != nil {
		return "", Usage(err)
	}
	return id, nil
}

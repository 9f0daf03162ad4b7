package program

import (
	"bufio"
	"context"
	"io"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// Session is one run of dcann: its streams, its environment and the flags that all commands share. Each run
// makes a new one, so that tests can run in parallel.
type Session struct {
	Stdin   io.Reader
	Stdout  io.Writer // gets only the command's result, because scripts read it
	Stderr  io.Writer // progress, explanations, errors
	Env     map[string]string
	Now     func() time.Time
	Version string // this binary's version
	Release string // the release number; Version does not always include it
	AtEnd   func() // if set, called after all output, before the process exits

	// LogsJSON is set in a server with log-format json. Each message, and the final error, is then one line of JSON.
	LogsJSON bool

	Args    []string // as typed
	Command Command  // the command that runs

	ServerEnvNames  []string // environment variables that some server command reads
	MissingCommands []string // the commands that this build lacks, such as "strand move"

	Registry    string        // --registry
	CA          string        // --ca
	Insecure    bool          // --insecure
	ProxyAll    bool          // --proxy-all
	ProxyByName bool          // --proxy-by-name
	Timeout     time.Duration // --timeout
	Retry       time.Duration // --retry
	Output      string        // --output: text or json
	Wallet      wallet.Dir    // --wallet; empty if there is none

	PassphraseFile string        // --passphrase-file
	OutboxDir      string        // --outbox
	TrustFile      string        // --trust
	ProofWait      time.Duration // --proof-wait
	Yes            bool          // --yes, for commands that prompt
	Zone           ZoneFlags     // read from the environment in commands that lack these flags

	Outbox *wallet.Outbox // nil until a command that writes has opened the outbox

	targets map[string]OutputKind // output paths that the root command has checked
	outcome outcome

	parts   sync.Once // initialises the "keyring" and "network" fields
	keyring *keyring.Keyring
	network Network
	zone    sharedZone
	saying  sync.Mutex
	answers *bufio.Scanner // reads Stdin for AskYesNo
}

// Command is the subset of cobra.Command that this package needs.
type Command interface {
	CommandPath() string
	Context() context.Context
	Flags() *pflag.FlagSet
	LocalNonPersistentFlags() *pflag.FlagSet
}

// Keyring returns the keyring that loads this run's keys.
func (s *Session) Keyring() *keyring.Keyring {
	s.parts.Do(s.tieParts)
	return s.keyring
}

// Network returns the factory for this run's clients and transports.
func (s *Session) Network() *Network {
	s.parts.Do(s.tieParts)
	return &s.network
}

func (s *Session) tieParts() {
	s.keyring = keyring.New(keyringEnv{s})
	s.network.session = s
	s.network.life, s.network.end = context.WithCancel(context.Background())
}

// IsRetryFlagSet reports whether --retry was set, which distinguishes --retry 0 from the default.
func (s *Session) IsRetryFlagSet() bool {
	return s.Retry > 0 || s.Command != nil && s.Command.Flags().Changed("retry")
}

// IsFlagOnCommandLine reports whether a flag was given on the command line, and not only in the environment.
func (s *Session) IsFlagOnCommandLine(flagName string) (found bool) {
	if s.Command != nil {
		s.Command.Flags().Visit(func(f *pflag.Flag) { found = found || f.Name == flagName })
	}
	return found
}

// RejectFlagsIfSet returns a usage error if any of the given flags is on the command line. The message is "--flag has no effect",
// followed by messageSuffix.
func (s *Session) RejectFlagsIfSet(messageSuffix string, flagNames ...string) error {
	for _, flag := range flagNames {
		if s.IsFlagOnCommandLine(flag) {
			return errtag.Usagef("--%s has no effect %s: leave it out", flag, messageSuffix)
		}
	}
	return nil
}

// NowUnix returns the current time in Unix seconds, for the timestamps of signed statements.
func (s *Session) NowUnix() int64 { return s.Now().Unix() }

// ParseID parses an identifier from the command line. Its errors are usage errors.
func ParseID(arg string) (registry.ID, error) {
	id, err := input.ParseID(arg)
	if err != nil {
		return "", errtag.Usage(err)
	}
	return id, nil
}

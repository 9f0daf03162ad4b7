package cli

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/registry/wallet"
)

// CSVOutputAnnotation is the annotation of a command that supports -o csv.
const CSVOutputAnnotation = "csv"

func checkOutput(s *program.Session, c *cobra.Command) error {
	csv := c.Annotations[CSVOutputAnnotation] != ""
	out := c.Flags().Lookup("out")
	outIsCSV := out != nil && strings.EqualFold(filepath.Ext(out.Value.String()), ".csv")
	defaultOutput := s.Output == "text" && !c.Flags().Changed("output")
	if csv && outIsCSV && defaultOutput {
		s.Output = "csv"
	}

	switch {
	case s.Output == "text", s.Output == "json", s.Output == "csv" && csv:
		return nil
	case csv:
		return errtag.Usagef("--output %q: expected text, json or csv", s.Output)
	}
	return errtag.Usagef("--output %q: expected text or json", s.Output)
}

const (
	defaultRegistry  = "http://127.0.0.1:7400"
	DefaultTimeout   = 30 * time.Second
	defaultProofWait = 10 * time.Second
)

// AddGlobalFlags adds the flags that all commands have.
func AddGlobalFlags(s *program.Session, flags *pflag.FlagSet) {
	flags.StringVar(&s.Registry, "registry", defaultRegistry,
		"registry URL, or a comma-separated list of node URLs (DCANN_REGISTRY)")
	flags.StringVar(&s.CA, "ca", "",
		"PEM `file` of CA certificates for an https registry, used instead of the system CAs (DCANN_CA)")
	flags.BoolVar(&s.Insecure, "insecure", false,
		"skip verification of the registry's TLS certificate; for testing only (DCANN_INSECURE)")
	flags.BoolVar(&s.ProxyAll, "proxy-all", false, program.ProxyAllUsage+" (DCANN_PROXY_ALL)")
	flags.BoolVar(&s.ProxyByName, "proxy-by-name", false, program.ProxyByNameUsage+" (DCANN_PROXY_BY_NAME)")
	flags.StringVarP(&s.Output, "output", "o", "text", "output format: text, json, or csv where supported (DCANN_OUTPUT)")
	flags.DurationVar(&s.Timeout, "timeout", DefaultTimeout, "timeout for each request (DCANN_TIMEOUT)")
	flags.DurationVar(&s.Retry, "retry", 0, "how long to retry while a server or a bucket is unavailable (DCANN_RETRY)")
	flags.StringVar((*string)(&s.Wallet), "wallet", "", "your wallet directory (DCANN_WALLET; default: dcann/wallet in XDG_DATA_HOME or ~/.local/share)")
	flags.StringVar(&s.OutboxDir, "outbox", "", "directory for signed requests that are awaiting a response (DCANN_OUTBOX; default: next to the key)")
	flags.StringVar(&s.TrustFile, "trust", "", "trust `file` with the keys that must sign a proof (DCANN_TRUST; default: trust.txt in your wallet directory)")
	flags.StringVar(&s.PassphraseFile, "passphrase-file", "", program.PassphraseFlagHelp)
	flags.DurationVar(&s.ProofWait, "proof-wait", defaultProofWait, "how long to wait for an operation's proof; 0 saves no proof (DCANN_PROOF_WAIT)")
	program.AllowNeverAsValue(flags, "0s", "retry", "proof-wait")
}

// InitSession runs before the command c. It fills in unset shared flags from the environment, and validates them.
func InitSession(s *program.Session, c *cobra.Command) error {
	s.Command = c
	if c.Flags().Lookup("config") != nil {
		s.ServerEnvNames = serverVariables(c.Root())
	}
	if err := checkEmpty(s, c); err != nil {
		return err
	}

	for _, name := range program.GlobalFlagNames() {
		if err := s.SetFlagFromEnv(c.Flags().Lookup(name)); err != nil {
			return err
		}
	}
	if s.Wallet == "" {
		// Ignore the default wallet if HOME belongs to another user, as in a container or under sudo.
		if dir := wallet.DefaultDir(func(name string) string { return s.Env[name] }); fileowner.CanUseDir(string(dir)) {
			s.Wallet = dir
		}
	}

	if err := checkOutput(s, c); err != nil {
		return err
	}
	if s.Insecure && s.CA != "" {
		return errtag.Usagef("--ca is %q, but --insecure skips certificate checks: leave one of them out, "+
			"or unset DCANN_CA or DCANN_INSECURE", s.CA)
	}
	if s.ProofWait < 0 {
		return errtag.Usagef("--proof-wait is %v: expected 0 or more", s.ProofWait)
	}
	if s.Timeout < 0 || s.Retry < 0 {
		return errtag.Usagef("--timeout is %v, --retry is %v: neither may be negative", s.Timeout, s.Retry)
	}
	return nil
}

// serverVariables returns the environment variables of all commands under c that have --config. Servers may share an environment,
// so one server must not report another's variable as a typo.
func serverVariables(c *cobra.Command) (names []string) {
	if c.Flags().Lookup("config") != nil {
		c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, program.EnvNamesOf(f)...) })
	}
	for _, subcommand := range c.Commands() {
		names = append(names, serverVariables(subcommand)...)
	}
	return names
}

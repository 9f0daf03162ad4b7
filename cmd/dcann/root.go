package main

import (
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/wallet"
)

const (
	defaultRegistry  = "http://127.0.0.1:7400"
	defaultTimeout   = 30 * time.Second
	defaultProofWait = 10 * time.Second
)

// newRootCommand builds the command tree for one run. To add a family of commands, write a file with
// newXCommand(*app) *cobra.Command and add it to the list below, or to serverCommands. A command returns its errors.
// It writes its result to a.Stdout with a.Show, and everything else to a.Stderr with a.Say.
func newRootCommand(a *app) *cobra.Command {
	root := cli.Group("dcann", "data passports: a registry that people own their entries in",
		`dcann runs a registry of data passports, and is also the tool of its users.

A data passport is an identifier that a person owns. It says in which vaults the
person's data lives and which keys sign the person's permissions.

Start with "dcann demo": it runs all parties on this machine, and shows what a permission does.`)
	root.Example = `  dcann demo                                   see a shop ask, read, and be refused
  dcann serve --dev --country xz --data ./d    run a registry to try things on
  dcann wallet init                            own a passport
  dcann grant approve LINK                     answer a company's request
  dcann resolve did:dcann:xz:b…                look one up`
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.SetIn(a.Stdin)
	root.SetFlagErrorFunc(cli.FlagError)
	a.addSharedFlags(root.PersistentFlags())
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if err := a.begin(c); err != nil {
			return err
		}
		return a.checkTyped(c, args)
	}
	root.AddCommand(
		newWalletCommand(a),
		newVaultCommand(a),
		newGrantCommand(a),
		newReceiptsCommand(a),
		newLinkCommand(a),
		newOwedCommand(a),
		newOfferCommand(a),
		newWishCommand(a),
		newCompareCommand(a),
		newKeyCommand(a),
		newVocabularyCommand(a),
		newPassportCommand(a),
		newStrandCommand(a),
		newSignCommand(a),
		newSubmitCommand(a),
		newOrgCommand(a),
		newRequestCommand(a),
		newFetchCommand(a),
		newTokenCommand(a),
		newAttestCommand(a),
		newResolveCommand(a),
		newProveCommand(a),
		newVerifyCommand(a),
		newTrustCommand(a),
		newWatchCommand(a),
		newHealthCommand(a),
		newVersionCommand(a),
	)
	root.AddCommand(serverCommands(a)...)
	addVersionFlag(root, a)
	cli.Choices(root, "output", "text", "json", "csv")
	root.SetHelpCommand(newHelpCommand(root))
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if c.Name() == "completion" {
			c.Args, c.RunE = cobra.ArbitraryArgs, cli.OnlyHolds
		}
	}
	return root
}

// addSharedFlags adds the flags that all commands have.
func (a *app) addSharedFlags(flags *pflag.FlagSet) {
	flags.StringVar(&a.Registry, "registry", defaultRegistry,
		"base URL of the registry to talk to; of several nodes, all with commas between (DCANN_REGISTRY)")
	flags.StringVar(&a.CA, "ca", "",
		"PEM `file` of the authorities to verify an https registry against, instead of the system's (DCANN_CA)")
	flags.BoolVar(&a.Insecure, "insecure", false,
		"do not check the certificate of an https registry; for trials only (DCANN_INSECURE)")
	flags.BoolVar(&a.ProxyAll, "proxy-all", false, cli.ProxyAllUsage+" (DCANN_PROXY_ALL)")
	flags.StringVarP(&a.Output, "output", "o", "text", "text for people, json for programs; csv where a command says so (DCANN_OUTPUT)")
	flags.DurationVar(&a.Timeout, "timeout", defaultTimeout, "how long one answer may take (DCANN_TIMEOUT)")
	flags.DurationVar(&a.Retry, "retry", 0, "how long to try again when the registry cannot answer now (DCANN_RETRY)")
	flags.StringVar((*string)(&a.Wallet), "wallet", "", "your wallet directory (DCANN_WALLET; default: dcann/wallet in XDG_DATA_HOME or ~/.local/share)")
	flags.StringVar(&a.outboxDir, "outbox", "", "where what is signed is kept until it is answered (DCANN_OUTBOX; default: beside the key)")
	flags.StringVar(&a.trustFile, "trust", "", "`file` that says whose signatures a proof needs (DCANN_TRUST; default: trust.txt in your wallet directory)")
	flags.StringVar(&a.PassphraseFile, "passphrase-file", "", cli.PassphraseUsage)
	flags.DurationVar(&a.proofWait, "proof-wait", defaultProofWait, "how long an operation waits for its proof; 0 keeps none (DCANN_PROOF_WAIT)")
}

// begin completes the shared flags from the environment, and checks them, before command c runs.
func (a *app) begin(c *cobra.Command) error {
	a.command = c
	if c.Flags().Lookup("config") != nil {
		a.Variables = cli.ServerVariables(c.Root())
	}
	if err := a.checkEmpty(c); err != nil {
		return err
	}
	for _, name := range cli.SharedFlags() {
		if err := a.FromEnv(c.Flags().Lookup(name)); err != nil {
			return err
		}
	}
	if a.Wallet == "" {
		a.Wallet = wallet.DefaultDir(func(name string) string { return a.Env[name] })
	}
	if err := a.checkOutput(c); err != nil {
		return err
	}
	if a.Insecure && a.CA != "" {
		return cli.Usagef("--ca is %q, and --insecure checks no certificate: leave one of them out, "+
			"or unset DCANN_CA or DCANN_INSECURE", a.CA)
	}
	if a.proofWait < 0 {
		return cli.Usagef("--proof-wait is %v: expected 0 or more", a.proofWait)
	}
	if a.Timeout < 0 || a.Retry < 0 {
		return cli.Usagef("--timeout is %v, --retry is %v: expected neither to be negative", a.Timeout, a.Retry)
	}
	return nil
}

// newHelpCommand replaces cobra's help command, which reports no error for an unknown command.
func newHelpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [command]", Short: "explain a command",
		Args: cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, args []string) error {
			c, rest, err := root.Find(args)
			if err != nil || len(rest) > 0 {
				return cli.Usagef("there is no command %q: see dcann --help%s", strings.Join(args, " "),
					cli.NearCommand(c, strings.Join(rest[:min(len(rest), 1)], "")))
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}

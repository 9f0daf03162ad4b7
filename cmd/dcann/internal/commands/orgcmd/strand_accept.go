package orgcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/strands"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

func NewStrandAcceptCommand(s *program.Session) *cobra.Command {
	return acceptanceCommand(s, &cobra.Command{
		Use: "accept --key FILE [--id NAME | --strand STRAND] (--path PATH | --path-column NAME | --any-path) " +
			"[--provider DID] (DID… | LIST | -)",
		Short: "confirm that you host a strand, as its provider",
		Long: `Signs a statement that the provider hosts this strand, using a key from the provider's record. The
strand then resolves to the provider's endpoint. dcann gate does this automatically.

The holder chooses the strand's path, and could point it at another customer's folder. So you must
pass the path that you assigned, with --path or, for a list, --path-column. The command rejects a
strand whose path is different or unknown. A private strand's path is in its disclosure. Pass
--any-path only if you have checked the path in another way.

If the passport and the provider are in different countries, --registry can be either registry. The
statement is sent to the passport's registry, with proof of the provider's record.

` + acceptListHelp,
		Example: `  dcann strand accept --key vault.pem --id purchases --path s/8f3c did:dcann:xz:b…
  dcann strand accept --key vault.pem --strand WyJ… --path s/8f3c did:dcann:xz:b…
  dcann strand accept --key vault.pem --path-column folder customers.csv -o csv --out accepted.csv`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}, true)
}

func NewStrandWithdrawCommand(s *program.Session) *cobra.Command {
	return acceptanceCommand(s, &cobra.Command{
		Use:   "withdraw --key FILE [--id NAME | --strand STRAND] [--provider DID] (DID… | LIST | -)",
		Short: "declare that you no longer host a strand, as its provider",
		Long: `Withdraws a provider's acceptance of a strand, which then does not resolve until accepted again.
For several passports or a list, the command asks first.

` + acceptListHelp,
		Example: `  dcann strand withdraw --key vault.pem --id purchases did:dcann:xz:b…
  dcann strand withdraw --key vault.pem --id purchases closed-accounts.txt`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, false)
}

// acceptOptions are the options of "dcann strand accept" and "dcann strand withdraw".
type acceptOptions struct {
	session *program.Session
	args    []string // identifiers and lists
	list    lists.Flags
	strands.Selector
	keyFile, kid, provider, strandColumn string
	accepted                             bool // false for withdraw

	// An empty --path or --path-column still enables the path check, so that an unset shell variable cannot disable it.
	path, pathColumn       string
	hasPath, hasPathColumn bool
	anyPath                bool
}

func (o *acceptOptions) word() string {
	if o.accepted {
		return "accepted"
	}
	return "withdrawn"
}

func acceptanceCommand(s *program.Session, c *cobra.Command, accepted bool) *cobra.Command {
	opts := &acceptOptions{session: s, accepted: accepted}
	f := c.Flags()
	f.StringVar(&opts.keyFile, "key", "", "the provider's signing key file")
	f.StringVar(&opts.kid, "kid", "", "ID of that key in the provider's record (default: detected)")
	f.StringVar(&opts.provider, "provider", "", "identifier of the provider (default: from the strand)")
	opts.Selector.AddFlags(f)
	f.Lookup("strand").Usage = "disclosure or digest of the strand, instead of --id"
	opts.list.AddColumnAndOutFlags(f)
	f.StringVar(&opts.strandColumn, "strand-column", "", "`name`, number or letter of the strand column (default: detected)")
	if accepted {
		f.StringVar(&opts.path, "path", "", "the path that you assigned to the holder; any other path is rejected")
		f.StringVar(&opts.pathColumn, "path-column", "", "`name`, number or letter of the column with the assigned paths")
		f.BoolVar(&opts.anyPath, "any-path", false, "accept the path that the holder chose, even if it is another customer's folder")
	}

	c.Args = cli.MinimumArgs("DID")
	c.Annotations[cli.CSVOutputAnnotation] = "yes"
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.args = args
		opts.hasPath = f.Changed("path") || opts.path != ""
		opts.hasPathColumn = f.Changed("path-column") || opts.pathColumn != ""
		return runAccept(c.Context(), opts)
	}
	cli.RequireFlags(c, "key")
	return c
}

func runAccept(ctx context.Context, opts *acceptOptions) error {
	s := opts.session
	switch checksPath := opts.hasPath || opts.hasPathColumn; {
	case checksPath && opts.anyPath:
		return errtag.Usagef("--any-path does not go with --path or --path-column: give only one of them")
	case !checksPath && !opts.anyPath && opts.accepted:
		return errtag.Usagef("the holder chooses a strand's path, which could be another customer's folder, so nothing was signed: " +
			"give the path that you assigned with --path or, for a list, --path-column. To accept any path, add --any-path")
	}

	if err := opts.list.CheckColumnFlags(s, opts.args); err != nil {
		return err
	}
	if !lists.IsSingleRecordRequest(s, opts.args, opts.list) {
		return acceptMany(ctx, opts)
	}

	if opts.hasPathColumn {
		return errtag.Usagef("--path-column needs a list file: for a single passport, give --path")
	}
	ref, err := opts.strandRef()
	if err != nil {
		return err
	}
	passport, err := program.ParseID(opts.args[0])
	if err != nil {
		return err
	}
	key, err := s.Keyring().LoadSigner(opts.keyFile)
	if err != nil {
		return err
	}

	strand := ref.Disclosure
	sign := func(ctx context.Context, at signing.Context) (_ wallet.Letter, err error) {
		strand, err = opts.checkedStrand(ctx, at.Client, passport, ref)
		if err != nil {
			return wallet.Letter{}, err
		}
		return opts.sign(ctx, at, passport, strand)
	}
	sent, result, err := signing.SignAndSubmit(ctx, s,
		signing.Submission{Key: key, RecordID: passport, Sign: sign, Submit: new(acceptanceSender).submit})
	if err != nil {
		return err
	}

	details := ""
	if strand.Text != "" {
		details = fmt.Sprintf(": it is called %s, and has the path %s", strand.Strand.ID, strand.Strand.Path)
	}
	s.Say("the provider has %s strand %s of passport %s%s", opts.word(), sent.Strand, passport, details)
	return s.PrintIdentifier(acceptResult{result, strand.Strand.Path}, "statement", string(result.Op))
}

// acceptResult is the output of "dcann strand accept" or "dcann strand withdraw" for a single passport.
type acceptResult struct {
	client.Result
	Path string `json:"path,omitzero"` // the strand's path, if known
}

// strandRef reads --id or --strand.
func (o *acceptOptions) strandRef() (strandRef, error) {
	if err := o.RequireIDOrDigest(); err != nil {
		return strandRef{}, err
	}
	if o.ID != "" {
		return strandRef{name: o.ID}, nil
	}
	ref, err := parseStrandRef(o.Digest)
	if err == nil && ref.Text == "" && o.provider == "" {
		return ref, errtag.Usagef("--strand needs --provider: a strand's digest does not name its provider")
	}
	return ref, program.ClassifyConfigError(err)
}

// checkedStrand finds the strand of a single passport, and compares its path with --path.
func (o *acceptOptions) checkedStrand(ctx context.Context, c *client.Client, passport registry.ID, ref strandRef) (registry.Disclosure, error) {
	history, err := replayAnywhere(ctx, c, passport)
	if err != nil {
		return registry.Disclosure{}, err
	}
	strand, err := findStrand(o.session, history, ref)
	if err != nil {
		return registry.Disclosure{}, err
	}

	if o.hasPath {
		if err := checkPath(strand, o.path); err != nil {
			return registry.Disclosure{}, err
		}
	}
	return strand, nil
}

// sign signs the acceptance on behalf of --provider or, by default, of the strand's provider.
func (o *acceptOptions) sign(ctx context.Context, at signing.Context, passport registry.ID, strand registry.Disclosure) (wallet.Letter, error) {
	var err error
	provider := strand.Strand.Provider
	if o.provider != "" {
		if provider, err = program.ParseID(o.provider); err != nil {
			return wallet.Letter{}, err
		}
	}

	kid := o.kid
	if kid == "" {
		history, err := replayAnywhere(ctx, at.Client, provider)
		if err != nil {
			return wallet.Letter{}, err
		}
		if kid, err = keyIDOf(history, at.Key.Public().Multikey()); err != nil {
			return wallet.Letter{}, err
		}
	}

	return signAcceptance(registry.AcceptanceContent{
		Iss: provider, Sub: passport, Strand: strand.Digest, Accepted: &o.accepted, Iat: at.IssuedAt,
	}, at.Key, kid)
}

func signAcceptance(c registry.AcceptanceContent, key jws.PrivateKey, kid string) (wallet.Letter, error) {
	statement, err := c.Sign(key, kid)
	return wallet.Letter{ID: c.Sub, Op: registry.OpID(statement.Name()), Strand: c.Strand, Object: statement.Compact()}, err
}

// keyIDOf returns the id under which an organisation lists a key.
func keyIDOf(history *registry.Replay, key jws.Multikey) (string, error) {
	organisation := history.Lineage().ID
	r := history.InForce()
	at := slices.IndexFunc(r.Keys, func(k registry.Key) bool { return k.Key == key })
	if at < 0 {
		return "", errtag.Usagef("the record of organisation %s does not list the key %s: it has %s", organisation, key, wallet.KeyIDs(r))
	}
	return r.Keys[at].ID, nil
}

// replayAnywhere fetches and replays a record's history from c, following referrals to other countries.
func replayAnywhere(ctx context.Context, c *client.Client, id registry.ID) (*registry.Replay, error) {
	history, _, err := c.Replay(ctx, id)
	if next := c.Follow(err); next != nil {
		return replayAnywhere(ctx, next, id)
	}
	return history, err
}

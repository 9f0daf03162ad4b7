package orgcmd

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// findStrand finds a strand of the record in force by its id: a public one in the verified history, a granted
// one in the wallet directory. The holder signed the digests in the record, and each disclosure is compared
// with them. So a registry cannot pass off one strand as another. With a digest, the result holds only the
// digest.
func findStrand(s *cli.Session, history *registry.Replay, w strands.Which) (registry.Disclosure, error) {
	if w.Digest != "" {
		digest, err := registry.ParseDigest(w.Digest)
		return registry.Disclosure{Digest: digest}, cli.ConfigError(err)
	}

	passport := history.Lineage().ID
	kept, err := s.Wallet.Strands(passport)
	if err != nil {
		return registry.Disclosure{}, err
	}

	var names []string
	for _, d := range append(history.Held(), kept...) {
		switch {
		case !slices.Contains(history.InForce().Strands, d.Digest):
		case d.Strand.ID == w.ID:
			return d, nil
		case !slices.Contains(names, d.Strand.ID):
			names = append(names, d.Strand.ID)
		}
	}
	return registry.Disclosure{}, registry.Errorf(registry.NotFound, "passport %s shows no strand %s%s", passport, w.ID,
		cmp.Or(input.DidYouMean(w.ID, names), ": if the strand is not public, give its digest with --strand"))
}

// NewStrandAcceptCommand returns dcann strand accept.
func NewStrandAcceptCommand(s *cli.Session) *cobra.Command {
	return acceptanceCommand(s, &cobra.Command{
		Use:   "accept --key FILE [--id NAME | --strand DIGEST] [--provider DID] (DID… | LIST | -)",
		Short: "confirm that you host a strand, as its provider",
		Long: `Signs, with a key that the provider's record lists, that the provider holds this strand.
From then on, the strand resolves to the provider's endpoint. dcann gate does this by itself.

If the passport lives in another country than the provider, --registry may be that of either.
The statement goes to the passport's, with the proof of the provider's record.

` + acceptListHelp,
		Example: `  dcann strand accept --key vault.pem --id purchases did:dcann:xz:b…
  dcann strand accept --key vault.pem --kid sign-1 --provider did:dcann:xz:b… --strand lJ8… did:dcann:xz:b…
  dcann strand accept --key vault.pem --provider did:dcann:xz:b… customers.csv -o csv --out accepted.csv`,
	}, true)
}

// NewStrandWithdrawCommand returns dcann strand withdraw.
func NewStrandWithdrawCommand(s *cli.Session) *cobra.Command {
	return acceptanceCommand(s, &cobra.Command{
		Use:   "withdraw --key FILE [--id NAME | --strand DIGEST] [--provider DID] (DID… | LIST | -)",
		Short: "declare that you no longer host a strand, as its provider",
		Long: `Takes an acceptance back: the strand leads nowhere until it is accepted again.

` + acceptListHelp,
		Example: `  dcann strand withdraw --key vault.pem --id purchases did:dcann:xz:b…
  dcann strand withdraw --key vault.pem --id purchases closed-accounts.txt`,
	}, false)
}

// acceptOptions are the options of dcann strand accept and withdraw.
type acceptOptions struct {
	session *cli.Session
	args    []string // identifiers and lists
	list    lists.Flags
	strands.Which
	keyFile, kid, provider, strandColumn string
	accepted                             bool // false for withdraw
}

func (o *acceptOptions) word() string {
	if o.accepted {
		return "accepted"
	}
	return "withdrawn"
}

func acceptanceCommand(s *cli.Session, c *cobra.Command, accepted bool) *cobra.Command {
	opts := &acceptOptions{session: s, accepted: accepted}
	f := c.Flags()
	f.StringVar(&opts.keyFile, "key", "", "key file of a sign key of the provider")
	f.StringVar(&opts.kid, "kid", "", "id of that key in the provider's record (default: found there)")
	f.StringVar(&opts.provider, "provider", "", "identifier of the provider (default: the one the strand names)")
	opts.Which.Add(f)
	opts.list.Add(f)
	f.StringVar(&opts.strandColumn, "strand-column", "", "`name`, number or letter of the column with the strands (default: found)")

	c.Args = cli.AtLeast("DID")
	c.Annotations = map[string]string{cli.PrintsCSV: "yes"}
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.args = args
		return runAccept(c.Context(), opts)
	}
	cli.Required(c, "key")
	return c
}

func runAccept(ctx context.Context, opts *acceptOptions) error {
	s := opts.session
	if !lists.IsOne(s, opts.args, opts.list) {
		return acceptMany(ctx, opts)
	}

	if err := opts.Check(); err != nil {
		return err
	}
	passport, err := cli.ParseID(opts.args[0])
	if err != nil {
		return err
	}
	key, err := s.Keyring().Key(opts.keyFile)
	if err != nil {
		return err
	}

	sign := func(ctx context.Context, at signing.Context) (wallet.Letter, error) {
		return opts.sign(ctx, at, passport)
	}
	sent, result, err := signing.Write(ctx, s,
		signing.Submission{Key: key, About: passport, Sign: sign, Submit: new(acceptanceSender).submit})
	if err != nil {
		return err
	}

	s.Say("the provider has %s strand %s of passport %s", opts.word(), sent.Strand, passport)
	return signing.ShowResult(s, result, string(result.Op))
}

// sign signs the acceptance for the provider that the flags name, or else for the provider that the strand
// names.
func (o *acceptOptions) sign(ctx context.Context, at signing.Context, passport registry.ID) (wallet.Letter, error) {
	history, err := replayAnywhere(ctx, at.Client, passport)
	if err != nil {
		return wallet.Letter{}, err
	}
	strand, err := findStrand(o.session, history, o.Which)
	if err != nil {
		return wallet.Letter{}, err
	}

	provider := strand.Strand.Provider
	if o.provider != "" {
		if provider, err = cli.ParseID(o.provider); err != nil {
			return wallet.Letter{}, err
		}
	}
	if provider == "" {
		return wallet.Letter{}, cli.Usagef("--strand needs --provider: a strand's digest does not name its provider")
	}

	kid := o.kid
	if kid == "" {
		if kid, err = keyIDOf(ctx, at.Client, provider, at.Key.Public().Multikey()); err != nil {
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
func keyIDOf(ctx context.Context, c *client.Client, organisation registry.ID, key jws.Multikey) (string, error) {
	history, err := replayAnywhere(ctx, c, organisation)
	if err != nil {
		return "", err
	}
	r := history.InForce()
	at := slices.IndexFunc(r.Keys, func(k registry.Key) bool { return k.Key == key })
	if at < 0 {
		return "", cli.Usagef("the record of organisation %s does not list the key %s: it has %s", organisation, key, wallet.KeyIDs(r))
	}
	return r.Keys[at].ID, nil
}

// replayAnywhere fetches the history of a record from c, or from the country that c refers to.
func replayAnywhere(ctx context.Context, c *client.Client, id registry.ID) (*registry.Replay, error) {
	history, _, err := c.Replay(ctx, id)
	if next := c.Follow(err); next != nil {
		return replayAnywhere(ctx, next, id)
	}
	return history, err
}

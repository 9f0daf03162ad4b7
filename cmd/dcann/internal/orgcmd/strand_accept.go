package orgcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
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
	return registry.Disclosure{}, registry.Errorf(registry.NotFound, "%s shows no strand %s%s", passport, w.ID,
		cmp.Or(input.DidYouMean(w.ID, names), ": name a granted one by its digest, --strand"))
}

func NewStrandAcceptCommand(s *cli.Session) *cobra.Command {
	return acceptanceCommand(s, &cobra.Command{
		Use:   "accept --key FILE [--id NAME | --strand DIGEST] [--provider DID] (DID… | LIST | -)",
		Short: "confirm, as its provider, that a strand is with you",
		Long: `Signs, with a key that the provider's record lists, that the provider holds this strand.
From then on whoever resolves the passport is led to the provider's endpoint.

If the passport lives in another country than the provider, --registry may be that of either.
The statement goes to the passport's, with the proof of the provider's record.

` + acceptListHelp,
		Example: `  dcann strand accept --key vault.pem --id purchases did:dcann:xz:b…
  dcann strand accept --key vault.pem --kid sign-1 --provider did:dcann:xz:b… --strand lJ8… did:dcann:xz:b…
  dcann strand accept --key vault.pem --provider did:dcann:xz:b… customers.csv -o csv --out accepted.csv`,
	}, true)
}

func NewStrandWithdrawCommand(s *cli.Session) *cobra.Command {
	return acceptanceCommand(s, &cobra.Command{
		Use:   "withdraw --key FILE [--id NAME | --strand DIGEST] [--provider DID] (DID… | LIST | -)",
		Short: "say, as its provider, that a strand is no longer with you",
		Long: `Takes an acceptance back: the strand leads nowhere until it is accepted again.

` + acceptListHelp,
		Example: `  dcann strand withdraw --key vault.pem --id purchases did:dcann:xz:b…
  dcann strand withdraw --key vault.pem --id purchases closed-accounts.txt`,
	}, false)
}

// acceptance is a provider's statement about a strand, as the flags give it.
type acceptance struct {
	strands.Which
	kid, provider string
	accepted      bool
}

func (s acceptance) word() string {
	if s.accepted {
		return "accepted"
	}
	return "withdrawn"
}

func acceptanceCommand(s *cli.Session, c *cobra.Command, accepted bool) *cobra.Command {
	var keyFile, strandColumn string
	var flags lists.Flags
	said := acceptance{accepted: accepted}
	f := c.Flags()
	f.StringVar(&keyFile, "key", "", "key file of a sign key of the provider")
	f.StringVar(&said.kid, "kid", "", "id of that key in the provider's record (default: found there)")
	f.StringVar(&said.provider, "provider", "", "identifier of the provider (default: the one the strand names)")
	said.Add(f)
	flags.Add(f)
	f.StringVar(&strandColumn, "strand-column", "", "`name`, number or letter of the column with the strands (default: found)")
	c.Args, c.Annotations = cli.AtLeast("DID"), map[string]string{cli.PrintsCSV: "yes"}
	c.RunE = func(c *cobra.Command, args []string) error {
		if !lists.IsOne(s, args, flags) {
			return acceptMany(c.Context(), s, args, flags, said, keyFile, strandColumn)
		}
		if err := said.Check(); err != nil {
			return err
		}
		passport, err := cli.ParseID(args[0])
		if err != nil {
			return err
		}
		key, err := s.Keyring().Key(keyFile)
		if err != nil {
			return err
		}
		sign := func(ctx context.Context, at signing.Context) (wallet.Letter, error) {
			return said.sign(ctx, s, at, passport)
		}
		sent, result, err := signing.Write(c.Context(), s, signing.Submission{Key: key, About: passport, Sign: sign, Submit: new(acceptanceSender).submit})
		if err != nil {
			return err
		}
		s.Say("%s: strand %s of %s", said.word(), sent.Strand, passport)
		return signing.ShowResult(s, result, string(result.Op))
	}
	cli.Required(c, "key")
	return c
}

// sign signs the acceptance for the provider that the flags name, or else for the provider that the strand
// names.
func (s acceptance) sign(ctx context.Context, session *cli.Session, at signing.Context, passport registry.ID) (wallet.Letter, error) {
	history, err := replayAnywhere(ctx, at.Client, passport)
	if err != nil {
		return wallet.Letter{}, err
	}
	strand, err := findStrand(session, history, s.Which)
	if err != nil {
		return wallet.Letter{}, err
	}
	provider := strand.Strand.Provider
	if s.provider != "" {
		if provider, err = cli.ParseID(s.provider); err != nil {
			return wallet.Letter{}, err
		}
	}
	if provider == "" {
		return wallet.Letter{}, cli.Usagef("--strand needs --provider: a digest does not say whose the strand is")
	}
	if s.kid == "" {
		if s.kid, err = keyIDOf(ctx, at.Client, provider, at.Key.Public().Multikey()); err != nil {
			return wallet.Letter{}, err
		}
	}
	return signAcceptance(registry.AcceptanceContent{
		Iss: provider, Sub: passport, Strand: strand.Digest, Accepted: &s.accepted, Iat: at.IssuedAt,
	}, at.Key, s.kid)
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
		return "", cli.Usagef("%s does not list the key %s: it has %s", organisation, key, wallet.KeyIDs(r))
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

// acceptanceSender sends statements to the registries of their passports. It is safe for concurrent use.
type acceptanceSender struct {
	bundles sync.Map // providerBundle, by provider and the registry that needs it
}

// providerBundle is the proof of a provider's record, for the registries of other countries.
type providerBundle struct {
	pages   []byte
	fetched time.Time
}

// bundleLife is for how long the statements of a list share a bundle. A registry takes one of up to proof.MaxAge.
const bundleLife = 30 * time.Second

// submit sends a statement. If the registry does not know the provider, it gets the provider's bundle too (DESIGN 14).
func (s *acceptanceSender) submit(c *client.Client, ctx context.Context, statement []byte) (client.Result, error) {
	result, refusal := c.Submit(ctx, statement)
	if next := c.Follow(refusal); next != nil {
		return s.submit(next, ctx, statement)
	}
	said, err := registry.ParseAcceptance(statement)
	if err != nil || !errors.Is(refusal, registry.NotFound) {
		return result, refusal
	}
	key := string(said.Iss) + " " + c.Base()
	kept, _ := s.bundles.Load(key)
	bundle, _ := kept.(providerBundle)
	if time.Since(bundle.fetched) > bundleLife {
		home, err := c.Home(ctx, said.Iss)
		if home == c && !errors.Is(err, registry.Unavailable) && !errors.Is(err, registry.Quota) {
			return result, refusal
		}
		if err != nil && home == c {
			return result, err
		}
		if _, bundle.pages, err = home.Bundle(ctx, said.Iss, proof.Query{}, true); err != nil {
			return result, err
		}
		s.bundles.Store(key, providerBundle{bundle.pages, time.Now()})
	}
	return c.SubmitWith(ctx, wire.PathAcceptances, string(statement), bundle.pages)
}

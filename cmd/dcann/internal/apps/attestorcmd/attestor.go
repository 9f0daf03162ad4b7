// Package attestorcmd implements "dcann attestor": the settings and commands for the server in package attestor.
package attestorcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/attestor"
	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/orgserver"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Kind describes the attestor server to the shared settings and startup code.
var Kind = settings.Kind{Name: "attestor", OrgSetting: "attestor", DefaultAddress: "127.0.0.1:7460", Grace: 10 * time.Second,
	StorePattern: accountsFile, New: func() settings.HTTPServerRole { return orgrole.ToKeyCheckingServerRole(new(role)) }}

const (
	accountsFile = "accounts.db"
	pathRelease  = "/v1/release"
)

func NewCommand(session *program.Session) *cobra.Command {
	c := serving.ConfigureServerCommand(Kind, session, &cobra.Command{
		Use:   "attestor --attestor DID --sign-key FILE --data DIR --kind KIND --oidc-issuer URL --oidc-client-id ID …",
		Short: "run a server that attests identities by OpenID Connect login",
		Long: `Runs an attestor. A wallet redirects the holder here to log in at your OpenID Connect provider. The
attestor then attests the provider's claims for the holder's passport.

It serves /dcann/attestor/ on your accredited domain. Register a client at the provider, with the
redirect URI https://DOMAIN/dcann/attestor/callback. Each account can be linked to one passport at a
time. For in-person checks, see dcann attest.`,
		Example: `  dcann attestor --attestor did:dcann:fr:b… --sign-key sign.pem --data ./attestor --trust trust.txt --kind mobile \
      --oidc-issuer https://login.example --oidc-client-id dcann --oidc-client-secret-file secret.txt \
      --wallet-url https://wallet.example/
  dcann attestor --config /etc/dcann/attestor.yaml`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	})
	c.AddCommand(newReleaseCommand(session))
	return c
}

func newReleaseCommand(a *program.Session) *cobra.Command {
	return serving.ConfigureAdminCommand(Kind, a, &cobra.Command{
		Use:   "release ACCOUNT|PASSPORT",
		Short: "unlink a customer's lost passport, so that a new one can be linked",
		Long: `Unlinks an account, given by its sub at your provider, or all accounts of a passport. Verify first
that the request comes from your customer. The old passport's links stay valid until they expire, so
the customer has two linked passports until then.`,
		Example:     "  dcann attestor release --config attestor.yaml customer-4711",
		Args:        cli.ExactArgs("ACCOUNT|PASSPORT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, func(ctx context.Context, o *settings.AdminClient, args []string) error {
		if err := cli.ConfirmDestructiveAction(ctx, a, "after this, the account can be linked to a second passport while the first link is valid"); err != nil {
			return err
		}

		var links []attestor.AccountLink
		path := pathRelease + "?who=" + url.QueryEscape(program.NormaliseID(args[0]))
		if err := o.Call(ctx, http.MethodPost, path, nil, &links); err != nil {
			return err
		}
		return a.Show(links, func(w io.Writer) {
			for _, l := range links {
				fmt.Fprintf(w, "released from %s, whose link counts until %s\n", l.Passport,
					time.Unix(l.Until, 0).UTC().Format(time.RFC3339))
			}
		})
	})
}

// The type role holds the settings that are specific to an attestor.
type role struct {
	config attestor.Config
	secret *pemfile.WatchedFile[string] // nil without SecretFile

	Kinds      []string `flag:"kind" help:"kinds to attest, comma-separated: passport, mobile, broadband or bank"`
	Assurance  string   `default:"low" help:"assurance level of your logins: low, substantial or high"`
	Days       int      `help:"validity of an attestation in days, at most 90"`
	SecretFile string   `flag:"oidc-client-secret-file" setting:"path" help:"file with the client secret (default: none, for a public client)"`
	KeyFile    string   `flag:"oidc-client-key" setting:"path" arg:"file" help:"key file for private_key_jwt, instead of a secret: P-256, Ed25519 or RSA"`
	Names      []string `flag:"oidc-claim" help:"OURS=THEIRS: map a claim to the provider's name for it, such as iban=account_iban"`
}

func (r *role) Add(s *settings.Settings) {
	r.Days = int(grant.MaxAttestationLife)
	r.config.Provider.RequireVerified = true
	settings.BindStructFlags(s.Flags, r)
	settings.BindStructFlags(s.Flags, &r.config)
	settings.BindStructFlags(s.Flags, &r.config.Provider)
}

func (r *role) Check(*settings.Settings) (err error) {
	c := &r.config
	if len(r.Kinds) == 0 || c.Provider.Issuer == "" || c.Provider.ClientID == "" {
		return errtag.Usagef("--kind, --oidc-issuer and --oidc-client-id are required: see dcann attestor --help")
	}

	for _, typed := range r.Kinds {
		kind, err := grant.ParseLinkKind(strings.ToLower(input.TrimSpaceAndQuotes(typed)))
		if err != nil {
			return errtag.Usagef("--kind: %v", err)
		}
		c.Kinds = append(c.Kinds, kind)
	}

	c.Life = registry.Days(r.Days)
	if r.Days < 1 || r.Days > int(grant.MaxAttestationLife) {
		return errtag.Usagef("--days is %d: expected 1 to 90", r.Days)
	}
	if c.Assurance, err = grant.ParseAssurance(strings.ToLower(input.TrimSpaceAndQuotes(r.Assurance))); err != nil {
		return errtag.Usage(err)
	}

	for i, typed := range c.Wallets {
		u, err := webURL("wallet-url", typed)
		if err != nil {
			return err
		}
		// Normalise the URL as a browser does, so that it matches the URL that the wallet sends.
		u.Path = cmp.Or(u.Path, "/")
		u.Host = strings.ToLower(u.Host)
		c.Wallets[i] = u.String()
	}

	return r.checkProvider()
}

func (r *role) checkProvider() error {
	p := &r.config.Provider
	p.Issuer = input.TrimSpaceAndQuotes(p.Issuer)
	p.Names = map[string]string{}

	if _, err := webURL("oidc-issuer", p.Issuer); err != nil {
		return err
	}
	if r.KeyFile != "" && r.SecretFile != "" {
		return errtag.Usagef("--oidc-client-key and --oidc-client-secret-file are both set: expected one of them")
	}
	if r.KeyFile == "" && p.KeyID != "" {
		return errtag.Usagef("--oidc-client-key-id needs --oidc-client-key")
	}

	for _, pair := range r.Names {
		ours, theirs, _ := strings.Cut(input.CleanToken(pair), "=")
		has := func(k grant.LinkKind) bool { return slices.Contains(k.Claims(), ours) }
		p.Names[ours] = theirs
		if theirs == "" || !slices.ContainsFunc(r.config.Kinds, has) {
			return errtag.Usagef("--oidc-claim is %q: expected OURS=THEIRS, "+
				"where OURS is a claim that this attestor confirms (these depend on --kind), "+
				"and THEIRS is the identity provider's name for that claim", pair)
		}
	}
	return nil
}

func (r *role) Load(s *settings.Settings) (err error) {
	p := &r.config.Provider
	if r.KeyFile != "" {
		if p.Key, err = readClientKey(s.Session.Keyring(), r.KeyFile); err != nil {
			return errtag.Usagef("--oidc-client-key: %w", err)
		}
	}

	if r.SecretFile == "" {
		return nil
	}
	r.secret, err = pemfile.Watch(r.SecretFile, r.readSecret)
	if err != nil {
		return err
	}
	p.CurrentSecret = r.secret.Value
	return nil
}

func (r *role) readSecret() (string, error) {
	text, err := program.ReadTextFile(r.SecretFile, 4<<10)
	if err == nil {
		err = input.CheckUTF8(text)
	}
	if err != nil {
		return "", errtag.Usagef("--oidc-client-secret-file: %w", err)
	}

	secret := strings.TrimSpace(string(text))
	if secret == "" || strings.Contains(secret, "\n") {
		return "", errtag.Usagef("--oidc-client-secret-file: expected the secret alone in %s, on one line", r.SecretFile)
	}
	return secret, nil
}

// webURL parses and validates a URL setting. The error omits the value, which may contain a password.
func webURL(setting, typed string) (*url.URL, error) {
	text := input.TrimSpaceAndQuotes(typed)
	u, err := url.Parse(text)
	plain := err == nil && u.Host != "" && u.User == nil
	secure := plain && (u.Scheme == "https" || attest.IsLoopbackURL(text))
	if !secure || strings.ContainsAny(text, "?#") || len(text) >= grant.MaxURL {
		return nil, errtag.Usagef("--%s: expected https://host/…, or http on loopback, without a user name, a query or a fragment",
			setting)
	}
	return u, nil
}

func (r *role) Open(ctx context.Context, env *orgrole.ServerEnv) (*orgserver.AppHooks, error) {
	transport, err := env.Session.Network().Transport()
	if err != nil {
		return nil, err
	}

	logins := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_attestor_logins_total",
		Help: "Logins by outcome: attested, or the error."}, []string{"result"})
	logins.WithLabelValues("attested") // start at 0, so that the first login shows as an increase
	logins.WithLabelValues("server_error")
	env.Metrics.MustRegister(logins)

	c := r.config
	c.Provider.Client = &http.Client{Transport: transport, Timeout: 10 * time.Second}
	c.Signer = env.Signer
	c.Resolver = env.Resolver
	c.Log = env.Log
	c.Now = time.Now
	c.OnLogin = func(result string) { logins.WithLabelValues(result).Inc() }

	if c.Accounts, err = attestor.OpenAccountLinkStore(filepath.Join(env.Service.Data, accountsFile)); err != nil {
		return nil, errtag.Usage(err)
	}
	handler, err := attestor.New(c)
	if err != nil {
		return nil, cmp.Or(c.Accounts.Close(), err)
	}
	handler.RefreshRecordAndMetadata(ctx) // refresh at once, so that a healthy start logs no warning

	admin := http.NewServeMux()
	admin.Handle("POST "+pathRelease, adminrpc.JSONHandler(func(call *http.Request) ([]attestor.AccountLink, error) {
		links, err := c.Accounts.Unlink(call.FormValue("who"))
		if err == nil && links == nil {
			err = registry.Errorf(registry.NotFound, "%.80q is not an account or passport that has an identity link at this attestor",
				call.FormValue("who"))
		}
		httpservice.AddLogAttrs(call, "released", len(links))
		return links, err
	}))

	return &orgserver.AppHooks{Public: handler, Admin: admin, Run: server.JobThatCannotFail(handler.Run), Close: c.Accounts.Close,
		Checks: func() readiness.CheckList {
			return readiness.CheckList{
				readiness.Fail.NewCheck("attesting", handler.CheckReady()),
				readiness.Warn.NewCheckFromMessages("client-secret", r.secret.Warnings("oidc-client-secret-file")...),
			}
		}}, nil
}

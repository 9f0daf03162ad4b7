// Package gateinitcmd implements "dcann gate init". It is separate from package gatecmd, so that the gate server does not import
// the commands that sign operations and verify proofs.
package gateinitcmd

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/apps/gatecmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orginit"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

//go:embed settings.tmpl
var settingsTemplate string

const settingsFile = "gate.yaml"

// firstSettings are the values for a new settings file. settings.tmpl reads the exported fields.
type firstSettings struct {
	name, url string

	Contact, HTTP, TLSCert, TLSKey, Upstream, UpstreamAuth string

	Provider        registry.ID
	BehindProxy     bool
	BackupRecipient string         // an age public key; empty in a test country
	Trust           map[string]any // the settings that name the trusted registries
}

func NewCommand(session *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "init --dir DIR --name NAME --url URL [--upstream URL]",
		Short: "generate a gate's configuration and keys, and register you as a provider",
		Long: `Writes ` + settingsFile + ` and your keys to a directory, registers you as a provider with the endpoint
--url, and prints the remaining steps. The gate trusts the same root zone or trust file as this
command, and admits only invited customers. Without --tls-cert, it expects a proxy on the same
machine that terminates TLS.

You can rerun it at any time with only --dir, to see your status and the remaining steps. It never
overwrites a file.`,
		Example: `  dcann gate init --dir vault --trust trust.txt --name "Vault One" --url https://vault.example/ \
      --upstream https://storage.internal/ --upstream-auth-file credential
  dcann gate init --dir vault`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	dir := orginit.ConfigDir{Session: session}
	c.Flags().StringVar(&dir.Name, "dir", "", "directory for the settings, the keys and the data")
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "dir")
	cli.RequireFlags(c, "dir")
	session.Zone.AddTo(c.Flags())

	var s firstSettings
	first := pflag.NewFlagSet("", pflag.ContinueOnError)
	first.StringVar(&s.name, "name", "", "your organisation's legal name")
	first.StringVar(&s.url, "url", "", "the gate's public `URL` on your domain, such as https://vault.example/")
	first.StringVar(&s.Contact, "contact", "", "public e-mail address for the registry operator's questions")
	first.StringVar(&s.HTTP, "http", "", "host:port to listen on (default "+gatecmd.Kind.DefaultAddress+", or the port of --url with --tls-cert)")
	first.StringVar(&s.TLSCert, "tls-cert", "", "certificate `file`, if the gate itself terminates TLS")
	first.StringVar(&s.TLSKey, "tls-key", "", "key `file` of --tls-cert")
	first.StringVar(&s.Upstream, "upstream", "", "`URL` of your existing storage: WebDAV, Solid or another HTTP store")
	first.StringVar(&s.UpstreamAuth, "upstream-auth-file", "", "`file` with the gate's Authorization header for --upstream")
	c.Flags().AddFlagSet(first)

	c.RunE = func(c *cobra.Command, _ []string) error {
		text, err := os.ReadFile(dir.Path(settingsFile))
		if errors.Is(err, fs.ErrNotExist) {
			text, err = s.create(c.Context(), dir)
		} else if slices.ContainsFunc(program.FlagNames(first), first.Changed) {
			session.Say("%s exists and was not changed: to change a setting, edit it", dir.Path(settingsFile))
		}
		if err != nil {
			return program.ClassifyConfigError(err)
		}
		return program.ClassifyConfigError(reportSteps(c.Context(), dir, text))
	}
	return c
}

// create writes the keys, registers the provider, and writes the settings file. It returns the settings text. The settings file
// is written last, so its presence means that the command has finished.
func (s *firstSettings) create(ctx context.Context, dir orginit.ConfigDir) (text []byte, err error) {
	rotation := dir.Path(orginit.RotationKeyFile)
	sign := dir.Path(orginit.SigningKeyFile)
	if err := dir.Session.RejectUnusedPassphrase(cli.EncryptKeysAdvice, rotation, sign); err != nil {
		return nil, err
	}
	if s.name == "" || s.url == "" {
		return nil, errtag.Usagef("%s does not exist yet: to create it, give --name and --url", dir.Path(settingsFile))
	}
	if err := cmp.Or(s.derive(), s.check(dir)); err != nil {
		return nil, errtag.Usage(err)
	}

	files := map[string][]byte{}
	if s.Trust, err = dir.PrepareTrustSettings(files); err != nil {
		return nil, err
	}
	if err := dir.Create(files); err != nil {
		return nil, err
	}
	err = errors.Join(durable.MakeDir(dir.Path("journal"), 0o700), orginit.CreateKeyIfMissing(rotation), orginit.CreateKeyIfMissing(sign))
	if err != nil {
		return nil, err
	}
	if s.BackupRecipient, err = dir.CreateBackupKeyIfRequired(ctx, ""); err != nil {
		return nil, err
	}

	provider := &registry.Record{Roles: []registry.Role{registry.RoleProvider},
		Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: s.url}}}
	if s.Provider, err = dir.RegisterOrg(ctx, provider, s.name, s.url, rotation); err != nil {
		return nil, err
	}
	if text, err = orginit.RenderConfigTemplate(settingsTemplate, s); err != nil {
		return nil, err
	}
	return text, durable.Create(dir.Path(settingsFile), text, 0o600)
}

// derive computes the remaining fields from the flags.
func (s *firstSettings) derive() error {
	s.url = strings.TrimSuffix(input.TrimSpaceAndQuotes(s.url), "/") + "/"
	u, err := url.Parse(s.url)
	if err != nil || u.Host == "" {
		return fmt.Errorf("--url %q: expected a URL such as https://vault.example/", s.url)
	}

	switch {
	case s.TLSCert != "":
		s.HTTP = cmp.Or(s.HTTP, ":"+cmp.Or(u.Port(), "443"))
	case u.Scheme == "http": // only a localhost URL in a test country uses http
		s.HTTP = cmp.Or(s.HTTP, "127.0.0.1:"+cmp.Or(u.Port(), "80"))
	default:
		s.HTTP = cmp.Or(s.HTTP, gatecmd.Kind.DefaultAddress)
		s.BehindProxy = true
	}

	for _, path := range []*string{&s.TLSCert, &s.TLSKey, &s.UpstreamAuth} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	return nil
}

// The method check rejects flags that would keep the gate from starting. It runs before anything is written or registered.
func (s *firstSettings) check(dir orginit.ConfigDir) error {
	if _, _, err := net.SplitHostPort(s.HTTP); err != nil {
		return fmt.Errorf("--http %q: expected host:port", s.HTTP)
	}
	if (s.TLSCert == "") != (s.TLSKey == "") {
		return errors.New("--tls-cert and --tls-key must be used together")
	}
	if s.TLSCert != "" {
		if _, err := pemfile.LoadKeyPair(s.TLSCert, s.TLSKey); err != nil {
			return fmt.Errorf("--tls-%w", err)
		}
	}

	return gatecmd.ValidateUpstreamSettings(s.Upstream, s.UpstreamAuth, dir.Name)
}

// reportSteps prints the status of the provider named in the settings text, and the remaining setup steps.
func reportSteps(ctx context.Context, dir orginit.ConfigDir, text []byte) error {
	file := dir.Path(settingsFile)
	s := gatecmd.Kind.AddFlagsToSubcommand(dir.Session, nil)
	if err := settings.SetFlagsFromYAML(s.Flags, bytes.NewReader(text), file); err != nil {
		return err
	}
	setting := func(name string) string { return s.Flags.Lookup(name).Value.String() }
	id, err := input.ParseID(setting("provider"))
	if err != nil {
		return errtag.Usagef("%s: the setting 'provider': %v", file, err)
	}

	r, err := dir.FetchOrgRecord(ctx, id, registry.RoleProvider)
	if err != nil {
		return err
	}
	var listed struct {
		Endpoints []registry.Endpoint `json:"endpoints"`
	}
	if err := wire.Decode(r.Record, &listed); err != nil {
		return err
	}
	if len(listed.Endpoints) == 0 {
		return errtag.Usagef("the record of %s has no endpoint: see dcann org update --help", id)
	}

	endpoint := listed.Endpoints[0].URL
	status := r.Organisation.Status
	result := map[string]any{"provider": id, "status": status, "config": file, "url": endpoint}
	return dir.Session.Show(result, func(w io.Writer) {
		fmt.Fprintf(w, "provider %s is %s\n\n1. Start the gate:\n   dcann gate --config %s\n", id, status, file)
		fmt.Fprintf(w, "2. Route %s and its host's /.well-known/ to the gate, which listens on %s.\n", endpoint, setting("http"))
		if status == registry.OrgActive {
			fmt.Fprint(w, "3. The registry's operator has accredited you.\n")
		} else {
			fmt.Fprint(w, "3. Ask the registry's operator to accredit that identifier. The registry's home page says how.\n")
		}
		fmt.Fprintf(w, "4. Invite your customers:\n   dcann gate invite --config %s accounts.csv --out invitations.csv", file)
		if setting("upstream") != "" {
			fmt.Fprint(w, " --class PersonalDocuments")
		}
		fmt.Fprintln(w)
		fmt.Fprint(w, "5. Put the revocation journal on another disk, and set up backups: see dcann gate backup --help.\n")
		dir.PrintKeySafekeepingAdvice(w)
	})
}

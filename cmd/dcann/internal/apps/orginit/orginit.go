// Package orginit has what dcann gate init and dcann connector init share: the keys, the trusted registries and the registration
// of an organisation, in the directory of its server's settings. No step replaces a file, so each can be repeated.
package orginit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"filippo.io/age"
	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// The keys in a Dir.
const (
	RotationFile  = "rotation.pem"
	SignFile      = "sign.pem"
	backupKeyFile = "backup-key.txt"
)

// Dir is the directory that an init command fills.
type Dir struct {
	Session *program.Session
	Name    string
}

// Path returns the path of a file in the directory.
func (d Dir) Path(name string) string { return filepath.Join(d.Name, name) }

// Create makes the directory, and writes each of these files that it lacks.
func (d Dir) Create(files map[string][]byte) error {
	if err := durable.MakeDir(d.Name, 0o700); err != nil {
		return errtag.Usagef("--dir: %w", err)
	}
	for name, content := range files {
		if err := durable.Create(d.Path(name), content, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// Country returns the country of an organisation. Without one, it returns that of the registry.
func (d Dir) Country(ctx context.Context, id registry.ID) (registry.Country, error) {
	if id != "" {
		return id.Country(), nil
	}
	at, err := d.Session.Network().Describe(ctx)
	return at.Country, err
}

// Register registers the organisation r under a name, with the domain of its server's URL and the key in SignFile. A repetition
// gets the same identifier.
func (d Dir) Register(ctx context.Context, r *registry.Record, name, serverURL, rotationKey string) (registry.ID, error) {
	u, err := url.Parse(serverURL)
	if err != nil {
		return "", err
	}

	r.Kind = registry.Organisation
	r.Name = names.Normal(name)
	r.Domain = u.Hostname()
	if u.Scheme == "http" {
		r.Domain = u.Host
	}
	if err := names.Check(r.Name); err != nil {
		return "", errtag.Usagef("--name %q: %v", name, err)
	}
	if err := signing.AddKeys(d.Session, r, registry.UseSign, []string{d.Path(SignFile)}); err != nil {
		return "", err
	}

	prompt := signing.NewPrompt(d.Session)
	result, err := signing.Create(ctx, &prompt, r, []string{rotationKey}, "", "", nil)
	return result.ID, err
}

// Record returns the current record of an organisation that must have a role.
func (d Dir) Record(ctx context.Context, id registry.ID, role registry.Role) (wire.Record, error) {
	c, err := d.Session.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return wire.Record{}, err
	}
	defer c.Close()
	r, err := c.Record(ctx, id)
	if err == nil && (r.Organisation == nil || !slices.Contains(render.Shown(r).Roles, string(role))) {
		err = errtag.Usagef("%s is not an organisation with the role %s: see dcann org update --help", id, role)
	}
	return r, err
}

// PrintKeyAdvice names the keys that are still in the directory, and belong elsewhere.
func (d Dir) PrintKeyAdvice(w io.Writer) {
	if _, err := os.Stat(d.Path(RotationFile)); err == nil {
		fmt.Fprintf(w, "\nMove %s to a safe place. It owns your record, and no server needs it.\n", d.Path(RotationFile))
	}
	if _, err := os.Stat(d.Path(backupKeyFile)); err == nil {
		fmt.Fprintf(w, "\nKeep %s off the server, in two safe places. No backup can be restored without it.\n", d.Path(backupKeyFile))
	}
}

// Render fills in the template of a settings file, in which the function yaml quotes a value.
func Render(source string, values any) ([]byte, error) {
	var text bytes.Buffer
	tmpl := template.Must(template.New("").Funcs(template.FuncMap{"yaml": inline}).Parse(source))
	err := tmpl.Execute(&text, values)
	return text.Bytes(), err
}

// Trust returns the settings with which a server trusts the same registries as this command. It adds the files that they name.
func (d Dir) Trust(files map[string][]byte) (_ map[string]any, err error) {
	a := d.Session
	settings := map[string]any{}
	if a.CA != "" {
		if settings["ca"], err = filepath.Abs(a.CA); err != nil {
			return nil, err
		}
	}

	zone, err := a.Zone.Config(a)
	if errors.Is(err, program.ErrNoZone) {
		settings["trust"] = "trust.txt"
		settings["registry"] = a.Registry
		files["trust.txt"], _, err = cli.TrustText(a)
		return settings, err
	}

	for i, source := range zone.Sources {
		if err == nil && !strings.Contains(source, "://") {
			zone.Sources[i], err = filepath.Abs(source)
		}
	}
	settings["zone"] = zone.Sources
	settings["zone-root"] = "root.json"
	files["root.json"] = zone.Root
	return settings, err
}

// MakeKey writes a new key, unless the file exists.
func MakeKey(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}
	return wallet.CreateKey(path, key)
}

// MakeBackupKey returns the recipient of an organisation's backups, if its country needs one. id may be empty.
func (d Dir) MakeBackupKey(ctx context.Context, id registry.ID) (recipient string, _ error) {
	country, err := d.Country(ctx, id)
	if err != nil || !backups.NeedsEncryption(country) {
		return "", err
	}

	path := d.Path(backupKeyFile)
	text, recipient, err := backups.NewKey()
	if err == nil {
		err = durable.Create(path, text, 0o600)
	}
	if !errors.Is(err, fs.ErrExist) {
		return recipient, err
	}

	text, err = os.ReadFile(path)
	if err != nil {
		return "", err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err == nil {
		switch key := identities[0].(type) {
		case *age.X25519Identity:
			return key.Recipient().String(), nil
		case *age.HybridIdentity:
			return key.Recipient().String(), nil
		}
	}
	return "", errtag.Usagef("%s is not a plain key of age-keygen: move it away", path)
}

// inline returns a value as one line of YAML.
func inline(v any) (string, error) {
	var n yaml.Node
	if err := n.Encode(v); err != nil {
		return "", err
	}
	if n.Kind != yaml.ScalarNode {
		n.Style = yaml.FlowStyle
	} else if strings.Contains(n.Value, "\n") {
		n.Style = yaml.DoubleQuotedStyle
	}
	text, err := yaml.Marshal(&n)
	return strings.TrimSpace(string(text)), err
}

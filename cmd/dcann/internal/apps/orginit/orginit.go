// Package orginit implements the steps that "dcann gate init" and "dcann connector init" share: generating keys, choosing the
// trusted registries and registering the organisation. The files go in the server's configuration directory. No step overwrites a
// file, so every step can be rerun.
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

// Names of the key files in a ConfigDir.
const (
	RotationKeyFile = "rotation.pem"
	SigningKeyFile  = "sign.pem"
	backupKeyFile   = "backup-key.txt"
)

// ConfigDir is the configuration directory that an init command writes to.
type ConfigDir struct {
	Session *program.Session
	Name    string
}

// Path returns the path of a file in the directory.
func (d ConfigDir) Path(fileName string) string { return filepath.Join(d.Name, fileName) }

// Create creates the directory, and writes each of the files that does not exist yet.
func (d ConfigDir) Create(files map[string][]byte) error {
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

// CountryOfOrg returns the country of the organisation orgID, or the registry's country if orgID is empty.
func (d ConfigDir) CountryOfOrg(ctx context.Context, orgID registry.ID) (registry.Country, error) {
	if orgID != "" {
		return orgID.Country(), nil
	}
	at, err := d.Session.Network().FetchRegistryInfo(ctx)
	return at.Country, err
}

// RegisterOrg registers the given record as an organisation. It first fills in the record's name from orgName, its domain from
// serverURL, and its signing key from SigningKeyFile. Repeating the call returns the same identifier.
func (d ConfigDir) RegisterOrg(ctx context.Context, record *registry.Record, orgName, serverURL, rotationKeyFile string) (registry.ID, error) {
	u, err := url.Parse(serverURL)
	if err != nil {
		return "", err
	}

	record.Kind = registry.Organisation
	record.Name = names.Normalize(orgName)
	record.Domain = u.Hostname()
	if u.Scheme == "http" {
		record.Domain = u.Host
	}
	if err := names.CheckNotDeceptive(record.Name); err != nil {
		return "", errtag.Usagef("--name %q: %v", orgName, err)
	}
	if err := signing.AddKeys(d.Session, record, registry.UseSign, []string{d.Path(SigningKeyFile)}); err != nil {
		return "", err
	}

	prompt := signing.NewPrompt(d.Session)
	result, err := signing.CreateRecord(ctx, &prompt, record, []string{rotationKeyFile}, "", "", nil)
	return result.ID, err
}

// FetchOrgRecord returns an organisation's current record. It fails if the organisation lacks the given role.
func (d ConfigDir) FetchOrgRecord(ctx context.Context, id registry.ID, role registry.Role) (wire.Record, error) {
	c, err := d.Session.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return wire.Record{}, err
	}
	defer c.Close()
	r, err := c.Record(ctx, id)
	if err == nil && (r.Organisation == nil || !slices.Contains(render.DecodeFieldsForDisplay(r).Roles, string(role))) {
		err = errtag.Usagef("%s is not an organisation with the role %s: see dcann org update --help", id, role)
	}
	return r, err
}

// PrintKeySafekeepingAdvice tells the user to move the rotation key and the backup key off the server, if they are still in the
// directory.
func (d ConfigDir) PrintKeySafekeepingAdvice(w io.Writer) {
	if _, err := os.Stat(d.Path(RotationKeyFile)); err == nil {
		fmt.Fprintf(w, "\nMove %s to a safe place. It owns your record, and no server needs it.\n", d.Path(RotationKeyFile))
	}
	if _, err := os.Stat(d.Path(backupKeyFile)); err == nil {
		fmt.Fprintf(w, "\nKeep %s off the server, in two safe places. No backup can be restored without it.\n", d.Path(backupKeyFile))
	}
}

// RenderConfigTemplate executes the template of a configuration file. The template can call the "yaml" function to quote a value.
func RenderConfigTemplate(templateText string, values any) ([]byte, error) {
	var text bytes.Buffer
	tmpl := template.Must(template.New("").Funcs(template.FuncMap{"yaml": inline}).Parse(templateText))
	err := tmpl.Execute(&text, values)
	return text.Bytes(), err
}

// PrepareTrustSettings returns the settings that make a server trust the same registries as this command. The settings refer to a
// trust file or a zone root, which PrepareTrustSettings adds to filesToWrite.
func (d ConfigDir) PrepareTrustSettings(filesToWrite map[string][]byte) (_ map[string]any, err error) {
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
		filesToWrite["trust.txt"], _, err = cli.ReadTrustFile(a)
		return settings, err
	}

	for i, source := range zone.Sources {
		if err == nil && !strings.Contains(source, "://") {
			zone.Sources[i], err = filepath.Abs(source)
		}
	}
	settings["zone"] = zone.Sources
	settings["zone-root"] = "root.json"
	filesToWrite["root.json"] = zone.Root
	return settings, err
}

// CreateKeyIfMissing writes a new key, unless the file exists.
func CreateKeyIfMissing(keyFile string) error {
	if _, err := os.Lstat(keyFile); err == nil {
		return nil
	}
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return err
	}
	return wallet.CreateKey(keyFile, key)
}

// CreateBackupKeyIfRequired returns the public age key for an organisation's backups, and first creates the key if it is missing.
// It returns "" if the country does not require encrypted backups. If orgID is empty, the registry's country applies.
func (d ConfigDir) CreateBackupKeyIfRequired(ctx context.Context, orgID registry.ID) (publicKey string, _ error) {
	country, err := d.CountryOfOrg(ctx, orgID)
	if err != nil || !backups.NeedsEncryption(country) {
		return "", err
	}

	path := d.Path(backupKeyFile)
	text, publicKey, err := backups.GenerateAgeKey()
	if err == nil {
		err = durable.Create(path, text, 0o600)
	}
	if !errors.Is(err, fs.ErrExist) {
		return publicKey, err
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

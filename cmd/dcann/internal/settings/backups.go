package settings

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"filippo.io/age"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/registry"
)

// BackupSettings say where a server's backups are stored. The server does not write to that location: the backup commands do.
type BackupSettings struct {
	Dir        string // a directory, or s3://BUCKET/PREFIX
	Recipients []string
	server     s3.Options
}

// AddFlags adds the settings to a server's flags.
func (b *BackupSettings) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&b.Dir, "backup-dir", "", "location for the backup and restore commands: a directory, or s3://BUCKET/PREFIX")
	f.StringSliceVar(&b.Recipients, "backup-recipients", nil, "age public `keys` (age1…) to encrypt backups to, or none; required outside test countries")
	f.StringVar(&b.server.Endpoint, "backup-endpoint", "", "`URL` of the backup S3 server (default AWS_ENDPOINT_URL, or Amazon S3)")
	f.StringVar(&b.server.Region, "backup-region", "", "region of the backup bucket (default AWS_REGION, or as reported by the server)")
	f.StringVar(&b.server.CredentialsFile, "backup-credentials", "",
		"credentials `file` for the backup bucket, like ~/.aws/credentials (default: the AWS_ variables)")
	f.BoolVar(&b.server.InstanceCredentials, "backup-instance-role", false,
		"use this machine's or pod's cloud role if the backup bucket has no other credentials")
	f.StringVar(&b.server.CAFile, "backup-ca", "", "PEM `file` of CA certificates for the backup S3 server, instead of the system CAs")
	f.StringVar(&b.server.Proxy, "backup-proxy", "", "proxy `URL` for the backup S3 server (default HTTPS_PROXY)")

	AnnotateFlags(f, IsPath, "backup-credentials", "backup-ca")
	AnnotateFlags(f, isPathOrURL, "backup-dir")
}

// ReadBackupSettings reads only the backup settings, from the environment and from any server's configuration file. configFile
// may be empty.
func ReadBackupSettings(session *program.Session, configFile string) (b BackupSettings, err error) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	b.AddFlags(flags)
	if err := setFromEnv(session, flags); err != nil || configFile == "" {
		return b, err
	}

	values, err := readBackupValues(configFile)
	if err != nil {
		return b, err
	}
	err = setAll(flags, values, configFile)
	return b, err
}

// HasOnlyBackupSettings reports whether configFile contains only backup settings, as on a machine that runs test restores
// but no server.
func HasOnlyBackupSettings(configFile string) bool {
	values, err := readFile(configFile)
	for name := range values {
		if !strings.HasPrefix(name, "backup") {
			return false
		}
	}
	return err == nil
}

func readBackupValues(path string) (map[string]fileValue, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, errtag.Usagef("--config: %w", err)
	}
	defer file.Close()

	values, err := readConfig(file, path)
	maps.DeleteFunc(values, func(name string, _ fileValue) bool { return !strings.HasPrefix(name, "backup") })
	return values, err
}

// S3Options says how to connect to the bucket's server.
func (b BackupSettings) S3Options() s3.Options {
	o := b.server
	o.Setting = "backup"
	o.Owner = "the bucket"
	o.SingleTry = true
	return o
}

// RollbackWarningPrefix starts the warning for a server whose data is older than its backups.
const RollbackWarningPrefix = "the server will be held at its next start: "

// CheckEncryptionConfigured returns an error if backups of this server must be encrypted, but backup-recipients has no key. The
// error is normally only a Warning, because there may be no backup timer yet. It is a real error if the server backs up to a
// directory and has made a backup before, because an existing timer may rely on unencrypted backups.
func (b BackupSettings) CheckEncryptionConfigured(country registry.Country, dataDir string) error {
	switch {
	case slices.ContainsFunc(b.Recipients, func(value string) bool { return !IsNoEncryptionValue(value) }):
		return nil
	case s3.IsURL(b.Dir):
		return Warning("backup-dir is a bucket, which takes only encrypted backups, but backup-recipients is not set. " +
			"Each backup without --recipient fails: add an age public key to backup-recipients")
	case len(b.Recipients) > 0 || !backups.NeedsEncryption(country):
		return nil
	}

	const fails = "backup-recipients is not set, so each backup without --recipient fails: " + backups.EncryptionAdvice
	if lastbackup.Open(dataDir).UnixSeconds() > 0 {
		return errors.New(fails + ". If your timers pass --recipient, put the same key into the setting")
	}
	return Warning(fails)
}

// Check validates the settings and the files that they name. It makes no network requests.
func (b BackupSettings) Check() error {
	if _, err := b.ParsePublicKeys(); err != nil || !s3.IsURL(b.Dir) {
		return err
	}

	if _, _, err := s3.ParseLocation(b.Dir); err != nil {
		return fmt.Errorf("backup-dir: %w", err)
	}
	if _, err := s3.ParseEndpoint(b.server.Endpoint); err != nil && b.server.Endpoint != "" {
		return fmt.Errorf("backup-endpoint: %w", err)
	}
	if _, err := s3.NewTransport(b.S3Options()); err != nil {
		return err
	}
	// Check the credentials only if they are in a file. The backup job may have AWS_* variables that this process lacks.
	if b.server.CredentialsFile == "" {
		return nil
	}
	_, err := s3.NewClient(b.S3Options())
	return err
}

// ParsePublicKeys returns the keys of backup-recipients.
func (b BackupSettings) ParsePublicKeys() (all []age.Recipient, _ error) {
	for _, value := range b.Recipients {
		recipients, err := ParseAgePublicKeys(value)
		if err != nil {
			return nil, fmt.Errorf("backup-recipients: %w", err)
		}
		all = append(all, recipients...)
	}
	if err := backups.CheckAgeKeysCompatible(all); err != nil {
		return nil, fmt.Errorf("backup-recipients: %w", err)
	}
	return all, nil
}

// ParseAgePublicKeys parses age public keys, one per line. Text without a key is an error, so that a mistake never produces an
// unencrypted backup. Only backups.NoEncryption yields an empty list.
func ParseAgePublicKeys(text string) ([]age.Recipient, error) {
	if IsNoEncryptionValue(text) {
		return nil, nil
	}
	if ContainsAgeSecretKey(text) {
		return nil, errors.New("this is a secret key, which must stay off the server: give its public key, which age-keygen -y prints")
	}

	//lint:ignore SA1019 X25519 keys are supported
	recipients, err := age.ParseRecipients(NewTrimmedLinesReader(text))
	if err != nil {
		return nil, fmt.Errorf("%w: expected a public key of age-keygen, which begins with age1", err)
	}
	return recipients, nil
}

// IsNoEncryptionValue reports whether text is backups.NoEncryption, which selects unencrypted backups.
func IsNoEncryptionValue(text string) bool {
	return strings.EqualFold(input.TrimSpaceAndQuotes(text), backups.NoEncryption)
}

// ContainsAgeSecretKey reports whether text contains an age secret key, which must never appear in a message.
func ContainsAgeSecretKey(text string) bool {
	return strings.Contains(strings.ToUpper(text), "AGE-SECRET-KEY-")
}

// NewTrimmedLinesReader removes the whitespace that pasting leaves around each line.
func NewTrimmedLinesReader(text string) *strings.Reader {
	var trimmed strings.Builder
	for line := range strings.Lines(text) {
		trimmed.WriteString(input.TrimSpaceAndQuotes(line) + "\n")
	}
	return strings.NewReader(trimmed.String())
}

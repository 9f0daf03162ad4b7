package backupflags

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
)

func saveWithFlags(t *testing.T, stdout io.Writer, from backups.BackupSource, flags ...string) error {
	var output Output
	c := new(cobra.Command)
	output.AddTo(c)
	if err := c.ParseFlags(flags); err != nil {
		return err
	}

	s := &program.Session{Command: c, Stdout: stdout, Stderr: io.Discard, Now: time.Now}
	if err := output.Configure(s, settings.BackupSettings{}); err != nil {
		return err
	}
	return output.SaveAndPrintPath(t.Context(), s, from)
}

func newAgeIdentity(t *testing.T) *age.X25519Identity {
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	return identity
}

func tempFileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestInvalidBackupFlagsFailBeforeContactingServer(t *testing.T) {
	secret := newAgeIdentity(t).String()

	// Each key is a part of the expected error, and its value holds the flags that cause it. The BackupSource is empty, so a
	// command that tried to contact the server would panic.
	for text, flags := range map[string][]string{
		"needs --to or --dir":     {},
		"give one of them":        {"--to", "-", "--dir", t.TempDir()},
		"only with --dir":         {"--to", "-", "--keep", "3"},
		"must be encrypted":       {"--dir", "s3://backups"},
		"without credentials":     {"--dir", "s3://key:" + secret + "@backups"},
		"give a bucket as --dir":  {"--to", "s3://backups/file"},
		"--keep is -1":            {"--dir", t.TempDir(), "--keep", "-1"},
		"a directory that exists": {"--dir", filepath.Join(t.TempDir(), "unmounted")},
		"--recipient: no recipi":  {"--to", "-", "--recipient", ""},
		"file: no recipients":     {"--to", "-", "--recipients-file", tempFileWith(t, "# none yet\n")},
		"begins with age1":        {"--to", "-", "--recipient", "ssh-ed25519 AAAA"},
		"this is a secret key":    {"--to", "-", "--recipients-file", tempFileWith(t, secret)},
	} {
		err := saveWithFlags(t, io.Discard, backups.BackupSource{}, flags...)
		if program.ExitCode(err) != program.ExitUsage || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), secret) {
			t.Errorf("%q: %v: expected a usage error with %q", flags, err, text)
		}
	}
}

// A backup for two recipients can be decrypted with either key. The test decrypts the binary form with the first key, and the
// ASCII form with the second.
func TestEachAgeRecipientCanDecryptBackup(t *testing.T) {
	first := newAgeIdentity(t)
	second := newAgeIdentity(t)
	savedOnWindows := func(key string) string { return tempFileWith(t, "\ufeff# a comment\r\n  "+key+" \r\n") }

	copyTo := func(w io.Writer) (backups.BackupMetadata, error) {
		_, err := io.WriteString(w, "rows")
		return backups.BackupMetadata{}, err
	}
	from := backups.BackupSource{
		Open: func() (backups.BackupStream, error) {
			return backups.BackupStream{Closer: io.NopCloser(nil), Copy: copyTo}, nil
		},
		ReportStored: func() error { return nil },
	}

	var binary, armored bytes.Buffer
	text := armor.NewWriter(&armored)
	err := saveWithFlags(t, io.MultiWriter(&binary, text), from, "--to", "-",
		"--recipient", first.Recipient().String(), "--recipients-file", savedOnWindows(second.Recipient().String()))
	if err := errors.Join(err, text.Close()); err != nil {
		t.Fatal(err)
	}

	for identity, backup := range map[string]io.Reader{first.String(): &binary, second.String(): &armored} {
		in := IdentityFiles{savedOnWindows(identity)}.NewBackupInput(&program.Session{Stdin: backup}, settings.BackupSettings{})
		r, err := in.Open(t.Context(), "-")
		if err != nil {
			t.Fatal(err)
		}
		if plain, err := io.ReadAll(r); err != nil || string(plain) != "rows" {
			t.Errorf("got %q, %v: expected rows", plain, err)
		}
		r.Close()
	}
}

func TestEmptyRehearseFlagStillSelectsTestRestore(t *testing.T) {
	var restore Restore
	c := new(cobra.Command)
	restore.AddTo(c)
	if err := c.ParseFlags([]string{"--rehearse", ""}); err != nil {
		t.Fatal(err)
	}
	if err := restore.Configure(&program.Session{Command: c, Now: time.Now}); err != nil || !restore.IsTestRestore {
		t.Errorf("got %v, and a test restore: %t; want a test restore", err, restore.IsTestRestore)
	}
}

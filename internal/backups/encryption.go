package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"filippo.io/age"

	"github.com/dcann/dcann/registry"
)

// This file keeps the backups of a real country encrypted (DESIGN.md, "Encryption").

// NoRecipient is the recipient with which an operator chooses unencrypted backups.
const NoRecipient = "none"

// EncryptionAdvice names both ways to get a backup without an error.
const EncryptionAdvice = "make a key with age-keygen, and put its public key into the setting backup-recipients or into --recipient. " +
	"To choose unencrypted backups, give " + NoRecipient + " there"

var errWrittenPlain = errors.New("the file is stored, but it is not encrypted, and it has personal data: " + EncryptionAdvice)

// NeedsEncryption reports whether the backups of a server in this country must be encrypted by default.
func NeedsEncryption(country registry.Country) bool { return country != "" && !country.UserAssigned() }

// NewKey returns the text of a new key file, as age-keygen writes it, and its recipient.
func NewKey() (file []byte, recipient string, _ error) {
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, "", err
	}
	return fmt.Appendf(nil, "# public key: %s\n%s\n", identity.Recipient(), identity), identity.Recipient().String(), nil
}

// checkEncryption is called before a job writes or removes anything. It refuses an unencrypted file that the operator has
// not chosen, unless this server may have been making such files. Their timer must not stop, so Output.Run fails afterwards.
func (j job) checkEncryption(ctx context.Context, country registry.Country, series string) error {
	if j.encrypted() || j.PlainChosen || !NeedsEncryption(country) {
		return nil
	}

	found, err := j.mayHavePlainFiles(ctx, series)
	if err != nil {
		return err
	}
	if !found || j.wrotePlain == nil {
		return Usagef("nothing was written, because backups have personal data, and must be encrypted: %s", EncryptionAdvice)
	}
	j.wrotePlain.Store(true)
	return nil
}

// mayHavePlainFiles reports whether the destination has an unencrypted file of the series' owner, cannot be seen, or may have had
// such files of an earlier release that were moved away or encrypted in place.
func (j job) mayHavePlainFiles(ctx context.Context, series string) (bool, error) {
	if j.To == "-" { // after a refusal, the rest of a pipeline would store an empty backup, and exit with 0
		return true, nil
	}
	files, err := j.store.list(ctx, "", "")
	if err != nil && j.To == "" { // a single file needs no directory that can be listed
		return false, err
	}
	if j.To != "" && slices.ContainsFunc(files, j.isPlainForerunner) {
		return true, nil
	}

	c := Catalog{Backups: parseBackups(files), Changes: parseChanges(files), pieces: parsePieces(files)}.Of(ownerOf(series))
	own := slices.Concat(FilesOf(c.Backups), FilesOf(c.Changes), FilesOf(c.pieces))
	if j.To == "" && slices.ContainsFunc(own, func(f File) bool { return !f.IsEncrypted() }) {
		return true, nil
	}

	server, err := j.compare(nil)
	return server.Inherited, err
}

var digits = regexp.MustCompile(`\d+`)

// isPlainForerunner reports whether f is unencrypted, and named like Output.To but for its date.
func (j job) isPlainForerunner(f File) bool {
	if f.special || digits.ReplaceAllString(f.Name, "0") != digits.ReplaceAllString(filepath.Base(j.To), "0") {
		return false
	}
	file, err := os.Open(f.Path())
	if err != nil {
		return false
	}
	defer file.Close()

	start, _ := io.ReadAll(io.LimitReader(file, 64)) // empty after an error
	return len(start) > 0 && !IsAge(start)
}

// openBackup requests a full backup that this job may store beside the existing files.
func (j job) openBackup(ctx context.Context, existing []File) (Stream, error) {
	if _, err := j.compare(existing); err != nil {
		return Stream{}, err
	}
	stream, err := j.source.Open()
	if err != nil {
		return Stream{}, err
	}
	if err := j.checkEncryption(ctx, stream.Expected.Country, stream.Expected.Series); err != nil {
		_ = stream.Close() // nothing was copied
		return Stream{}, err
	}
	return stream, nil
}

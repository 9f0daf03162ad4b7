package companycmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// appendNote records an append whose result is not known yet. It is saved next to the grant file before the upload, and deleted
// once the vault has responded.
type appendNote struct {
	Provider registry.ID `json:"provider"`
	Grant    grant.Name  `json:"grant"`
	Location string      `json:"location"`
	Sent     time.Time   `json:"sent"`
}

// appendOnce appends a file at most once. If an earlier run got no response, appendOnce checks the vault's receipts to see
// whether that run succeeded.
func appendOnce(ctx context.Context, opts *fetchAppendOptions, c *company.Company, access *company.Access, location string,
	u vault.Upload) (*grant.Receipt, error) {
	digest, err := digestOf(&u)
	if err != nil {
		return nil, err
	}

	path := fmt.Sprintf("%s.%.8x.unanswered", opts.grantFile, sha256.Sum256([]byte(opts.location+" "+string(digest))))
	r, found, err := findAppendReceipt(ctx, c, path, digest)
	if err != nil {
		return nil, fmt.Errorf("an earlier command may have added this file: %w. To add it anyway, delete %s", err, path)
	}
	if found {
		opts.session.Say("an earlier command has added this file already")
		_ = hostfs.Remove(path) // ignore errors, because the append has already succeeded
		return r, nil
	}

	note, err := json.Marshal(appendNote{access.Grant().Aud, access.Grant().Name, location, time.Now().UTC()})
	if err != nil {
		return nil, err
	}
	advice := "look at dcann fetch receipts before you try again"
	// Without a note, a rerun cannot detect this append. That happens with a very long stream, or a read-only directory.
	if digest != "" && durable.Replace(path, note, 0o600) == nil {
		advice = "rerunning the command adds it only if it is missing"
	}

	r, err = access.Append(ctx, location, u)
	if err != nil && !vault.Refused(err) {
		return nil, fmt.Errorf("%w. The file may have been added: %s", err, advice)
	}
	_ = hostfs.Remove(path) // the note may not exist
	return r, err
}

// findAppendReceipt reads the appendNote at path, if there is one, and searches the vault's receipts for that append.
func findAppendReceipt(ctx context.Context, c *company.Company, path string, digest registry.Digest) (_ *grant.Receipt, found bool, _ error) {
	text, err := hostfs.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	var note appendNote
	if err == nil {
		err = json.Unmarshal(text, &note)
	}
	if err != nil {
		return nil, false, err
	}

	since := note.Sent.Add(-grant.ClockSkew).Unix()
	for r, err := range c.Receipts(ctx, note.Provider, "") {
		if err != nil {
			return nil, false, err
		}
		sameFile := r.Event == grant.EventAppended && r.Grant == note.Grant && r.S256 == digest
		counts := r.Iat >= since && !r.Void
		if sameFile && counts && strings.HasSuffix(note.Location, "/"+r.Path+"/") {
			return r.Receipt, true, nil
		}
	}
	return nil, false, nil
}

// digestOf returns the digest of an upload, and leaves u.Body readable from the start. The digest is empty for a stream that is
// longer than maxAppended.
func digestOf(u *vault.Upload) (registry.Digest, error) {
	if file, ok := u.Body.(io.ReaderAt); ok && u.Size >= 0 {
		hash := sha256.New()
		_, err := io.Copy(hash, io.NewSectionReader(file, 0, u.Size))
		return registry.DigestOf([sha256.Size]byte(hash.Sum(nil))), err
	}
	head, err := io.ReadAll(io.LimitReader(u.Body, maxAppended+1))
	if len(head) > maxAppended {
		u.Body = io.MultiReader(bytes.NewReader(head), u.Body)
		return "", err
	}
	u.Body = bytes.NewReader(head)
	return registry.DigestOf(sha256.Sum256(head)), err
}

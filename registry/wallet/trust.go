package wallet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// Trusted is a parsed trust file, which specifies the signatures that a proof needs, together with its text and source.
type Trusted struct {
	*proof.Trust
	Text []byte
	From string // where the trust file came from, for messages
}

// ErrNoTrust is the error that a Wallet.Trust function returns to make the wallet use its default trust rules.
var ErrNoTrust = errors.New("there is no trust file")

// ReadTrust reads a trust file. The error is fs.ErrNotExist if there is none.
func ReadTrust(path string) (Trusted, error) {
	t := Trusted{From: path}
	f, err := hostfs.Open(path)
	if err != nil {
		return t, err
	}
	defer f.Close()

	if t.Text, err = io.ReadAll(io.LimitReader(f, proof.MaxTrust+1)); err != nil {
		return t, err
	}
	if len(t.Text) > proof.MaxTrust {
		return t, fmt.Errorf("%s is too long: expected at most %d bytes", path, proof.MaxTrust)
	}

	if t.Trust, err = proof.ParseTrust(t.Text); err != nil {
		return t, fmt.Errorf("%s: %w", path, err)
	}
	return t, nil
}

// trustFor returns the trust file for verifying a bundle from c, as Wallet.Trust describes. If the file was pinned on first use,
// trustFor adds the key of each registry in the list "believed". It skips a registry whose country already has a log in the file.
func (w *Wallet) trustFor(ctx context.Context, c *client.Client, b *proof.Bundle, believed []*client.Client) (Trusted, error) {
	if t, err := w.demanded(ctx, b); !errors.Is(err, ErrNoTrust) {
		return t, err
	}

	t, err := w.Dir.pinned(b.Record.ID)
	if errors.Is(err, fs.ErrNotExist) {
		t = Trusted{new(proof.Trust), []byte("quorum none\n"), "the key that the registry states"}
		believed = append(believed, c)
	} else if err != nil {
		return t, err
	}

	for _, node := range believed {
		key, err := node.CheckpointKey(ctx)
		if err != nil {
			return t, err
		}
		if _, err := proof.TrustOnly(key); err != nil {
			return t, err
		}

		origin, _, _ := strings.Cut(key, "+")
		if country, _ := proof.SplitOrigin(origin); !t.hasLogOf(country) {
			t.Text = append([]byte("log "+key+"\n"), t.Text...)
		}
		if t.Trust, err = proof.ParseTrust(t.Text); err != nil {
			return t, err
		}
	}
	return t, nil
}

func (t Trusted) hasLogOf(country registry.Country) bool {
	return slices.ContainsFunc(t.Logs(), func(l proof.Log) bool { return l.Country == country })
}

// The method demanded returns the trust file that the owner has configured for all records, or ErrNoTrust.
func (w *Wallet) demanded(ctx context.Context, b *proof.Bundle) (Trusted, error) {
	if w.Trust != nil {
		if t, err := w.Trust(ctx, b); !errors.Is(err, ErrNoTrust) {
			return t, err
		}
	}
	if w.Dir == "" {
		return Trusted{}, ErrNoTrust
	}
	t, err := ReadTrust(w.Dir.TrustFile())
	if errors.Is(err, fs.ErrNotExist) {
		err = ErrNoTrust
	}
	return t, err
}

// The method pinned returns the trust file that was saved with a record's proof.
func (d Dir) pinned(id registry.ID) (Trusted, error) {
	if d == "" {
		return Trusted{}, fs.ErrNotExist
	}
	_, path := d.ProofFiles(id)
	return ReadTrust(path)
}

package company

import (
	"context"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file lists and adds files in a grant's strands, which are folders in the holder's vault. The gate is the vault's server.

// needsNewToken reports whether a request that failed with err may succeed with a new token.
func needsNewToken(err error) bool {
	return errors.Is(err, grant.Replaced) || errors.Is(err, vault.Unauthorised)
}

// stateFor returns a state with a valid access token, and the grant's path for the given location. The location must be a URL
// from Access.Locations. See Access.current for the parameter "refused".
func (a *Access) stateFor(ctx context.Context, location string, refused *state) (*state, string, error) {
	s, err := a.current(ctx, refused)
	if err != nil {
		return nil, "", err
	}
	path, ok := s.paths[location]
	if !ok {
		return nil, "", outside(location)
	}
	return s, path, nil
}

// The method retrying calls the callback with the current session and the grant's path for the location. If the callback fails,
// and a new token or a new gate URL may help, the method retries once.
func (a *Access) retrying(ctx context.Context, location string, do func(_ *vault.Session, path string) error) error {
	s, path, err := a.stateFor(ctx, location, nil)
	if err != nil {
		return err
	}

	err = do(s.session, path)
	retry := needsNewToken(err)
	if !retry && mayHaveRelocated(err) {
		retry = a.checkRelocation(ctx, s)
	}
	if !retry {
		return err
	}

	if s, path, err = a.stateFor(ctx, location, s); err != nil {
		return err
	}
	return do(s.session, path)
}

// Files lists all files of a strand, with names such as "2026/march.json". strandURL must be a URL from Access.Locations. To read
// a file, join strandURL and the file's name with url.JoinPath. Like a read, a listing counts as an access to the holder's data.
func (a *Access) Files(ctx context.Context, strandURL string) (files []vault.Item, _ error) {
	err := a.retrying(ctx, strandURL, func(s *vault.Session, path string) (err error) {
		files, err = s.Files(ctx, path)
		return err
	})
	return files, err
}

// Append adds a file to a strand. strandURL must be a URL from Access.Locations. Append returns the provider's verified receipt,
// which contains the file name that the gate chose.
//
// Append cannot replay the body, so it does not retry. After an error with the reason grant.Replaced or vault.Unauthorised,
// nothing was stored and the Access has a new token: call Append again. After vault.Unreachable the file may have been stored.
func (a *Access) Append(ctx context.Context, strandURL string, u vault.Upload) (*grant.Receipt, error) {
	s, path, err := a.stateFor(ctx, strandURL, nil)
	if err != nil {
		return nil, err
	}

	body := &hashingReader{body: u.Body, sum: sha256.New()}
	u.Body = body
	r, err := s.session.Append(ctx, path, u)
	if needsNewToken(err) {
		if _, err := a.current(ctx, s); err != nil {
			return nil, err
		}
	}
	if mayHaveRelocated(err) {
		s.suspect.Store(true)
	}
	if err != nil {
		return nil, err
	}

	// The receipt must name this grant, this path and the hash of what was sent, and be signed by the provider (Aud).
	if r.Grant != s.grant.Name || r.Path != path || r.S256 != body.digest() {
		return nil, grant.Errorf(vault.WrongGate, "the receipt from %s is not for the file that was sent", s.grant.Aud)
	}
	if _, err := a.company.keysOf(ctx, s.grant.Aud, r); err != nil {
		return nil, err
	}
	return r, nil
}

// hashingReader is a reader that computes the SHA-256 of the bytes read through it.
type hashingReader struct {
	body io.Reader

	mu  sync.Mutex // guards sum: a transport may still read the body after the response has arrived
	sum hash.Hash
}

func (h *hashingReader) Read(p []byte) (int, error) {
	n, err := h.body.Read(p)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sum.Write(p[:n])
	return n, err
}

func (h *hashingReader) digest() registry.Digest {
	h.mu.Lock()
	defer h.mu.Unlock()
	return registry.DigestOf([sha256.Size]byte(h.sum.Sum(nil)))
}

package vault

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Session makes authenticated requests to a gate for one client and one scope. It is safe for concurrent use.
type Session struct {
	Gate *Gate

	// ResumeFor is how long a download tries to resume each time its connection breaks. If the file has changed meanwhile, the
	// read fails with Unavailable. Zero disables resuming. Set it before the first call.
	ResumeFor time.Duration

	// StoredGrant is optional. It is the JWT of the scope's grant, or of a predecessor of that grant at this provider. With the
	// JWT, a gate can report that the grant has ended, even if the gate lost the grant in a restore. Set the field before the
	// first call.
	StoredGrant string

	by    grant.Signer
	scope Scope

	// The field "fetching" is the lock that is held while a token is fetched. It is a channel because blocking on a mutex would
	// stall synctest's clock.
	fetching chan struct{}
	token    atomic.Pointer[Token]
	until    time.Time
}

// As returns a session that authenticates with the given signer: see Gate.Token for the required key. It does no I/O.
func (g *Gate) As(signer grant.Signer, scope Scope) *Session {
	return &Session{Gate: g, by: signer, scope: scope, fetching: make(chan struct{}, 1)}
}

// Token returns the cached access token, or fetches a new one if it is about to expire. Do not modify the result.
func (s *Session) Token(ctx context.Context) (*Token, error) {
	s.fetching <- struct{}{}
	defer func() { <-s.fetching }()
	if t := s.token.Load(); t != nil && !timeutil.IsDue(s.until) {
		return t, nil
	}

	now := time.Now()
	t, err := s.Gate.token(ctx, s.by, s.scope, s.StoredGrant)
	if err != nil {
		return nil, err
	}
	s.token.Store(t)
	s.until = now.Add(time.Duration(t.ExpiresIn) * time.Second * 4 / 5)
	return t, nil
}

// The method send makes a request with an access token. If the gate rejects the token, as it may after a restore, the method
// retries once with a new token. It cannot retry if the body is a stream.
func (s *Session) send(ctx context.Context, method, route string, header http.Header, body io.Reader) (*http.Response, error) {
	if header == nil {
		header = http.Header{}
	}

	for again := true; ; again = false {
		t, err := s.Token(ctx)
		if err != nil {
			return nil, err
		}
		header = header.Clone()
		header.Set("Authorization", "Bearer "+t.AccessToken)

		attempt := body
		small, repeatable := body.(*bytes.Reader)
		if repeatable {
			attempt = new(*small)
		}
		answer, err := s.Gate.send(ctx, method, s.Gate.Issuer+route, header, attempt)
		if !errors.Is(err, Unauthorised) {
			return answer, err
		}

		s.token.CompareAndSwap(t, nil)
		if !again || body != nil && !repeatable {
			return nil, err
		}
	}
}

// The method call makes a request with a small body, and decodes the JSON response into the argument "out".
func (s *Session) call(ctx context.Context, method, route, mediaType string, body []byte, out any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	header := http.Header{"Accept": {"application/json"}}
	if body != nil {
		header.Set("Content-Type", mediaType)
	}
	answer, err := s.send(ctx, method, route, header, bytes.NewReader(body))
	if err != nil {
		return err
	}
	return s.Gate.decode(answer, out)
}

// The method change sends a write request that has no body, and expects no body in return. It passes readBack to Gate.confirm.
func (s *Session) change(ctx context.Context, method, route string, header http.Header, readBack func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := s.send(ctx, method, route, header, nil)
	if err != nil {
		return err
	}
	return s.Gate.confirm(answer, readBack)
}

// The method pages calls the function "get" once per page, until that function returns an empty cursor. Each call receives a
// query string with the cursor from the previous call.
func (s *Session) pages(get func(query string) (next string, err error)) error {
	for after := ""; ; {
		next, err := get("?after=" + url.QueryEscape(after))
		if err != nil || next == "" {
			return err
		}
		if next <= after {
			return grant.Errorf(WrongGate, "the pagination of the gate at %s is stuck in a loop", s.Gate.Issuer)
		}
		after = next
	}
}

// Place returns the holder's folder for the strand with this ID, and creates the folder if necessary. invitationCode may be
// empty.
func (s *Session) Place(ctx context.Context, strandID, invitationCode string) (Place, error) {
	return s.putPlace(ctx, strandID, PlaceRequest{Invitation: invitationCode})
}

// Disclose sends the gate a strand's disclosure for the folder with this ID. When adding a strand, call Disclose after the
// passport's update has been proved. When editing a strand, call Disclose both before and after the update.
func (s *Session) Disclose(ctx context.Context, strandID, disclosure string) (Place, error) {
	return s.putPlace(ctx, strandID, PlaceRequest{Disclosure: disclosure})
}

func (s *Session) putPlace(ctx context.Context, id string, r PlaceRequest) (p Place, _ error) {
	if HasFolders(r.Invitation) { // such an invitation needs Redeem; do not send it, since it may be for another vault
		return p, ErrHasFolders
	}

	body, err := json.Marshal(r)
	if err != nil {
		return p, grant.Errorf(Invalid, "%v", err)
	}
	err = afterTest(ctx, func() error {
		return s.call(ctx, http.MethodPut, PathPlaces+url.PathEscape(id), "application/json", body, &p)
	})
	if err != nil {
		return p, err
	}
	if !registry.ValidPath(p.Path) {
		return p, grant.Errorf(WrongGate, "the gate at %s gave the path %.80q, which is not a valid strand path",
			s.Gate.Issuer, p.Path)
	}
	return p, nil
}

// DeletePlace revokes a folder's grants, and deletes the folder with its data. It is idempotent: after FilesRemain, a second call
// succeeds.
func (s *Session) DeletePlace(ctx context.Context, strandID, strandPath string) error {
	return s.deletePlace(ctx, strandID, strandPath, "")
}

func (s *Session) deletePlace(ctx context.Context, id, path, query string) error {
	route := PathPlaces + url.PathEscape(id) + "?path=" + url.QueryEscape(path) + query
	isGone := func() (bool, error) {
		places, err := s.Places(ctx)
		return !slices.ContainsFunc(places, func(p Place) bool { return p.ID == id && p.Path == path }), err
	}
	return afterTest(ctx, func() error { return s.change(ctx, http.MethodDelete, route, nil, isGone) })
}

// afterTest retries a request while the gate is still testing its upstream, which can take minutes if the upstream is slow.
func afterTest(ctx context.Context, request func() error) error {
	return retry.Run(ctx, retry.Policy{For: 5 * time.Minute, First: time.Second, If: retry.IfErrorIs(Testing)}, request)
}

// Holder returns all of the holder's folders and grants. The result is not verified.
func (s *Session) Holder(ctx context.Context) (all Holder, _ error) {
	err := s.pages(func(query string) (string, error) {
		var page Holder
		err := s.call(ctx, http.MethodGet, PathHolder+query, "", nil, &page)
		all.Places = page.Places
		all.Grants = append(all.Grants, page.Grants...)
		if page.Lost != nil {
			all.Lost = page.Lost
		}
		return page.Next, err
	})
	return all, err
}

// Deposit submits a grant to the gate, and returns the receipt. It is safe to repeat, and a repeated deposit also confirms a
// paused grant. The receipt's signature is not verified.
func (s *Session) Deposit(ctx context.Context, g *grant.Grant) (*grant.Receipt, error) {
	var r Receipted
	if err := s.call(ctx, http.MethodPost, PathGrants, "application/jwt", []byte(g.Text()), &r); err != nil {
		return nil, err
	}
	return s.receiptOf(r, g.Name, func(e grant.Event) bool { return e == grant.EventGranted })
}

// Revoke permanently ends a grant, on behalf of its holder or its company. It is idempotent. If the grant had already been
// replaced, the receipt's event is "replaced". The receipt's signature is not verified.
func (s *Session) Revoke(ctx context.Context, grantID grant.Name) (*grant.Receipt, error) {
	return s.end(ctx, grantID, "")
}

// Replace is like Revoke, but also refers the company to a successor grant that the holder has deposited.
func (s *Session) Replace(ctx context.Context, oldGrantID grant.Name, successor *grant.Grant) (*grant.Receipt, error) {
	return s.end(ctx, oldGrantID, "?"+url.Values{"provider": {string(successor.Aud)}, "successor": {string(successor.Name)}}.Encode())
}

func (s *Session) end(ctx context.Context, name grant.Name, query string) (*grant.Receipt, error) {
	var r Receipted
	if err := s.call(ctx, http.MethodDelete, PathGrants+"/"+url.PathEscape(string(name))+query, "", nil, &r); err != nil {
		return nil, err
	}
	return s.receiptOf(r, name, grant.Event.Ends)
}

func (s *Session) receiptOf(answer Receipted, name grant.Name, expected func(grant.Event) bool) (*grant.Receipt, error) {
	r, err := grant.ParseReceipt(answer.Receipt)
	forGrant := err == nil && (name == "" || r.Grant == name)
	if !forGrant || r.Iss != s.Gate.Provider || !expected(r.Event) {
		return nil, grant.Errorf(WrongGate, "the gate at %s answered without a receipt for the request", s.Gate.Issuer)
	}
	return r, nil
}

// Receipts iterates over a holder's or a company's receipts after a cursor, oldest first. An empty cursor starts at the
// beginning. The receipts are not verified: see grant.ParseReceipt and grant.Chains. An error ends the sequence.
func (s *Session) Receipts(ctx context.Context, afterCursor string) iter.Seq2[ReceiptLine, error] {
	return func(yield func(ReceiptLine, error) bool) {
		for cursor := afterCursor; ; {
			lines, err := s.receipts(ctx, cursor)
			if err != nil {
				yield(ReceiptLine{}, err)
				return
			}
			if len(lines) == 0 {
				return
			}

			for _, line := range lines {
				cursor = line.Cursor
				if !yield(line, nil) {
					return
				}
			}
		}
	}
}

func (s *Session) receipts(ctx context.Context, after string) (lines []ReceiptLine, _ error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := s.send(ctx, http.MethodGet, PathReceipts+"?after="+url.QueryEscape(after), nil, nil)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()

	text := bufio.NewScanner(io.LimitReader(answer.Body, maxResponseBytes))
	for text.Scan() {
		var line ReceiptLine
		if json.Unmarshal(text.Bytes(), &line) != nil || line.Cursor <= after {
			return nil, grant.Errorf(Unreachable, "the answer from %s is not a complete, ordered list of receipts", s.Gate.Issuer)
		}
		lines = append(lines, line)
		after = line.Cursor
	}
	if err := text.Err(); err != nil {
		return nil, grant.Errorf(Unreachable, "the receipts from %s were cut off: %v", s.Gate.Issuer, err)
	}
	return lines, nil
}
